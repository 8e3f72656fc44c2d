using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for ending waits. At the end of a log entry, the waits see the changes of their targets in order, and their
/// runs are released, cancelled or woken. Then groups of children finish, and waiting runs are admitted.
/// </summary>
internal sealed class SettleRules(ModelState state, IJobStore store, ChildrenRules children, AdmissionRules admission)
{
    private readonly ReturnTransitions _moves = new(state);

    /// <summary>
    /// Decides whether the runs that this entry purges still count toward the byte quota. The engine chooses when in
    /// the entry it purges them, so the model follows the command's result.
    /// </summary>
    public void BeginCommand(Result result, in EngineFacts facts)
    {
        state.Waits.Uncounted.Clear();
        if (result.Code != ResultCode.PayloadQuota && result.Items.All(item => item.Code != ResultCode.PayloadQuota))
        {
            state.Waits.Uncounted.UnionWith(FindPurged(state.Waits.Holders, facts.HasDeadPayload));
        }
    }

    /// <summary>
    /// Frees the saved states and groups of the dead runs that a command has purged. The engine purges when time
    /// advances, and when another run of the queue finishes.
    /// </summary>
    public void EndCommand(Command command, in EngineFacts facts)
    {
        var runs = state.Waits.Holders.Where(run => run.Saved is not null
            && (command is AdvanceTime || state.Finished.Exists(finished => finished.Queue == run.Queue)));
        Array.ForEach(FindPurged(runs, facts.HasDeadPayload), state.Forget);
    }

    public void Settle(in EngineFacts facts)
    {
        state.BeginSettling();
        var awaited = state.Waits.Unended.SelectMany(static wait => wait.Targets)
            .Where(static target => !target.IsBatch).Select(target => state.Runs[target.Seq]);
        foreach (var run in FindPurged(state.Waits.Holders.Union(awaited), facts.HasDeadPayload))
        {
            state.ReportStatus(run);
            state.Forget(run);
        }

        for (var updates = 0; state.Waits.Changes is [var change, ..];)
        {
            state.Waits.Changes.RemoveAt(0);
            foreach (var wait in change.Waits.Where(static wait => !wait.HasEnded))
            {
                if (++updates > Limits.MaxWaitUpdatesPerEntry)
                {
                    throw new ModelMismatchException(
                        "The model does not support waits that take several entries to end.");
                }

                wait.Update(change.Target, change.Status);
                Evaluate(wait, facts.FindState);
            }
        }

        children.Settle(facts.FindGroup);
        state.Waits.EndEntry();
        state.Waits.Uncounted.Clear();
        admission.Settle(facts.FindClaim);
    }

    // The dead runs whose retention has ended, and whose payloads the engine has purged by the end of this entry.
    private ModelRun[] FindPurged(IEnumerable<ModelRun> runs, Func<long, bool> hasDeadPayload) =>
        [.. runs.Where(run => run.KeepsPayload && !state.Exists(run) && !hasDeadPayload(run.Seq))];

    private void Evaluate(ModelWait wait, Func<long, RunState> findState)
    {
        if (wait.MustCancel)
        {
            state.Finish(wait.Run, RunState.Cancelled, detail: ReadReason(wait));
        }
        else if (wait is { IsSatisfied: true, Kind: WaitKind.Suspension })
        {
            state.Waits.End(wait, state.SteadyMs);
            _moves.Wake(wait.Run, wait.NotBeforeMs - state.SteadyMs);
        }
        else if (wait.IsSatisfied)
        {
            state.Waits.End(wait, state.SteadyMs);
            state.ReleaseDependent(wait.Run, findState(wait.Run.Seq));
        }
    }

    // If one command finishes several dependencies, the engine chooses which of them the reason names.
    private ReadOnlyMemory<byte> ReadReason(ModelWait wait)
    {
        var outcome = new OutcomeRecord[1];
        store.ReadOutcomes([wait.Run.Seq], outcome);
        return outcome[0] is { State: RunState.Cancelled, ResultOrError.IsEmpty: false }
            ? outcome[0].ResultOrError
            : throw new ModelMismatchException($"{wait.Run} was not cancelled with a reason after {wait}.");
    }
}
