using System.Globalization;
using System.Text;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// An unreliable worker that randomly disconnects, crashes and fails jobs. It resends acks until they are confirmed.
/// </summary>
internal sealed class SimulatedWorker(World world, int number) : IWorkerSink
{
    private const int Slots = 4;
    private const int Prefetch = 4;
    private const long TtlMs = Limits.MinSessionTtlMs;

    private readonly SortedDictionary<long, Held> _held = [];
    private SessionConnection? _session;
    private string _sessionId = "";
    private int _life;

    public async Task RunAsync()
    {
        while (!world.IsOver)
        {
            if (_session is null)
            {
                await TryConnectAsync();
            }
            else
            {
                await TryLiveAsync();
            }

            await world.PauseAsync(20, 300);
        }
    }

    public void SendLeases(DeliveredBlock block) => world.Guard(() => Take(block));

    public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices) =>
        world.Transcript.Add($"worker {number}: {notices.Count} notices");

    public void SendDrain() => Assert.Fail("No worker is drained.");

    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
        Assert.Fail("Nothing was paused.");

    public void OnClosed(string reason)
    {
        world.Transcript.Add($"worker {number}: ended {reason}");
        _session = null;
        if (reason == DisconnectReason.SessionExpired)
        {
            Forget();
        }
    }

    private void Take(DeliveredBlock block)
    {
        Assert.Contains(block.QueueName, World.Queues);
        foreach (var delivered in block.Runs)
        {
            var (run, token) = (delivered.Lease.Run, delivered.Lease.Token);
            var due = long.Parse(PayloadOf(delivered.Job), CultureInfo.InvariantCulture);
            Assert.True(due <= world.Time.UnixMs, $"Run {run.Seq} was delivered before it was due.");
            Assert.Equal(run.Seq, delivered.Job.Seq);
            var kind = IsFollowUp(delivered.Job) ? "follow-up" : "run";
            world.Transcript.Add($"worker {number}: {kind} {run.Seq} {token} attempt {run.Attempt}");
            var held = new Held(run.Seq, token);
            Assert.True(_held.TryAdd(token.Value, held), $"Token {token} was delivered twice.");
            world.Watch(HandleAsync(held, _life));
        }
    }

    // Recognizes a follow-up job by its UUID. The leader generates UUIDs for follow-up jobs, whereas the test's own
    // jobs have text IDs.
    private static bool IsFollowUp(in JobRecord job) => JobIds.IsUuid(job.Id.Span);

    private static string PayloadOf(in JobRecord job) =>
        Encoding.UTF8.GetString(JobBody.Read(job.Spec.Body).Payload.Span);

    private async Task TryConnectAsync()
    {
        try
        {
            var life = _life;
            var started = _held.Values.Where(static held => held.HasStarted).Select(static held => held.Token.Value);
            var hello = new WorkerHello(
                "default", World.Queues, "simulated", "1", TtlMs, _sessionId, [.. _held.Keys], [.. started]);
            var session = await world.Runtime.Workers.OpenWorkerSessionAsync("worker", hello, this);
            Assert.Equal(life, _life);
            Welcome(session);
        }
        catch (Exception error) when (error is NotLeaderException or CommitUnknownException or OverloadedException)
        {
            world.Transcript.Add($"worker {number}: not connected, {error.GetType().Name}");
        }
    }

    private void Welcome(SessionConnection session)
    {
        world.Transcript.Add($"worker {number}: session {session.SessionIdText}, resumed {session.IsResumed}");
        foreach (var lost in session.LostLeaseTokens)
        {
            _held.Remove(lost);
        }

        _session = session;
        _sessionId = session.SessionIdText;
        session.SetCredit(Slots, Prefetch, 1 << 20);
    }

    private async Task TryLiveAsync()
    {
        switch (world.HasFaults ? world.Random.Next(40) : -1)
        {
            case 0:
                world.Transcript.Add($"worker {number}: connection lost");
                _session!.OnDisconnected();
                _session = null;
                return;
            case 1:
                world.Transcript.Add($"worker {number}: died");
                _session!.OnDisconnected();
                _session = null;
                Forget();
                return;
            case 2:
                world.Transcript.Add($"worker {number}: goodbye");
                await Attempt(() => _session!.CloseSessionAsync());
                return;
            default:
                world.Watch(Attempt(() => _session!.KeepAliveAsync()));
                await AckAgainAsync();
                return;
        }
    }

    // Simulates a process restart: all leases are forgotten, and no old handler is running.
    private void Forget()
    {
        _life++;
        _held.Clear();
        _sessionId = "";
    }

    private async Task HandleAsync(Held held, int life)
    {
        held.HasStarted = true;
        _session?.ReportStarted([held.Token.Value]);
        world.History.Start(held.Token);
        await world.PauseAsync(0, 60);
        if (life == _life)
        {
            held.AckType = world.Random.Next(30) == 0 ? AckType.Retry : AckType.Success;
            await AckAsync([held]);
        }
    }

    private Task AckAgainAsync() =>
        AckAsync([.. _held.Values.Where(static held => held.AckType != AckType.None && !held.IsOnItsWay)]);

    private async Task AckAsync(Held[] held)
    {
        if (held.Length == 0 || _session is not { } session)
        {
            return;
        }

        var life = _life;
        var items = Array.ConvertAll(held, static one => new AckItem(one.Seq, one.Token, one.AckType, default));
        Array.ForEach(held, static one => one.IsOnItsWay = true);
        await Attempt(async () =>
        {
            var outcome = await session.AckAsync(FencingToken.None, 0, default, items);
            if (life == _life)
            {
                Learn(held, outcome);
            }
        });
        Array.ForEach(held, static one => one.IsOnItsWay = false);
    }

    private void Learn(Held[] held, AckOutcome outcome)
    {
        var rejected = outcome.RejectedTokens.Select(static one => one.Token).ToHashSet();
        foreach (var one in held)
        {
            var isAccepted = !rejected.Contains(one.Token);
            world.Transcript.Add($"worker {number}: ack {one.Seq} {one.Token} {one.AckType} {isAccepted}");
            _held.Remove(one.Token.Value);
            if (isAccepted && one.AckType == AckType.Success)
            {
                world.History.Accept(one.Seq, one.Token);
            }
        }
    }

    private async Task Attempt(Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (Exception error) when (error is NotLeaderException or CommitUnknownException or OverloadedException)
        {
            world.Transcript.Add($"worker {number}: {error.GetType().Name}");
        }
    }

    private sealed class Held(long seq, FencingToken token)
    {
        public long Seq => seq;
        public FencingToken Token => token;
        public bool HasStarted { get; set; }
        public AckType AckType { get; set; }
        public bool IsOnItsWay { get; set; }
    }
}
