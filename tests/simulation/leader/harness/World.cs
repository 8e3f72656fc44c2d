using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Tests.Model;
using Sched.Tests.Simulation.Fakes;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>One run of a seed: the real leader with fakes, clients and workers, on one thread.</summary>
internal sealed class World : IDisposable
{
    private const int Submitters = 3;
    private const int Workers = 3;

    // How long faults are injected. All jobs must finish afterwards, including those that first have to wait three
    // seconds for their leases to expire.
    private static readonly TimeSpan FaultsFor = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan LongestRun = TimeSpan.FromMinutes(3);

    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);
    private readonly InMemoryJobStore _store = new();
    private readonly EngineHost _host;
    private readonly FakeLog _log;
    private readonly List<Task> _actors = [];
    private Exception? _failure;

    public World(int seed)
    {
        Random = new Random(seed);
        Time = new VirtualTime(new DateTimeOffset(2026, 3, 1, 11, 59, 58, TimeSpan.Zero));
        Transcript = new Transcript(Time);
        _host = new EngineHost(_store);
        _log = new FakeLog(Time, _host, Random, Transcript);
        Runtime = new LeaderRuntime(
            _log, _host, _scheduler, Time, new FakePayloads(_store, Time, Random),
            () => (ulong)Random.NextInt64(), new LeaderOptions(), NullLogger.Instance);
        Runtime.Failed += (error, _) => _failure ??= error;
        _host.EntryApplied += applied =>
            Transcript.Add($"applied {applied.Index} of {applied.Term}: {applied.Entry.Commands.Length} commands");
    }

    public static string[] Queues { get; } = ["mail", "reports"];

    /// <summary>
    /// The follow-up job that is attached to some jobs. As with every job in this test, its body contains the earliest
    /// time at which it may run.
    /// </summary>
    public static ReadOnlyMemory<byte> FollowUp { get; } = NewFollowUp();

    public Random Random { get; }

    public VirtualTime Time { get; }

    public Transcript Transcript { get; }

    public RecordedHistory History { get; } = new();

    public LeaderRuntime Runtime { get; }

    public bool HasFaults => _log.HasFaults;

    public bool IsOver { get; private set; }

    public long EpochUnixMs => _host.Read(static engine => engine.EpochUnixMs);

    public Task PauseAsync(int fromMs, int toMs) =>
        Task.Delay(TimeSpan.FromMicroseconds(Random.Next(fromMs * 1_000, toMs * 1_000)), Time);

    /// <summary>
    /// Runs an action and records any exception, which would otherwise be lost in the leader's tasks.
    /// </summary>
    public void Guard(Action action)
    {
        try
        {
            action();
        }
        catch (Exception error)
        {
            _failure ??= error;
            throw;
        }
    }

    /// <summary>Records the failure of a task that nothing awaits.</summary>
    public async void Watch(Task task)
    {
        try
        {
            await task;
        }
        catch (Exception error)
        {
            _failure ??= error;
        }
    }

    /// <summary>Runs the seed and checks the final state.</summary>
    public IReadOnlyList<string> Run()
    {
        Runtime.Start();
        _log.Elect();
        Time.After(FaultsFor, () => _log.HasFaults = false);
        var work = _scheduler.RunAsync(WorkAsync);
        RunUntil(() => work.IsCompleted);
        work.GetAwaiter().GetResult();

        IsOver = true;
        RunUntil(() => _actors.TrueForAll(static actor => actor.IsCompleted));
        var disposal = _scheduler.RunAsync(() => Runtime.DisposeAsync().AsTask());
        RunUntil(() => disposal.IsCompleted);
        ThrowOnFailure();
        History.Check(_store, _host.Read(static engine => engine.HashKey));
        Transcript.Add($"digest {_host.Read(static engine => engine.Digest):x16}, {History.Acknowledged} jobs");
        return Transcript.Lines;
    }

    public void Dispose() => _host.Dispose();

    /// <summary>The body of a job with this payload.</summary>
    public static ReadOnlyMemory<byte> BodyOf(string payload)
    {
        var body = new ArrayBufferWriter<byte>();
        new JobBody("t", "", [], [], Encoding.UTF8.GetBytes(payload)).Write(body);
        return body.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> NewFollowUp()
    {
        var (body, template) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        new JobBody("next", "", [], [], "0"u8.ToArray()).Write(body);
        var job = new JobSpec { Priority = Limits.DefaultPriority, Body = body.WrittenMemory };
        new FollowUpTemplate("", DueMs: 0, DueIsDelay: true, job).Write(template);
        return template.WrittenMemory;
    }

    private async Task WorkAsync()
    {
        await FoundQueuesAsync();
        for (var i = 1; i <= Workers; i++)
        {
            _actors.Add(new SimulatedWorker(this, i).RunAsync());
        }

        _actors.Add(ChangeLeadersAsync());
        var submitters = new List<Task>();
        for (var i = 1; i <= Submitters; i++)
        {
            submitters.Add(new Submitter(this, i).RunAsync());
        }

        await Task.WhenAll(submitters);
        while (_host.Read(
            static engine => engine.Runs.LiveCount > 0 || engine.History.ListPendingFollowUps(1).Count > 0))
        {
            await PauseAsync(20, 30);
        }
    }

    // Creates queues with enough attempts that random failures never exhaust them.
    private async Task FoundQueuesAsync()
    {
        foreach (var queue in Queues)
        {
            var put = new PutQueue("default", queue, new RunPolicy(Limits.MaxAllowedAttempts, 50, 500));
            while (!await TryProposeAsync(put))
            {
                await PauseAsync(5, 50);
            }
        }
    }

    private async Task<bool> TryProposeAsync(Command command)
    {
        try
        {
            return (await Runtime.ProposeAsync("test", command)).Result.Code == ResultCode.Done;
        }
        catch (Exception error) when (error is NotLeaderException or CommitUnknownException)
        {
            return false;
        }
    }

    private async Task ChangeLeadersAsync()
    {
        while (HasFaults)
        {
            await PauseAsync(300, 4_000);
            _log.Depose();
            await PauseAsync(20, 600);
            _log.Elect();
        }
    }

    private void RunUntil(Func<bool> holds)
    {
        while (!holds())
        {
            ThrowOnFailure();
            Assert.True(Time.Elapsed < LongestRun, "The run does not come to its end.");
            if (!_scheduler.TryRunNextTask())
            {
                Assert.True(Time.RunNext(), "Nothing will ever happen again.");
            }
        }
    }

    private void ThrowOnFailure()
    {
        if (_failure is not null)
        {
            throw new InvalidOperationException("Something failed where nobody waits for it.", _failure);
        }

        foreach (var actor in _actors)
        {
            if (actor.IsFaulted)
            {
                actor.GetAwaiter().GetResult();
            }
        }
    }
}
