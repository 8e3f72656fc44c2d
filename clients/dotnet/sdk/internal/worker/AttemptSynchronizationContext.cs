using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>
/// Runs one attempt's continuations on the thread pool. An <c>async void</c> method posts its exception here, so that
/// it fails the attempt instead of ending the process.
/// </summary>
internal sealed partial class AttemptSynchronizationContext(JobContext job, ILogger logger) : SynchronizationContext
{
    public override SynchronizationContext CreateCopy() => this;

    public override void Post(SendOrPostCallback d, object? state) => ThreadPool.QueueUserWorkItem(
        static work => work.Context.Run(work.Callback, work.State),
        (Context: this, Callback: d, State: state),
        preferLocal: false);

    // The thread pool removes the context after each work item.
    private void Run(SendOrPostCallback callback, object? state)
    {
        SetSynchronizationContext(this);
        try
        {
            callback(state);
        }
        catch (Exception error)
        {
            job.EndWith(error);
            Log.CallbackThrew(logger, error, job.Id);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error,
            "An async void method of job '{Id}' threw an exception. This fails the attempt, unless it has finished. "
            + "Return a Task from the method, and await it.")]
        public static partial void CallbackThrew(ILogger logger, Exception error, string id);
    }
}
