using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Deleting a schedule with more runs than one log entry can handle takes several identical commands.
/// </summary>
public sealed class ScheduleDeletionTests : IDisposable
{
    private const int Runs = 1_000;
    private const int Waiting = 100;
    private const int Leased = 200;

    private readonly ModelCheckedEngine _engine = new();

    public ScheduleDeletionTests()
    {
        _engine.Apply(0, ModelCheckedEngine.Genesis);
        _engine.Apply(0, new OpenSession(new SessionId(1, 1), "default", ["q"], 15_000, "worker"));
    }

    public void Dispose() => _engine.Dispose();

    [Theory]
    [InlineData(ScheduleChange.Delete)]
    [InlineData(ScheduleChange.DeleteAndCancel)]
    public void Work_that_exceeds_one_entry_continues_in_the_next(ScheduleChange change)
    {
        ReadOnlyMemory<byte>[] names = ["a"u8.ToArray(), "b"u8.ToArray()];
        Array.ForEach(names, Start);
        _engine.Apply(1, new GrantLeases(1, Leased, 0, 1 << 30));

        var first = _engine.Apply(1, new ChangeSchedules("default", names, change))[0].Items;
        Assert.Equal([ResultCode.Partial, ResultCode.Partial], first.Select(static result => result.Code));
        _engine.CheckViews();
        _engine.Restart();

        // While the deletion is incomplete, the schedule must start no new runs, even when time advances and the
        // session that holds its leases expires.
        _engine.Apply(10_000, new AdvanceTime(10_000));
        _engine.Apply(10_000, new ExpireSession(1, []));
        _engine.CheckViews();

        var entries = 0;
        while (_engine.Apply(10_000, new ChangeSchedules("default", names, change))[0].Items is var answers
            && answers.Any(static result => result.Code == ResultCode.Partial))
        {
            Assert.InRange(++entries, 1, 4);
        }

        Assert.Empty(_engine.State.Schedules);
        _engine.CheckViews();
    }

    [Fact]
    public void A_put_that_supersedes_an_unfinished_delete_resumes_the_schedule()
    {
        var name = "a"u8.ToArray();
        Start(name);
        var delete = new ChangeSchedules("default", [name], ScheduleChange.Delete) { Versions = [1] };
        Assert.Equal(ResultCode.Partial, _engine.Apply(1, delete)[0].Items[0].Code);

        var spec = new ScheduleSpec { Name = name, Version = 2, Job = new NewJob { ContentHash = 1 } };
        var schedule = _engine.Apply(1, new PutSchedules("default", ["q"], [spec]))[0].Items[0].RunSeq;

        Assert.Equal(ResultCode.Superseded, _engine.Apply(1, delete)[0].Items[0].Code);
        Assert.False(_engine.Engine.Schedules.Find(schedule)!.IsPaused);
        _engine.CheckViews();
    }

    [Fact]
    public void The_slot_of_a_deleted_schedule_is_in_no_list()
    {
        ReadOnlyMemory<byte>[] names = ["a"u8.ToArray(), "b"u8.ToArray()];
        var specs = names.Select(static name => new ScheduleSpec { Name = name, Job = new NewJob { ContentHash = 1 } });
        _engine.Apply(1, new PutSchedules("default", ["q"], [.. specs]));

        _engine.Apply(1, new ChangeSchedules("default", names[..1], ScheduleChange.Delete));

        _engine.CheckViews();
    }

    private void Start(ReadOnlyMemory<byte> name)
    {
        var spec = new ScheduleSpec
        {
            Name = name,
            Job = new NewJob { ContentHash = 1 },
            Rules = new SchedulePolicy { Overlap = ScheduleOverlap.AllowAll },
        };
        var schedule = _engine.Apply(1, new PutSchedules("default", ["q"], [spec]))[0].Items[0].RunSeq;
        var occurrences = Enumerable.Range(2, Runs + Waiting)
            .Select(static i => new PlannedOccurrence(i, 1, OccurrenceKind.CatchUp));
        var step = new ScheduleStep(schedule, schedule, 1, null, [.. occurrences], IsLast: true)
        {
            Job = new NewJob { Id = name },
        };
        _engine.Apply(1, new PlanOccurrences([step]));
    }
}
