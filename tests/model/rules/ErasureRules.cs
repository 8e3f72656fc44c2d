using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>What the sweep of an erasure does to a schedule revision, a batch or a run.</summary>
internal sealed class ErasureRules(ModelState state, ChangeRules changes, ScheduleCommandRules schedules)
{
    /// <summary>Returns whether the number is that of a run which was not deleted before, and is now.</summary>
    public bool Erase(ModelNamespace space, long seq, EffectsReader effects)
    {
        if (state.Schedules.Values.FirstOrDefault(each => each.Namespace == space.Name && each.Revision == seq)
            is { } schedule)
        {
            schedules.Delete(schedule);
        }

        state.Changes.RemoveRevision(space, seq);
        if (state.Batches.Find(each => each.Namespace == space.Name && each.Number == seq) is { } batch)
        {
            state.DropFollowUps(batch);
        }

        return state.Runs.GetValueOrDefault(seq) is { Queue.IsNamespaceDeleted: false } run
            && run.Queue.Namespace == space.Name && state.IsReserved(run) && Erase(run, effects);
    }

    private bool Erase(ModelRun run, EffectsReader effects)
    {
        var wasDeleted = run is { IsLive: false, IsDeleted: true };
        if (run.State == RunState.Leased)
        {
            effects.ExpectNotice(new LeaseNotice(run.Session!.Number, run.Seq, run.Token, LeaseNoticeKind.Revoked));
            (run.Token, run.AckType) = (FencingToken.None, AckType.None);
            state.Finish(run, RunState.Cancelled, isDeleted: true);
        }
        else if (!wasDeleted && changes.Delete(run) != ResultCode.Done)
        {
            return false;
        }

        run.IsErased = true;
        run.Group?.EraseError(run);
        state.Owed.Remove((run.Seq, FollowUpKind.OnSuccess));
        state.Owed.Remove((run.Seq, FollowUpKind.OnDead));
        if (run.Batch is { } batch && batch.AwaitsFollowUpOf.Remove(run))
        {
            state.NoteProgress(batch);
        }

        return !wasDeleted;
    }
}
