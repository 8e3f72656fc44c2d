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
    private readonly TokenLookup _tokens = new(node);

    public void AddTo(Job message, in JobRecord job, uint queue)
    {
        message.TypicalDuration = UsualRunTimeOf(in job, queue);
        message.SubmittedBy = SubmitterOf(in job);
        var seq = job.Seq;
        message.BatchName = node.Host.Read(engine => engine.Batches.NameOf(seq));
    }

    /// <summary>The name of the token that submitted a job; empty if it is unknown.</summary>
    public string SubmitterOf(in JobRecord job)
    {
        // To save memory, a job stores a numeric owner ID instead of the token's name, so look the name up.
        var owner = JobBody.Read(job.Spec.Body).Owner;
        return owner == 0 ? "" : _tokens.NameOf(owner);
    }

    /// <summary>The ID of the follow-up job submitted when this job finished; empty if there is none.</summary>
    public string FollowUpOf(in JobRecord job, in OutcomeRecord end)
    {
        FollowUpKind? kind = end.State switch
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
        var number = end.OnDeadNumber > 0 ? end.OnDeadNumber : end.NumberInCluster;
        return Encoding.UTF8.GetString(JobIds.FollowUpIdOf(key, new Engine.FollowUp(end.Seq, number, known)));
    }

    // Returns the job's typical duration, based on its schedule's earlier runs if there are any and otherwise on its
    // queue's mean.
    private Duration? UsualRunTimeOf(in JobRecord job, uint queue)
    {
        var schedule = job.Occurrence?.Schedule ?? 0;
        var usualMs = schedule == 0 ? 0 : node.Host.Read(engine => engine.Schedules.Find(schedule))?.TypicalRunMs ?? 0;
        return usualMs > 0
            ? Times.ToDuration(usualMs)
            : DrainRateEstimate.ToDuration(
                node.Host.Read(engine => engine.Queues.StatsOf(PeriodOwner.Queue, queue).TypicalRunUs));
    }
}
