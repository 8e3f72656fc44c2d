using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for cancelling jobs. A waiting run is cancelled immediately. For a leased run the handler is asked to stop,
/// unless the cancellation is forced, which revokes the lease.
/// </summary>
internal sealed class CancelRules(ModelState state)
{
    public void Check(CancelJobs cancel, Result result, EffectsReader effects)
    {
        if (!state.Namespaces.TryGetValue(cancel.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        Expect.Number(result.Items.Length, cancel.Jobs.Length, "The number of answers");
        for (var i = 0; i < cancel.Jobs.Length; i++)
        {
            var id = Encoding.UTF8.GetString(cancel.Jobs[i].Id.Span);
            var run = space.RunsById.TryGetValue(id, out var named) && named.Seq <= state.CheckedSeq ? named : null;
            if (run is null || !(state.Exists(run) || HasMore(run) || run.IsUndoable))
            {
                Expect.Answer(result.Items[i], ResultCode.JobNotFound, null, $"cancel of '{id}'");
                continue;
            }

            Expect.Answer(result.Items[i], Cancel(run, cancel.Force, effects), run, $"cancel of '{id}'");
        }
    }

    public void Check(CancelByKey cancel, Result result, EffectsReader effects)
    {
        if (!state.Namespaces.TryGetValue(cancel.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        var version = ModelVersion.OfKey(cancel.Key, cancel.Version, cancel.Owner);
        var runs = state.Keys.JobsOf(space.Name, cancel.Key);
        var code = space.Versions.IsSuperseded(version) ? ResultCode.Superseded
            : runs.Length == 0 ? space.CapacityFor(version, state, result.Code)
            : ModelKeys.MayDisplace(cancel.Owner, runs[0]) ? space.CapacityForRemoval(version)
            : ResultCode.NotYourKey;
        runs = Array.FindAll(runs, run => ModelKeys.MayDisplace(cancel.Owner, run));
        Expect.Code(result, code);
        Expect.Number(result.Items.Length, code == ResultCode.Done ? runs.Length : 0, "The number of answers");
        if (code != ResultCode.Done)
        {
            return;
        }

        space.Record(version, isRemoval: runs.Length > 0, state.SteadyMs);
        if (state.Keys.LastHolderOf(space.Name, cancel.Key) is { Queue.IsNamespaceDeleted: false } last
            && ModelKeys.MayDisplace(cancel.Owner, last))
        {
            last.WithdrawUndo(UndoSkipReason.UniqueKeyUsed);
        }

        foreach (var (run, item) in runs.Zip(result.Items))
        {
            Expect.Answer(item, Cancel(run, isForced: false, effects), run, $"cancel of {version.Name}");
        }
    }

    public ResultCode Cancel(ModelRun run, bool isForced, EffectsReader effects)
    {
        run.WithdrawUndo(UndoSkipReason.CancelledAgain);
        var hasMore = HasMore(run);
        if (hasMore)
        {
            state.CancelAll(run.Batch!, isForced);
        }

        switch (run.State)
        {
            case var _ when !state.Exists(run):
            case RunState.Cancelled:
            case RunState.Succeeded when hasMore:
                return ResultCode.Done;
            case RunState.Succeeded or RunState.Expired:
                return ResultCode.AlreadyFinished;
            case RunState.Leased when isForced:
                effects.ExpectNotice(NotificationTo(run, LeaseNoticeKind.Revoked));
                state.CancelLeased(run);
                return ResultCode.Done;
            case RunState.Leased:
                Ask(run, effects);
                return ResultCode.Done;
            default:
                var (end, detail) = run.IsLive ? (AttemptOutcome.None, default) : (run.End, run.Detail);
                if (!run.IsLive && state.FeatureLevel >= 3)
                {
                    state.KeepLastLease(run);
                }

                state.Finish(run, RunState.Cancelled, end, detail);
                return ResultCode.Done;
        }
    }

    private static bool HasMore(ModelRun run) => ModelState.BatchOpenedBy(run) is { IsQuiet: false };

    private static void Ask(ModelRun run, EffectsReader effects)
    {
        if (!run.IsCancelling)
        {
            effects.ExpectNotice(NotificationTo(run, LeaseNoticeKind.Cancelling));
        }

        run.IsCancelling = true;
    }

    private static LeaseNotice NotificationTo(ModelRun run, LeaseNoticeKind kind) =>
        new(run.Session!.Number, run.Seq, run.Token, kind);
}
