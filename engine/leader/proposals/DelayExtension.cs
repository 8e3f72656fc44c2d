using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Lengthens the delays that a worker requests by the time that cluster time has yet to catch up. Unlike a new job's
/// delay, they have no absolute form, so the right amount depends on their position in the log: before or after a jump.
/// </summary>
internal static class DelayExtension
{
    public static Command Apply(Command command, long lagMs) => command switch
    {
        _ when lagMs <= 0 => command,
        AckRuns ack => ack with { Items = Array.ConvertAll(ack.Items, item => Extend(item, lagMs)) },
        SaveCommand { Suspension: { } wait } save => save with { Suspension = Extend(wait, lagMs) },
        _ => command,
    };

    // Applies to a snooze, a pause and a requested retry delay.
    private static AckItem Extend(AckItem item, long lagMs)
    {
        var delayMs = item.AckType switch
        {
            AckType.Snooze => Math.Max(item.DelayMs, Limits.MinSnoozeMs),
            AckType.KeyRateLimited or AckType.QueueRateLimited => Math.Max(item.DelayMs, Limits.MinHandlerPauseMs),
            _ => item.DelayMs,
        };
        return delayMs > 0 ? item with { DelayMs = Math.Min(delayMs + lagMs, Limits.MaxDueMs) } : item;
    }

    private static Suspension Extend(Suspension wait, long lagMs) => wait with
    {
        MinMs = Math.Min(wait.MinMs + lagMs, wait.MaxTimeoutMs),
        TimeoutMs = Math.Min(wait.TimeoutMs + lagMs, wait.MaxTimeoutMs),
    };
}
