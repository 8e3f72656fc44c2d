using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Workers;

/// <summary>The RPC with which a worker reports a handler that has caught its suspension or stop.</summary>
internal sealed partial class WorkerEndpoint
{
    private const string CaughtInterruptionWarning =
        "The handler went on after this interruption, so its error handling may have run although nothing had failed.";

    public override Task<ReportCaughtInterruptionResponse> ReportCaughtInterruption(
        ReportCaughtInterruptionRequest request, ServerCallContext context)
    {
        var (lease, caller) = (LeaseHandle.Parse(request.Lease), Caller.FromContext(context));
        return node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, caller.Principal));
            if (node.FeatureLevel < FeatureLevels.Version1Rc3)
            {
                throw new FeatureNotEnabledException(FeatureLevels.Version1Rc3, node.FeatureLevel);
            }

            var result = await caller.Seat.WaitWithoutSeatAsync(RecordCaughtInterruptionAsync(lease));
            ApiErrors.ThrowIf(result.Code == ResultCode.Done ? null : ResumeErrors.LeaseLost(lease.Token));
            return new ReportCaughtInterruptionResponse();
        });
    }

    private async Task<Result> RecordCaughtInterruptionAsync(LeaseHandle lease)
    {
        // An attempt gets its record when its lease ends.
        if (node.Host.Read(lease.FindRun) is not null)
        {
            await node.Runtime.Workers.ReleaseLeasesAsync(lease.Session, [new RunRef(lease.JobSeq, lease.Token)]);
        }

        var attempt = await node.RecordReader.ReadAttemptAsync(lease.Token);
        var cause = Encoding.UTF8.GetString(attempt.ErrorMessage.Span)
            .Replace(CaughtInterruptionWarning, "", StringComparison.Ordinal);
        var error = Encoding.UTF8.GetBytes($"{cause.TrimEnd()} {CaughtInterruptionWarning}".TrimStart());
        return await node.Runtime.Workers.RecordCaughtInterruptionAsync(
            lease.Session,
            new(new LeaseRef(0, lease.JobSeq, lease.Token), Utf8Text.Cut(error, Engine.Limits.MaxErrorBytes)));
    }
}
