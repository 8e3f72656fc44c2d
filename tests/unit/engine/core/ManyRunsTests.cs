using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// A schedule has at most 1,000 unfinished runs that it started itself, but requeuing its dead runs can raise the count
/// far beyond that.
/// </summary>
public sealed class ManyRunsTests : IDisposable
{
    // Large enough to overflow a signed 16-bit counter, even after the first run finishes.
    private const int Runs = short.MaxValue + 2;

    // This test uses a plain engine, because checking against the reference model would take ten times as long.
    private readonly InMemoryJobStore _store = new();
    private readonly Effects _effects = new();
    private readonly long _schedule;
    private JobEngine _engine;
    private long _afterMs;

    public ManyRunsTests()
    {
        _engine = new JobEngine(_store);
        Apply(ModelCheckedEngine.Genesis);
        Apply(new OpenSession(new SessionId(1, 1), "default", ["q"], 15_000, "worker"));
        var rules = new SchedulePolicy { Overlap = ScheduleOverlap.AllowAll };
        var spec = new ScheduleSpec { Name = "s"u8.ToArray(), Rules = rules, BackfillAfterMs = 0 };
        _schedule = Apply(new PutSchedules("default", ["q"], [spec])).Items[0].RunSeq;
    }

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void All_dead_runs_of_a_schedule_can_be_requeued_together()
    {
        var runs = new List<long>();
        while (runs.Count < Runs)
        {
            runs.AddRange(StartAndKill(Math.Min(Limits.MaxLiveRunsPerSchedule, Runs - runs.Count)));
        }

        Change(runs, jobs => new RequeueJobs("default", jobs, AllowDuplicateRun: false));
        Assert.Equal(runs, _engine.Schedules.Find(_schedule)!.LiveRunSeqs);

        Change(runs, jobs => new CancelJobs("default", jobs, Force: false));
        Assert.Empty(_engine.Schedules.Find(_schedule)!.LiveRunSeqs);
    }

    [Theory]
    [InlineData(ScheduleChange.Delete)]
    [InlineData(ScheduleChange.DeleteAndCancel)]
    public void A_schedule_is_deleted_a_few_runs_at_a_time(ScheduleChange change)
    {
        const int MaxRunsPerEntry = 1 + (Limits.MaxWorkUnitsPerEntry / Limits.WorkUnitsPerOutcome);
        var runs = StartAndKill(1_000);
        while (runs.Count < 5_000)
        {
            runs.AddRange(StartAndKill(1_000));
        }

        Change(runs, jobs => new RequeueJobs("default", jobs, AllowDuplicateRun: false));
        Apply(new PlanOccurrences([new ScheduleStep(_schedule, _schedule, _afterMs, null, [], IsLast: true)]));
        for (var (left, code) = (runs.Count, ResultCode.Partial); code == ResultCode.Partial;)
        {
            code = Apply(new ChangeSchedules("default", ["s"u8.ToArray()], change)).Items[0].Code;

            var leftNow = runs.Count(run => _engine.Runs.IsLive(run));
            Assert.InRange(left - leftNow, 1, MaxRunsPerEntry);
            Assert.Equal(leftNow == 0, code == ResultCode.Done);
            left = leftNow;
        }

        Assert.Null(_engine.Schedules.Find(_schedule));
    }

    [Fact]
    public void A_wrong_number_of_runs_in_a_checkpoint_is_corrected()
    {
        var runs = StartAndKill(3);
        Change(runs, jobs => new RequeueJobs("default", jobs, AllowDuplicateRun: false));
        _engine.State.Schedules[0].LiveRunCount = short.MinValue;

        var snapshot = SnapshotBytes.Of(_engine);
        _engine.Dispose();
        _engine = snapshot.Restore(_store);

        Assert.Equal(runs, _engine.Schedules.Find(_schedule)!.LiveRunSeqs);
        Change(runs, jobs => new CancelJobs("default", jobs, Force: false));
        Assert.Empty(_engine.Schedules.Find(_schedule)!.LiveRunSeqs);
    }

    private Result Apply(Command command)
    {
        var results = new Result[1];
        _engine.Apply(new EntryHeader(_engine.LastAppliedIndex + 1, 1, 1, 1), [command], results, _effects);
        return results[0];
    }

    private List<long> StartAndKill(int count)
    {
        var occurrences = new PlannedOccurrence[count];
        for (var i = 0; i < count; i++)
        {
            occurrences[i] = new PlannedOccurrence(_afterMs + i + 1, 1, OccurrenceKind.CatchUp);
        }

        var step = new ScheduleStep(_schedule, _schedule, _afterMs, null, occurrences, IsLast: false)
        {
            Job = new NewJob { Id = "s"u8.ToArray() },
        };
        Apply(new PlanOccurrences([step]));
        _afterMs += count;
        var runs = _engine.Schedules.Find(_schedule)!.LiveRunSeqs.ToList();
        Assert.Equal(count, runs.Count);
        while (_engine.Queues.CountLeasableRuns(1) > 0)
        {
            Apply(new GrantLeases(1, Limits.MaxRunsPerGrant, Limits.MaxRunsPerGrant, 1 << 30));
            foreach (var block in _effects.GrantedLeases.ToArray())
            {
                var acks = block.Runs.Select((run, i) => new AckItem(
                    run.Seq, block.FirstToken.Plus(i), AckType.Fail, default));
                Apply(new AckRuns(1, default, 0, default, [.. acks]));
            }
        }

        return runs;
    }

    private void Change(List<long> runs, Func<JobRef[], Command> change)
    {
        foreach (var seqs in runs.Chunk(Limits.MaxJobsPerSubmit))
        {
            Apply(change([.. seqs.Select(seq => new JobRef(JobIds.FormatFromSeq(seq)))]));
        }
    }
}
