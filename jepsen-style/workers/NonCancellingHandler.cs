using Sched.Fencing;
using Sched.Sdk;

namespace Sched.JepsenStyle.Workers;

/// <summary>
/// A handler that ignores cancellation, as some libraries do. It writes its report to two files, only one of which is
/// protected by fencing tokens.
/// </summary>
internal sealed class NonCancellingHandler(string worker, string report, TimeSpan handlerTime, HandlerLog log)
{
    public static string WithoutFence(string report) => $"{report}.without-fence";

    public static string TextOf(string worker) => $"written by {worker}";

    public async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken _)
    {
        var deaf = CancellationToken.None;
        await Task.Delay(handlerTime, deaf);
        await File.WriteAllTextAsync(WithoutFence(report), TextOf(worker), deaf);
        var isWritten = await FencedFile.TryWriteAsync(report, job.FencingToken, TextOf(worker), deaf);
        log.Append($"store {job.FencingToken} {isWritten}");
        return JobResult.Success();
    }
}
