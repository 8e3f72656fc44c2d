using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Each occurrence stores a copy of the schedule's job. These tests check that one log entry writes a bounded number of
/// copies.
/// </summary>
public sealed class ScheduleWriteTests : IDisposable
{
    private const int Schedules = 10;
    private const int Occurrences = 64;

    private static readonly JobSpec Large = new() { Body = new byte[Limits.MaxSubmitBytes / Occurrences] };

    private readonly ModelCheckedEngine _engine = new();

    public ScheduleWriteTests() => _engine.Apply(0, ModelCheckedEngine.Genesis);

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void A_put_that_rewrites_many_waiting_occurrences_is_split_over_entries()
    {
        var schedules = Put(default).Select(static result => result.RunSeq).ToArray();
        Plan(schedules, default);

        for (var done = 0; done < Schedules; done++)
        {
            ResultCode[] expected =
            [
                .. Enumerable.Repeat(ResultCode.Duplicate, done), ResultCode.Done,
                .. Enumerable.Repeat(ResultCode.Partial, Schedules - done - 1),
            ];
            Assert.Equal(expected, Put(new NewJob { ContentHash = 1, Spec = Large }).Select(static item => item.Code));
        }
    }

    [Fact]
    public void Planning_takes_two_occurrences_per_schedule_once_the_byte_budget_is_spent()
    {
        var job = new NewJob { Spec = Large };
        var schedules = Put(job).Select(static result => result.RunSeq).ToArray();

        Plan(schedules, job);

        Assert.Equal(
            [Occurrences, .. Enumerable.Repeat(2L, Schedules - 1)],
            schedules.Select(schedule => _engine.Engine.Schedules.Find(schedule)!.PlannedUntilMs));
    }

    private ItemResult[] Put(NewJob job)
    {
        var specs = Enumerable.Range(0, Schedules)
            .Select(i => new ScheduleSpec { Name = Encoding.UTF8.GetBytes($"s{i}"), Job = job });
        return _engine.Apply(0, new PutSchedules("default", ["q"], [.. specs]))[0].Items;
    }

    // Plans catch-up occurrences with a future due time, so that they stay pending.
    private void Plan(long[] schedules, NewJob job)
    {
        PlannedOccurrence[] missed =
            [.. Enumerable.Range(1, Occurrences)
                .Select(ms => new PlannedOccurrence(ms, 9_000, OccurrenceKind.CatchUp))];
        var steps = schedules.Select((schedule, i) => new ScheduleStep(schedule, schedule, 0, null, missed, true)
        {
            Job = job with { Id = Encoding.UTF8.GetBytes($"s{i}") },
        });
        _engine.Apply(1_000, new PlanOccurrences([.. steps]));
    }
}
