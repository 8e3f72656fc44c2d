using System.Text;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// Looks up job details that are stored outside its record: submitter, batch, follow-up and typical duration.
/// </summary>
internal sealed class JobOriginReader(Replica node)
{
    private readonly TokenLookup _tokenLookup = new(node);

    public void AddOriginDetails(Job message, in JobRecord job, uint queue)
    {
        message.TypicalDuration = GetTypicalDuration(in job, queue);
        message.SubmittedBy = GetSubmitterName(in job);
        var seq = job.Seq;
        message.BatchName = node.Host.Read(engine => engine.Batches.GetBatchNameOfRun(seq));
    }

    /// <summary>The name of the token that submitted a job; empty if it is unknown.</summary>
    public string GetSubmitterName(in JobRecord job)
    {
        // To save memory, a job stores a numeric owner ID instead of the token's name, so look the name up.
        var owner = JobBody.Read(job.Spec.Body).Owner;
        return owner == 0 ? "" : _tokenLookup.GetOwnerName(owner);
    }

    /// <summary>The ID of the follow-up job submitted when this job finished; empty if there is none.</summary>
    public string GetFollowUpId(in JobRecord job, in OutcomeRecord outcome)
    {
        FollowUpKind? kind = outcome.State switch
        {
            RunState.Succeeded when !job.Spec.OnSuccess.IsEmpty => FollowUpKind.OnSuccess,
            RunState.Dead or RunState.Unknown when !job.Spec.OnDead.IsEmpty => FollowUpKind.OnDead,
            _ => null,
        };
        if (kind is not { } known)
        {
            return "";
        }

        var key = node.Host.Read(static engine => engine.HashKey);
        var number = outcome.OnDeadOutcomeSeq > 0 ? outcome.OnDeadOutcomeSeq : outcome.ClusterOutcomeSeq;
        return Encoding.UTF8.GetString(JobIds.CreateFollowUpId(key, new Engine.FollowUp(outcome.Seq, number, known)));
    }

    // Returns the job's typical duration, based on its schedule's earlier runs if there are any and otherwise on its
    // queue's mean.
    private Duration? GetTypicalDuration(in JobRecord job, uint queue)
    {
        var schedule = job.Occurrence?.ScheduleId ?? 0;
        var typicalMs =
            schedule == 0 ? 0 : node.Host.Read(engine => engine.Schedules.Find(schedule))?.TypicalRunMs ?? 0;
        return typicalMs > 0
            ? Times.ToDuration(typicalMs)
            : DrainTimeEstimator.ToTypicalDuration(
                node.Host.Read(engine => engine.Queues.GetStats(PeriodOwner.Queue, queue).MeanRunUs));
    }
}
