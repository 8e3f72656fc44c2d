using System.Text;
using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A clock rewind that spans several log entries, interleaved with other commands.</summary>
public sealed class RewindTests : IDisposable
{
    private const int Jobs = 40_000;
    private const long HourMs = 3_600_000;

    private readonly InMemoryJobStore _store = new();
    private readonly Effects _effects = new();
    private JobEngine _engine;

    public RewindTests() => _engine = new JobEngine(_store);

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void Commands_during_a_rewind_see_the_correct_state_of_each_run()
    {
        Apply(0, ModelCheckedEngine.Genesis);
        for (var first = 0; first < Jobs; first += 1_000)
        {
            Apply(1, Submit(first, 1_000));
        }

        Apply(2, new StepTime(2 * HourMs));
        Assert.True(Advance() > 1);
        Assert.Equal(ResultCode.Done, Apply(2 * HourMs, new RewindTime(2 * HourMs, 0)).Code);

        var (entries, cancelled) = (0, 0L);
        for (var isDone = false; !isDone; entries++)
        {
            var at = entries * 3_000;
            Apply(10, new MoveJobs("default", Ids(at, 500), "other"));
            Apply(10, new RescheduleJobs("default", Ids(at + 500, 500), HourMs, DueIsDelay: false, false));
            cancelled += Apply(10, new CancelJobs("default", Ids(at + 250, 500), Force: false)).Items.Length;
            Apply(10, Submit(Jobs + (entries * 100), 100));
            var snapshot = SnapshotBytes.Of(_engine);
            _engine.Dispose();
            _engine = snapshot.Restore(_store);
            isDone = Apply(10, new AdvanceTime(10)).Code == ResultCode.Done;
        }

        Assert.InRange(entries, 2, 9);
        var all = Jobs + (entries * 100);
        Assert.Equal(all - cancelled, Count(RunState.Scheduled) + Count(RunState.Ready));
        for (var seq = 1; seq <= all; seq++)
        {
            var isLater = _engine.Runs.Find(seq) is { } run && run.DueMs > _engine.Clock.NowMs;
            Assert.Equal(isLater, _engine.Runs.Find(seq)?.State == RunState.Scheduled);
        }

        // After time advances again, no job is left in the scheduled state.
        Apply(5 * HourMs, new AdvanceTime(0));
        Advance();
        Assert.Equal((0, all - cancelled), (Count(RunState.Scheduled), Count(RunState.Ready)));
        Assert.Equal(all - cancelled, Grant());
    }

    private Result Apply(long clockMs, Command command)
    {
        var results = new Result[1];
        var header = new EntryHeader(_engine.LastAppliedIndex + 1, 1, clockMs, 1)
        {
            ClockRewindCount = (byte)_engine.Clock.RewindCount,
        };
        _engine.Apply(in header, [command], results, _effects);
        return results[0];
    }

    private int Advance()
    {
        var entries = 1;
        while (Apply(_engine.Clock.NowMs, new AdvanceTime(long.MaxValue)).Code == ResultCode.Partial)
        {
            entries++;
        }

        return entries;
    }

    private long Count(RunState state) => _engine.Queues.ListNumbersInNamespace(1).Select(_engine.Queues.GetView)
        .Sum(queue => state == RunState.Scheduled ? queue.ScheduledCount : queue.ReadyCount);

    // Leases all ready jobs. Each must be leased exactly once.
    private long Grant()
    {
        var leased = 0L;
        for (var isDone = false; !isDone;)
        {
            var id = new SessionId(1, (ulong)_engine.LastAppliedIndex);
            var open = new OpenSession(id, "default", ["mail", "other"], Limits.DefaultSessionTtlMs, "");
            var session = (uint)Apply(_engine.Clock.NowMs, open).ReturnValue;
            var granted = Apply(_engine.Clock.NowMs, new GrantLeases(session, 4_000, 4_000, long.MaxValue)).ReturnValue;
            leased += granted;
            isDone = granted == 0;
        }

        return leased;
    }

    // Half of the jobs have an absolute due time within four hours; the rest have a delay.
    private static SubmitJobs Submit(int first, int count) => new(
        "default", ["mail"], [.. Enumerable.Range(first, count).Select(static i => new NewJob
        {
            Id = Id(i),
            DueMs = 60_000L * (i % 240),
            DueIsDelay = i % 4 >= 2,
            Spec = new JobSpec { Priority = (byte)(i % 3), Key = i % 10 == 0 ? "key"u8.ToArray() : default },
        })]);

    private static JobRef[] Ids(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(static i => new JobRef(Id(i)))];

    private static ReadOnlyMemory<byte> Id(int number) => Encoding.UTF8.GetBytes($"job-{number}");
}
