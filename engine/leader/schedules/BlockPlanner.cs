using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Computes the next occurrences for a block of schedules. This can be slow, so it runs on a separate scheduler.
/// </summary>
internal sealed partial class BlockPlanner(
    IPayloadReader reader, LeaderClock clock, SerialScheduler scheduler, ILogger logger)
{
    // Once a namespace has used this many calendar steps in a block, its other schedules count as expensive. That is
    // enough for a full block of cron patterns, or for 200 RRULEs that are not yet cached.
    private const long MaxStepsPerNamespace = 350_000;

    /// <returns>
    /// One planning result per schedule, to be proposed to the log, and the schedules that were skipped because they
    /// are too expensive to compute.
    /// </returns>
    public async Task<(ScheduleStep[] Steps, List<PlanningRequest> Expensive)> PlanAsync(
        ICalendar calendar, PlanningBlock block)
    {
        var records = await reader.ReadJobsAsync([.. block.Requests.Select(static schedule => schedule.Revision)]);
        var nowMs = clock.NowMs();
        return await scheduler.Factory.StartNew(() => Plan(calendar, block, records, nowMs));
    }

    private (ScheduleStep[] Steps, List<PlanningRequest> Expensive) Plan(
        ICalendar calendar, PlanningBlock block, JobRecord[] records, long nowMs)
    {
        var (steps, count) = (new ScheduleStep[records.Length], 0);
        var (expensive, usedSteps) = (new List<PlanningRequest>(), new Dictionary<uint, long>());
        calendar.SetTimeZoneData(block.TimeZoneData);
        for (var i = 0; i < records.Length; i++)
        {
            // Skip a schedule whose record is unreadable. The engine still lists it as needing planning, so it is
            // retried later.
            if (records[i].ScheduleTemplate is not { } template)
            {
                continue;
            }

            var request = block.Requests[i];
            var stepsSoFar = usedSteps.GetValueOrDefault(request.NamespaceNumber);
            if (stepsSoFar >= MaxStepsPerNamespace)
            {
                expensive.Add(request);
                continue;
            }

            var planned = Plan(calendar, in template, in request, block, nowMs);
            usedSteps[request.NamespaceNumber] = stepsSoFar + calendar.UsedSteps;
            if (planned is { } step)
            {
                if (step.Calendar is null && request.Calendar is { } used)
                {
                    step = step with { Calendar = new CalendarPlan(used.Revision) };
                }

                var job = new NewJob { Id = records[i].Id, Spec = records[i].Spec };
                steps[count++] = step.Occurrences.Length > 0 ? step with { Job = job } : step;
            }
            else if (calendar.IsOverBudget && !block.IsRetryWithLargerBudget)
            {
                expensive.Add(request);
            }
        }

        Array.Resize(ref steps, count);
        return (steps, expensive);
    }

    private ScheduleStep? Plan(
        ICalendar calendar, in ScheduleTemplate template, in PlanningRequest request, PlanningBlock block, long nowMs)
    {
        try
        {
            var schedule =
                calendar.ParseSchedule(template.Definition, isQuick: !block.IsRetryWithLargerBudget, request.Calendar);
            schedule = request.FiredRanges.Count == 0 || template.Policy.HasFixedDelay
                ? schedule
                : new RewoundSchedule(schedule, request.FiredRanges, block.EpochUnixMs);
            return template.Policy.MovesOccurrences
                ? new MovedOccurrencePlanner(schedule, template.Policy, block.EpochUnixMs, nowMs, request).Plan()
                : new OccurrencePlanner(schedule, template.Policy, block.EpochUnixMs, nowMs).Plan(in request);
        }
        catch (Exception) when (calendar.IsOverBudget && !block.IsRetryWithLargerBudget)
        {
            return null;
        }
        catch (Exception error)
        {
            // The definition was validated when it was stored, so this is a bug. Stop planning this schedule, so that
            // it cannot block the others. Its already planned occurrences are kept.
            Log.CannotRead(logger, request.ScheduleSeq, error);
            return request.ReplacedFireTimeMs is null
                ? new ScheduleStep(request.ScheduleSeq, request.Revision, request.PlanAfterMs, null, [], IsLast: true)
                : null;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "Cannot read the definition of schedule {Schedule}, so it will no longer "
            + "fire. Save the schedule again.")]
        public static partial void CannotRead(ILogger logger, long schedule, Exception error);
    }
}

/// <summary>A block of schedules, plus the other inputs needed to compute their occurrences.</summary>
internal sealed record PlanningBlock(IReadOnlyList<PlanningRequest> Requests, long EpochUnixMs, ZoneFile TimeZoneData)
{
    /// <summary>
    /// True if the block holds a single schedule that was too expensive to compute in a normal block and is being
    /// retried with a larger budget.
    /// </summary>
    public bool IsRetryWithLargerBudget { get; init; }
}
