using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// The engine state that the model checks after each log entry, besides the entry's results and effects.
/// </summary>
/// <param name="FindState">Returns the state of an unfinished run, or <see cref="RunState.None"/>.</param>
/// <param name="HasDeadPayload">Returns whether a finished run's payload is retained.</param>
/// <param name="FindSchedule">Returns a schedule by its sequence number; null if it no longer exists.</param>
/// <param name="ListAudit">See <see cref="ClusterQueries.ListAuditEvents"/>.</param>
/// <param name="FindPauses">
/// Returns the pauses of a namespace, queue and fairness key. The empty key is the whole queue.
/// </param>
/// <param name="FindGroup">Returns a group of children by its number; null if it was dropped.</param>
/// <param name="FindClaim">See <see cref="CapacityQueries.FindClaim"/>.</param>
public readonly record struct EngineFacts(
    long ClockMs, long WheelTimeMs, long NextDueMs, Func<long, RunState> FindState, Func<long, bool> HasDeadPayload,
    Func<long, ScheduleView?> FindSchedule, Func<string, long, int, IReadOnlyList<AuditRow>> ListAudit,
    Func<string, string, string, PauseView[]> FindPauses, Func<long, ChildGroupView?> FindGroup,
    Func<long, CapacityClaim?> FindClaim)
{
    public static EngineFacts Of(JobEngine engine)
    {
        ArgumentNullException.ThrowIfNull(engine);
        return new EngineFacts(
            engine.Clock.NowMs, engine.Clock.WheelTimeMs, engine.DueRunQueries.NextDueMs,
            seq => engine.Runs.Find(seq)?.State ?? RunState.None, engine.History.HasDeadPayload, engine.Schedules.Find,
            engine.Cluster.ListAuditEvents, (ns, queue, key) => ListPauses(engine, ns, queue, key),
            engine.Families.FindGroup, engine.Capacity.FindClaim);
    }

    private static PauseView[] ListPauses(JobEngine engine, string ns, string queue, string key) =>
        engine.Namespaces.TryGetNumber(ns, out var space) && engine.Queues.TryGetNumber(space, queue, out var number)
            ? key.Length == 0 ? engine.Keys.GetQueuePauses(number) : engine.Keys.Get(number, key).Pauses
            : [];
}
