using Grpc.Core;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A worker stream driven by a test. It sends nothing automatically, not even keep-alives.</summary>
internal sealed class TestWorker : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly AsyncDuplexStreamingCall<WorkerMessage, ServerMessage> _call;
    private long _sequence;

    private TestWorker(Api api) => _call = api.Work();

    public string Session { get; private set; } = "";

    /// <summary>Opens a stream and sends nothing.</summary>
    public static TestWorker Open(ScheddNode node) => new(node.Api);

    /// <summary>Opens a stream over the given connection.</summary>
    public static TestWorker Open(Api api) => new(api);

    /// <summary>Opens a stream, sends the hello and waits for the welcome.</summary>
    public static async Task<TestWorker> OpenAsync(ScheddNode node, Hello hello)
    {
        var worker = Open(node);
        Assert.Null(await worker.TryEnterAsync(hello));
        return worker;
    }

    /// <summary>Sends the hello. Returns null if the server accepts it, otherwise the rejection.</summary>
    public async Task<Rejection?> TryEnterAsync(Hello hello)
    {
        // The server may reject the stream before the hello is sent.
        await TrySendAsync(new WorkerMessage { Hello = hello });
        try
        {
            Session = (await NextAsync()).Welcome.Session;
            return null;
        }
        catch (RpcException e)
        {
            return Rejection.Of(e);
        }
    }

    public Task SendAsync(WorkerMessage message) => _call.RequestStream.WriteAsync(message).WaitAsync(Timeout);

    /// <summary>Sends a keep-alive without waiting for the response. Returns false if the stream is closed.</summary>
    public Task<bool> TryKeepAliveAsync() =>
        TrySendAsync(new WorkerMessage { KeepAlive = new KeepAlive { Sequence = ++_sequence } });

    /// <summary>Sends a message. Returns false if the stream is closed.</summary>
    public async Task<bool> TrySendAsync(WorkerMessage message)
    {
        try
        {
            await SendAsync(message);
            return true;
        }
        catch (Exception e) when (e is RpcException or IOException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Opens the call on the server before the first message, without waiting for a response.</summary>
    public Task HeadersAsync() => Task.WhenAny(_call.ResponseHeadersAsync);

    public Task HalfCloseAsync() => _call.RequestStream.CompleteAsync().WaitAsync(Timeout);

    public async Task<ServerMessage> NextAsync()
    {
        Assert.True(await MoveNextAsync(), "the stream has ended");
        return _call.ResponseStream.Current;
    }

    /// <summary>Waits for the next leases, and skips other messages before them.</summary>
    public async Task<LeaseBlock> LeasesAsync()
    {
        while (true)
        {
            var message = await NextAsync();
            if (message.Leases is { } leases)
            {
                return leases;
            }
        }
    }

    /// <summary>Acks each lease of a block individually. Returns the rejected acks.</summary>
    public Task<IReadOnlyList<RejectedAck>> AckAsync(LeaseBlock leases, AckKind ackKind) =>
        AckAsync(new AckBlock { Items = { CreateAckItems(leases, ackKind) } });

    /// <summary>Receives at least this many leases, and returns one unsent block that acks them all.</summary>
    public async Task<AckBlock> PrepareAcksAsync(int count, AckKind ackKind)
    {
        var ack = new AckBlock();
        while (ack.Items.Count < count)
        {
            ack.Items.Add(CreateAckItems(await LeasesAsync(), ackKind));
        }

        return ack;
    }

    /// <summary>Sends acks. Returns the rejected acks.</summary>
    public async Task<IReadOnlyList<RejectedAck>> AckAsync(AckBlock ack)
    {
        ack.Sequence = ++_sequence;
        await SendAsync(new WorkerMessage { Ack = ack });
        while (true)
        {
            var message = await NextAsync();
            if (message.Acked is { } acked && acked.Sequence == _sequence)
            {
                return acked.Rejected;
            }
        }
    }

    public static long TokenOf(LeaseBlock leases, int position) =>
        leases.FirstToken == 0 ? leases.Leases[position].FencingToken : (long)leases.FirstToken + position;

    /// <summary>Waits for the stream to close. Returns null if it closed normally, otherwise the rejection.</summary>
    public async Task<Rejection?> EndAsync()
    {
        try
        {
            while (await MoveNextAsync())
            {
                // Skip messages that were already in flight.
            }

            return null;
        }
        catch (RpcException e)
        {
            return Rejection.Of(e);
        }
    }

    public void Dispose() => _call.Dispose();

    private static IEnumerable<AckItem> CreateAckItems(LeaseBlock leases, AckKind ackKind) => leases.Leases.Select(
        (lease, i) => new AckItem { JobSeq = lease.JobSeq, FencingToken = TokenOf(leases, i), Kind = ackKind });

    private Task<bool> MoveNextAsync() => _call.ResponseStream.MoveNext(CancellationToken.None).WaitAsync(Timeout);
}
