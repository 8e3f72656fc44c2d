using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Wire.Format;
using static Sched.Server.Health.AlertKinds;

namespace Sched.Server.Alerts;

/// <summary>Detects batches that need operator action, and rejected follow-up jobs.</summary>
internal sealed class BatchAlerts(Replica node)
{
    private static readonly TimeSpan OpenBatchAlertThreshold = TimeSpan.FromHours(1);
    private static readonly TimeSpan FollowUpAlertDuration = TimeSpan.FromDays(1);

    public async Task<IEnumerable<DetectedAlert>> DetectAlertsAsync()
    {
        var (batches, rejected, steadyMs) = node.Host.Read(static engine => (
            engine.Batches.ListOpenOrFailed(), engine.History.RejectedFollowUps, engine.Clock.SteadyMs));
        var found = batches.SelectMany(DetectBatchAlerts).ToList();
        foreach (var each in rejected.Where(
            each => steadyMs - each.RejectedAtMs < FollowUpAlertDuration.TotalMilliseconds))
        {
            found.AddRange(await CreateRejectedFollowUpAlertAsync(each) is { } alert ? [alert] : []);
        }

        return found;
    }

    private IEnumerable<DetectedAlert> DetectBatchAlerts(BatchView batch)
    {
        var (ns, sinceMs) =
            (GetNamespaceName(batch.NamespaceNumber), Math.Max(batch.OpenedAtMs, batch.LastJobAddedAtMs));
        if (batch.Stage == BatchStage.Open && node.Runtime.NowMs - sinceMs >= OpenBatchAlertThreshold.TotalMilliseconds)
        {
            yield return new DetectedAlert(new AlertKey(ns, BatchOpen, batch.Name), 0)
            {
                SinceMs = sinceMs,
                LookUpCause = async () =>
                    new AlertCause($" {batch.OpenedBy} opened it.{await DescribeKeysAsync(batch)}"),
            };
        }

        if (batch.HasFailed)
        {
            // The alert counts the batch's dead jobs, which can be requeued.
            yield return new DetectedAlert(new AlertKey(ns, BatchFailed, batch.Name), batch.DeadJobCount)
            {
                LookUpCause = async () => new AlertCause(
                    $"{BatchFailure.DescribeCauses(batch)}. {BatchFailure.DescribeRemedy(batch)}"
                    + (batch.IsOnSuccessWaiting ? " Its on_success job is withheld until then." : "")
                    + await DescribeKeysAsync(batch)),
            };
        }
    }

    // Names the keys of the batch's dead jobs or, if it has none, the key of its first job.
    private async Task<string> DescribeKeysAsync(BatchView batch)
    {
        var seqs = new List<long>();
        node.Host.RunLocked(engine => engine.Batches.ListJobs(
            batch.Number, afterSeq: 0, deadOnly: true, FailedJobSampler.MaxSampledJobs, seqs));
        return batch.FirstJobSeq == 0 ? "" : FailedJobSampler.DescribeKeys(
            await node.RecordReader.ReadJobsAsync([.. seqs.DefaultIfEmpty(batch.FirstJobSeq)]));
    }

    // Returns null if the predecessor's retention has expired.
    private async Task<DetectedAlert?> CreateRejectedFollowUpAlertAsync(RejectedFollowUp rejected)
    {
        var job = (await node.RecordReader.ReadJobsAsync([rejected.FollowUp.ParentSeq]))[0];
        if (job.Seq == 0)
        {
            return null;
        }

        var (ns, id) = (GetNamespaceName(job.NamespaceId), job.FormatId());
        var template = rejected.FollowUp.IsOnSuccess ? job.Spec.OnSuccess : job.Spec.OnDead;
        var queue = template.IsEmpty ? "" : FollowUpTemplate.Read(template).Queue;
        return new DetectedAlert(new AlertKey(ns, FollowUpRejected, id), 0)
        {
            LookUpCause = () => Task.FromResult(new AlertCause(
                (node.CreateNamespaceErrors(ns).FromResultCode(rejected.Code, id, queue)?.Message ?? $"{rejected.Code}")
                + FailedJobSampler.DescribeKeys([job]))),
        };
    }

    private string GetNamespaceName(uint ns) => node.Host.Read(engine => engine.Namespaces.GetName(ns));
}
