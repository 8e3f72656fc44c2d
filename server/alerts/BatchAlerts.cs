using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Wire.Format;
using static Sched.Server.Health.AlertKinds;

namespace Sched.Server.Alerts;

/// <summary>Detects batches that need operator action, and rejected follow-up jobs.</summary>
internal sealed class BatchAlerts(Replica node)
{
    private static readonly TimeSpan OpenMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan RejectionShown = TimeSpan.FromDays(1);

    public async Task<IEnumerable<DetectedAlert>> FindAsync()
    {
        var (batches, rejected, steadyMs) = node.Host.Read(static engine => (
            engine.Batches.ListOpenOrFailed(), engine.History.RejectedFollowUps, engine.Clock.SteadyMs));
        var found = batches.SelectMany(Of).ToList();
        foreach (var each in rejected.Where(each => steadyMs - each.AtMs < RejectionShown.TotalMilliseconds))
        {
            found.AddRange(await OfAsync(each) is { } alert ? [alert] : []);
        }

        return found;
    }

    private IEnumerable<DetectedAlert> Of(BatchView batch)
    {
        var (space, sinceMs) = (NameOf(batch.Namespace), Math.Max(batch.OpenedMs, batch.AddedMs));
        if (batch.Stage == BatchStage.Open && node.Runtime.NowMs - sinceMs >= OpenMax.TotalMilliseconds)
        {
            yield return new DetectedAlert(new AlertKey(space, BatchOpen, batch.Name), 0)
            {
                SinceMs = sinceMs,
                Explain = () => Task.FromResult(new AlertCause($" {batch.OpenedBy} opened it.")),
            };
        }

        if (batch.HasFailed)
        {
            // The alert counts the batch's dead jobs, which can be requeued.
            yield return new DetectedAlert(new AlertKey(space, BatchFailed, batch.Name), batch.Dead)
            {
                Explain = () => Task.FromResult(
                    new AlertCause($"{BatchFailure.Describe(batch)}. {BatchFailure.Remedy(batch)}")),
            };
        }
    }

    // Returns null if the parent job's retention has expired.
    private async Task<DetectedAlert?> OfAsync(RejectedFollowUp rejected)
    {
        var job = (await node.Readers.ReadJobsAsync([rejected.FollowUp.Seq]))[0];
        if (job.Seq == 0)
        {
            return null;
        }

        var (space, id) = (NameOf(job.Namespace), job.FormatId());
        var template = rejected.FollowUp.IsOnSuccess ? job.Spec.OnSuccess : job.Spec.OnDead;
        var queue = template.IsEmpty ? "" : FollowUpTemplate.Read(template).Queue;
        return new DetectedAlert(new AlertKey(space, FollowUpRejected, id), 0)
        {
            Explain = () => Task.FromResult(new AlertCause(
                node.ErrorsOf(space).Of(rejected.Code, id, queue)?.Message ?? $"{rejected.Code}")),
        };
    }

    private string NameOf(uint space) => node.Host.Read(engine => engine.Namespaces.NameOf(space));
}
