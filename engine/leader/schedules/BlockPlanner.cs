using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Computes the next occurrences for a block of schedules. This can be slow, so it runs on a separate scheduler.
/// </summary>
internal sealed class BlockPlanner(IPayloadReader reader, LeaderClock clock, SerialScheduler scheduler)
{
    // Once a namespace has used this many calendar steps in a block, its other schedules get only the second number.
    // That is enough for any ordinary schedule, and the rest are left to later blocks, so that they delay no others.
    private const long MaxStepsPerNamespace = 1_000_000;
    private const long MaxStepsBeyondShare = 1_000;

    public async Task<BlockPlan> PlanAsync(ICalendar calendar, PlanningBlock block)
    {
        var records = await reader.ReadJobsAsync([.. block.Requests.Select(static schedule => schedule.Revision)]);
        var nowMs = clock.NowMs();
        return await scheduler.Factory.StartNew(() => Plan(calendar, block, records, nowMs));
    }

    private static BlockPlan Plan(ICalendar calendar, PlanningBlock block, JobRecord[] records, long nowMs)
    {
        var (plan, usedSteps) = (new BlockPlan(new List<ScheduleStep>(records.Length)), new Dictionary<uint, long>());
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
            var maxSteps = stepsSoFar < MaxStepsPerNamespace ? long.MaxValue : MaxStepsBeyondShare;
            try
            {
                var schedule = calendar.ParseSchedule(template.Definition, maxSteps, request.Calendar);
                if (Plan(schedule, template.Policy, in request, block.EpochUnixMs, nowMs) is { } step)
                {
                    plan.Steps.Add(Complete(step, in request, in records[i]));
                }
            }
            catch (Exception) when (calendar.UsedSteps >= maxSteps)
            {
                plan.PostponedIds.Add(request.ScheduleSeq);
            }
            catch (Exception error)
            {
                // One schedule must not keep the others of its block from being planned.
                plan.Failures.Add(new PlanningFailure(request, error));
            }

            usedSteps[request.NamespaceNumber] = stepsSoFar + calendar.UsedSteps;
        }

        return plan;
    }

    private static ScheduleStep? Plan(
        ISchedule schedule, SchedulePolicy policy, in PlanningRequest request, long epochUnixMs, long nowMs)
    {
        schedule = request.FiredRanges.Count == 0 || policy.HasFixedDelay
            ? schedule
            : new RewoundSchedule(schedule, request.FiredRanges, epochUnixMs);
        return policy.MovesOccurrences
            ? new MovedOccurrencePlanner(schedule, policy, epochUnixMs, nowMs, request).Plan()
            : new OccurrencePlanner(schedule, policy, epochUnixMs, nowMs).Plan(in request);
    }

    private static ScheduleStep Complete(ScheduleStep step, in PlanningRequest request, in JobRecord revision)
    {
        if (step.Calendar is null && request.Calendar is { } used)
        {
            step = step with { Calendar = new CalendarPlan(used.Revision) };
        }

        return step.Occurrences.Length > 0
            ? step with { Job = new NewJob { Id = revision.Id, Spec = revision.Spec } }
            : step;
    }
}

/// <summary>A block of schedules, plus the other inputs needed to compute their occurrences.</summary>
internal sealed record PlanningBlock(IReadOnlyList<PlanningRequest> Requests, long EpochUnixMs, ZoneFile TimeZoneData);

/// <summary>The result of planning a block.</summary>
/// <param name="Steps">The steps to propose to the log.</param>
internal sealed record BlockPlan(List<ScheduleStep> Steps)
{
    /// <summary>The schedules that need more work than their namespace had left in this block.</summary>
    public List<long> PostponedIds { get; } = [];

    public List<PlanningFailure> Failures { get; } = [];
}
