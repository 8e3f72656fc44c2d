namespace Sched.Engine;

/// <summary>The saves of 1.0.0-rc.1, which failed if they did not fit, and never counted as progress.</summary>
internal sealed partial class SaveHandler
{
    private Result SaveOrReject(int slot, SaveState save, SavedStateView row, TargetView[] targets)
    {
        var ns = queues.GetNamespace(row.NamespaceNumber);
        var addedBytes = Limits.MaxSavedStateBytes - row.QuotaBytes + waits.GetQuotaBytes(targets);
        var code = !Rc1Limits.AllowsRow(savedStates, row.RunSeq, ns.Number) ? Rc1Limits.TooManySavedStates
            : !waits.HasCapacityFor(ns.Number, targets) ? ResultCode.TooManyWaitReferences
            : addedBytes > 0 ? ns.CheckByteQuota(addedBytes)
            : ResultCode.Done;
        if (code != ResultCode.Done)
        {
            return Result.FromCode(code);
        }

        var isCancelling = runs[slot].IsCancelling;
        Store(row, save, Journal.Empty);
        if (save.Suspension is { } suspension)
        {
            SuspendOrCancel(slot, ns.Number, targets, suspension);
        }

        return Result.FromCode(ResultCode.Done, isCancelling ? 1 : 0);
    }
}
