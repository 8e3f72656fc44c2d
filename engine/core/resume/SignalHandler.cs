using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Handles signals. A wait is decided by whichever comes first in the log: its signal, or the end of its suspension.
/// This reads no records.
/// </summary>
internal sealed class SignalHandler(
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    WaitTable waits,
    SavedStateTable savedStates,
    FamilyTable families,
    RunTransitions transitions)
{
    public ResultCode Send(SendSignal signal)
    {
        if (Check(signal) is not ResultCode.Done and var rejection)
        {
            return rejection;
        }

        var (seq, isAwaited) = (signal.Seq, FindAwaitedSignal(signal.Seq) == signal.Name);
        queues.TryFindNamespace(signal.Namespace, out var ns);
        var row = savedStates.Find(seq)
            ?? new SavedStateView(seq, ns!.Number) { Ancestors = families.GetPath(seq)[..^1] };
        savedStates.PutSignal(row, signal.Name, signal.Value);
        runs.NotifyWatchers(seq);
        if (isAwaited)
        {
            var hasRow = runs.TryGetSlot(seq, out var slot);
            Invariant.Holds(hasRow);
            waits.EndSuspension(seq);
            transitions.Wake(slot, waitMs: 0);
        }

        return ResultCode.Done;
    }

    /// <summary>The result that a signal would have now. Nothing changes.</summary>
    public ResultCode Check(SendSignal signal)
    {
        if (signal is not
            {
                Seq: > 0 and <= Ticket.MaxSeq,
                Name.Length: > 0 and <= Limits.MaxNameChars,
                Value.Length: > 0 and <= Limits.MaxValueBytes,
            })
        {
            return ResultCode.OutOfBounds;
        }

        if (!queues.TryFindNamespace(signal.Namespace, out var ns))
        {
            return ResultCode.NamespaceNotFound;
        }

        // The signal itself may have let the job finish before its sender got the response.
        if (!runs.IsLive(signal.Seq) && !history.HasDeadPayload(signal.Seq))
        {
            return savedStates.HadSignal(signal) ? ResultCode.Duplicate : ResultCode.AlreadyFinished;
        }

        var journal = savedStates.Find(signal.Seq)?.Journal ?? Journal.Empty;
        var isAwaited = FindAwaitedSignal(signal.Seq) == signal.Name;
        if (!isAwaited && journal.FindSignal(signal.Name) is >= 0 and var index)
        {
            return journal.Signals[index] is not { Bytes: > 0 } first ? ResultCode.SignalTimedOut
                : first.Identity == ValueSummary.Of(signal.Name, signal.Value.Span).Identity ? ResultCode.Duplicate
                : ResultCode.AlreadySignalled;
        }

        // Signals that no wait will use must not keep out the awaited one, so it has as much room again.
        return journal.SignalBytes + signal.Value.Length > Limits.MaxValueBytesPerJob * (isAwaited ? 2 : 1)
                ? ResultCode.TooManySignals
            : isAwaited ? ResultCode.Done
            : journal.Signals.Length - journal.AwaitedSignalCount >= Limits.MaxEarlySignalsPerJob
                ? ResultCode.TooManySignals
            : ns.CheckByteQuota(signal.Value.Length);
    }

    /// <summary>The name of the signal for which a job is suspended; null for none.</summary>
    public string? FindAwaitedSignal(long seq) =>
        waits.FindSuspension(seq) is { HasEnded: false, Targets: [] }
        && savedStates.Find(seq)?.Journal is { } journal
        && journal.FindSignal(journal.WaitingStep) is >= 0 and var index && journal.Signals[index].Bytes == 0
            ? journal.WaitingStep
            : null;
}
