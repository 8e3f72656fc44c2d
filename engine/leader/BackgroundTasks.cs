using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Runs the leader's fire-and-forget tasks and reports their unexpected failures to LeaderRuntime. If a failure went
/// unnoticed, the node would remain leader with part of its work stopped.
/// </summary>
internal sealed class BackgroundTasks(SerialScheduler scheduler, TimeProvider time, Action<Exception> onFailure)
{
    public TimeProvider TimeProvider => time;

    /// <summary>Runs an action on the leader's scheduler, after the tasks already queued.</summary>
    public void Post(Action action) => scheduler.Post(() =>
    {
        try
        {
            action();
        }
        catch (Exception error)
        {
            onFailure(error);
        }
    });

    /// <summary>Creates an unarmed timer whose action runs on the leader's scheduler.</summary>
    /// <param name="callback">The action.</param>
    /// <param name="clock">The clock that drives the timer. Defaults to the node's clock.</param>
    public ITimer CreateTimer(Action callback, TimeProvider? clock = null) =>
        (clock ?? time).CreateTimer(_ => Post(callback), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Lets a task run in the background and reports its failure.</summary>
    public void ObserveFailure(Task work)
    {
        if (!work.IsCompletedSuccessfully)
        {
            _ = ReportFailureAsync(work);
        }
    }

    private async Task ReportFailureAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception error)
        {
            onFailure(error);
        }
    }
}
