using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A set has the schedules of its newest build, whatever an older build requests later.</summary>
internal static class ScheduleSetRule
{
    // A build counts as stopped after this time without a request.
    private static readonly TimeSpan BuildLifetime = TimeSpan.FromMinutes(10);

    public static IEnumerable<Finding> FollowsNewestBuild(Observations seen) =>
        from apply in seen.CallsOf<ApplyScheduleSetRequest>()
        group apply by apply.Request.Set into applies
        let newest = applies.DistinctBy(static each => each.Request.Build).Last()
        from name in applies.SelectMany(static each => each.Request.Schedules)
            .Select(static each => each.Name).Distinct()
        let read = seen.Schedules.FirstOrDefault(schedule => schedule.Name == name)?.FinalRead
        where read is not null && read.End - newest.Call.Start < BuildLifetime
            && !seen.Clocks.WereWrong(newest.Call.Start, read.End)
        where !Matches(read.Response as Schedule, newest.Request.Schedules.FirstOrDefault(each => each.Name == name))
        select new Finding(
            $"The schedule {name} differs from what the build {newest.Request.Build} declares.",
            applies.Select(static each => each.Call).Append(read).Select(static call => (call.Start, call.Describe())));

    private static bool Matches(Schedule? found, ScheduleSpec? declared) => declared is null
        ? found is { State: ScheduleState.Paused, PausedBySet: true }
        : found is { State: not ScheduleState.Paused }
            && ScheduleHistory.DefinitionOf(found.Spec.Job) == ScheduleHistory.DefinitionOf(declared.Job);
}
