using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Requests;
using Sched.Server.Workers;
using Sched.V1;
using AckItem = Sched.V1.AckItem;

namespace Sched.Tests.Fuzz;

/// <summary>
/// Fuzzes a worker's stream of length-prefixed messages. The first message must open a session. Every message must
/// either produce a valid engine command or be rejected, which closes the stream.
/// </summary>
internal static class WorkerTarget
{
    private const uint Session = 1;

    public static FuzzTarget Target { get; } = new("worker", Read,
    [
        ("whole-life", Stream(
            new WorkerMessage { Hello = Hello() },
            new WorkerMessage { Credit = new Credit { Slots = 3, Prefetch = 3, Bytes = 1 << 20 } },
            new WorkerMessage { Started = new Started { Tokens = { 1, 2 } } },
            new WorkerMessage { Ack = Ack() },
            new WorkerMessage
            {
                Release = new Release { Items = { new ReleaseItem { JobSeq = 3, FencingToken = 3 } } },
            },
            new WorkerMessage { KeepAlive = new KeepAlive { Sequence = 1 } },
            new WorkerMessage { Goodbye = new Goodbye() })),
        ("hello", Stream(new WorkerMessage { Hello = Hello() })),
    ]);

    public static bool Read(ReadOnlySpan<byte> input)
    {
        using var stream = new CodedInputStream(input.ToArray());
        using var engine = new FuzzedEngine();
        var taken = 0;
        try
        {
            while (!stream.IsAtEnd)
            {
                var message = new WorkerMessage();
                stream.ReadMessage(message);
                if (!Take(engine, message, isFirst: taken == 0))
                {
                    break;
                }

                taken++;
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // The input counts as accepted if any earlier message was accepted.
        }

        return taken > 0;
    }

    private static bool Take(FuzzedEngine engine, WorkerMessage message, bool isFirst)
    {
        if (isFirst)
        {
            return message.Hello is { } hello && IsGood(WorkerMapper.Validate(hello)) && Open(engine, hello);
        }

        switch (message.KindCase)
        {
            case WorkerMessage.KindOneofCase.Credit:
                return IsGood(WorkerMapper.Validate(message.Credit)) && Grant(engine, message.Credit);
            case WorkerMessage.KindOneofCase.Started:
                engine.Apply(new ExpireSession(
                    Session + 1, [.. message.Started.Tokens.Order().Select(token => new FencingToken(token))]));
                return true;
            case WorkerMessage.KindOneofCase.Ack:
                return IsGood(WorkerMapper.Validate(message.Ack)) && Ack(engine, message.Ack);
            case WorkerMessage.KindOneofCase.Release:
                return IsGood(WorkerMapper.Validate(message.Release)) && Release(engine, message.Release);
            case WorkerMessage.KindOneofCase.Goodbye:
                engine.Apply(new ExpireSession(Session, []));
                return true;
            default:
                return message.KindCase == WorkerMessage.KindOneofCase.KeepAlive;
        }
    }

    private static bool IsGood(ApiError? error)
    {
        _ = error?.ToException();
        return error is null;
    }

    private static bool Open(FuzzedEngine engine, Hello message)
    {
        var hello = WorkerMapper.MapMessage(message);
        var open = new OpenSession(new SessionId(1, 2), hello.Namespace, hello.Queues, hello.TtlMs, hello.WorkerName);
        return ApiErrors.FromResultCode(engine.Apply(open).Code, hello.Namespace) is null;
    }

    private static bool Grant(FuzzedEngine engine, Credit credit)
    {
        var window = credit.Slots + credit.Prefetch;
        engine.Apply(new GrantLeases(Session, credit.Slots, window, WorkerMapper.GetCreditBytes(credit)));
        return true;
    }

    private static bool Ack(FuzzedEngine engine, AckBlock ack)
    {
        var command = new AckRuns(
            Session, new FencingToken((long)ack.FirstToken), ack.Count, ack.Succeeded.Memory,
            WorkerMapper.ToAckItems(ack, static session => session.Length < 9 ? (uint)session.Length : null));
        _ = WorkerMapper.MapMessage(Leader.AckOutcome.FromResult(command, engine.Apply(command)), ack.Sequence)
            .ToByteArray();
        return true;
    }

    private static bool Release(FuzzedEngine engine, Release release)
    {
        engine.Apply(new ReleaseRuns(Session, WorkerMapper.ToRunRefs(release)));
        return true;
    }

    private static Hello Hello() => new()
    {
        Namespace = "default",
        Queues = { "mail" },
        Worker = "w1",
        TtlMs = 15_000,
        ResumeSession = new string('0', 32),
        HeldTokens = { 1, 2 },
        StartedTokens = { 1 },
    };

    private static AckBlock Ack() => new()
    {
        Sequence = 1,
        FirstToken = 1,
        Count = 3,
        Succeeded = ByteString.CopyFrom([0b001]),
        Items =
        {
            new AckItem { JobSeq = 2, FencingToken = 2, Kind = AckKind.AckRetry, Error = "boom" },
            new AckItem
            {
                JobSeq = 1,
                FencingToken = 1,
                Kind = AckKind.AckSuccess,
                Result = ByteString.CopyFromUtf8("x"),
            },
        },
    };

    private static byte[] Stream(params WorkerMessage[] messages)
    {
        using var stream = new MemoryStream();
        foreach (var message in messages)
        {
            message.WriteDelimitedTo(stream);
        }

        return stream.ToArray();
    }
}
