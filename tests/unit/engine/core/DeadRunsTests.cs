using Sched.Engine;
using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Tests payload retention and memory use for dead runs.</summary>
public sealed class DeadRunsTests : IDisposable
{
    private const long DayMs = 24 * 3_600_000L;
    private const int Runs = 3_500;

    private readonly ModelCheckedEngine _engine = new();
    private long _clockMs;

    public DeadRunsTests()
    {
        Apply(ModelCheckedEngine.Genesis);
        Apply(new PutQueue("default", "mail", new RunPolicy(1, 100, 100)));
        Apply(new OpenSession(new SessionId(1, 1), "default", ["mail"], 15_000, "worker"));
    }

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void Old_records_are_deleted_in_small_steps_as_time_advances()
    {
        Kill(Runs);
        Assert.Equal(Runs, CountKept());

        _clockMs += 14 * DayMs;
        Apply(new NewTerm());
        Assert.Equal(Runs, CountKept());
        var kept = new List<int>();
        for (var i = 0; i < 5; i++)
        {
            _engine.Restart();
            Apply(new AdvanceTime(_clockMs));
            kept.Add(CountKept());
        }

        Assert.Equal([2_500, 1_500, 500, 0, 0], kept);
    }

    [Fact]
    public void Old_records_are_deleted_as_other_runs_finish()
    {
        Kill(Runs);
        _clockMs += 14 * DayMs;
        Kill(100);

        // Each of the 100 newly finished runs adds one record and deletes two expired records.
        Assert.Equal(Runs - 200 + 100, CountKept());
        _engine.CheckViews();
    }

    [Fact]
    public void Cancelling_a_dead_run_deletes_it()
    {
        Kill(10);

        Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(3))], Force: false));

        Assert.Equal(9, CountKept());
        _engine.CheckViews();
    }

    [Fact]
    public void Memory_is_freed_when_all_runs_are_finished_or_cancelled()
    {
        SubmitAtMinute(queues: 5, count: 60_000, at: 10);
        SubmitAtMinute(queues: 1, count: 40_000, at: 10);
        Cancel(from: 1, to: 60_000);
        _clockMs = 10 * 60_000;
        Apply(new AdvanceTime(_clockMs));
        while (_engine.Engine.Clock.WheelTimeMs < _clockMs)
        {
            Apply(new AdvanceTime(_clockMs));
        }

        Assert.Equal(40_000, _engine.Engine.Queues.CountLeasableRuns(1));
        Cancel(from: 60_001, to: 99_000);
        Serve();
        for (var i = 0; i < 10; i++)
        {
            Apply(new NewTerm());
        }

        Assert.Equal(0, _engine.Engine.Runs.LiveCount);
        Assert.Equal(0, _engine.Engine.Memory.TicketBytesInUse);
        Assert.InRange(_engine.Engine.Memory.TicketBytesReserved, 0, HugeBlock.Bytes);
    }

    private Result[] Apply(params Command[] commands) => _engine.Apply(_clockMs, commands);

    private int CountKept() => _engine.State.Runs.Keys.Count(_engine.Engine.History.HasDeadPayload);

    private void Kill(int count)
    {
        var jobs = Enumerable.Repeat(new NewJob(), count);
        Apply(new SubmitJobs("default", ["mail"], [.. jobs]));
        while (_engine.Engine.Queues.CountLeasableRuns(1) > 0)
        {
            Apply(new GrantLeases(1, 256, 256, 1 << 30));
            foreach (var block in _engine.Effects.GrantedLeases.ToArray())
            {
                var acks = block.Runs.Select((run, i) => new AckItem(
                    run.Seq, new FencingToken(block.FirstToken.Value + i), AckType.Fail, default));
                Apply(new AckRuns(1, default, 0, default, [.. acks]));
            }
        }
    }

    private void SubmitAtMinute(int queues, int count, int at)
    {
        string[] names = [.. Enumerable.Range(0, queues).Select(number => number == 0 ? "mail" : $"q{number}")];
        for (var done = 0; done < count; done += 1_000)
        {
            var jobs =
                Enumerable.Range(0, 1_000).Select(i => new NewJob { DueMs = at * 60_000, QueueIndex = i % queues });
            Apply(new SubmitJobs("default", names, [.. jobs]));
        }
    }

    private void Cancel(long from, long to)
    {
        foreach (var seqs in Enumerable.Range((int)from, (int)(to - from + 1)).Chunk(1_000))
        {
            var jobs = seqs.Select(seq => new JobRef(JobIds.FormatFromSeq(seq)));
            Apply(new CancelJobs("default", [.. jobs], Force: false));
        }
    }

    private void Serve()
    {
        while (_engine.Engine.Queues.CountLeasableRuns(1) > 0)
        {
            Apply(new GrantLeases(1, 256, 256, 1 << 30));
            foreach (var block in _engine.Effects.GrantedLeases.ToArray())
            {
                var bits = Enumerable.Repeat((byte)255, 32).ToArray();
                Apply(new AckRuns(1, block.FirstToken, block.Runs.Length, bits, []));
            }
        }
    }
}
