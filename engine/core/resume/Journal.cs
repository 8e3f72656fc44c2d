using System.Text;

namespace Sched.Engine;

/// <summary>
/// What the engine remembers of the values that a run keeps in the store: enough to find them, to limit them and to
/// recognize a change. It is immutable.
/// </summary>
public sealed record Journal
{
    internal static readonly Journal Empty = new();

    // About what a record needs beside its value.
    private const int BytesPerRecord = 64;

    /// <summary>The raw state. An empty state has no record.</summary>
    public ValueSummary State { get; init; }

    /// <summary>The number of step records. A step that was interrupted by another step has several.</summary>
    public int StepCount { get; init; }

    /// <summary>The total size of the steps' values.</summary>
    public int StepBytes { get; init; }

    /// <summary>The last step record, which another save of the same step replaces.</summary>
    public ValueSummary LastStep { get; init; }

    /// <summary>The step of the last suspension; empty if there was none, or it saved raw state.</summary>
    public string WaitingStep { get; init; } = "";

    /// <summary>
    /// The signals that have arrived or were waited for. Only the former have a value, and so a record. Do not modify
    /// the array.
    /// </summary>
    public ValueSummary[] Signals { get; init; } = [];

    /// <summary>How many signals the run has waited for, whether they had arrived or not.</summary>
    public int AwaitedSignalCount { get; init; }

    /// <summary>The total size of the signals' values.</summary>
    public long SignalBytes => Signals.Sum(static signal => signal.Bytes);

    internal long QuotaBytes => StepBytes + SignalBytes + ((long)(StepCount + Signals.Length) * BytesPerRecord);

    /// <summary>The position of a signal in <see cref="Signals"/>; -1 if there is none.</summary>
    public int FindSignal(string name)
    {
        var hash = Signals.Length == 0 ? 0 : ValueSummary.HashName(name);
        return Array.FindIndex(Signals, signal => signal.NameHash == hash);
    }

    /// <summary>Returns the journal with a step's record, which is then its last.</summary>
    internal Journal WithStep(SaveStep save)
    {
        var step = ValueSummary.Of(save.Step, save.Value.Span);
        var (isNew, awaitsSignal) = (LastStep.NameHash != step.NameHash, save.Status == StepStatus.AwaitsSignal);
        return this with
        {
            StepCount = StepCount + (isNew ? 1 : 0),
            StepBytes = (int)(StepBytes + step.Bytes - (isNew ? 0 : LastStep.Bytes)),
            LastStep = step,
            Signals = awaitsSignal && FindSignal(save.Step) < 0 ? [.. Signals, step] : Signals,
            AwaitedSignalCount = AwaitedSignalCount + (awaitsSignal && isNew ? 1 : 0),
        };
    }

    /// <summary>The journal's contribution to the state digest.</summary>
    internal ulong ComputeStateHash() => HashMixer.CombineAll(
    [
        State.ComputeStateHash(), StepCount, StepBytes, LastStep.ComputeStateHash(), AwaitedSignalCount,
        (long)ValueSummary.HashName(WaitingStep), .. Signals.Select(static signal => signal.ComputeStateHash()),
    ]);

    // Do not reorder the initializers: their order defines the serialized format.
    internal static Journal Serialize(ref SnapshotFields fields, Journal journal) => new()
    {
        State = fields.Serialize(journal.State),
        StepCount = fields.Serialize(journal.StepCount),
        StepBytes = fields.Serialize(journal.StepBytes),
        LastStep = fields.Serialize(journal.LastStep),
        WaitingStep = fields.Serialize(journal.WaitingStep),
        Signals = fields.Serialize(journal.Signals),
        AwaitedSignalCount = fields.Serialize(journal.AwaitedSignalCount),
    };
}

/// <summary>Stands for a named value. An empty value has the hash 0.</summary>
public readonly record struct ValueSummary(ulong NameHash, ulong ValueHash, long Bytes)
{
    /// <summary>What equal values have in common. The size of an encoded value can change with its key.</summary>
    internal (ulong Name, ulong Value) Identity => (NameHash, ValueHash);

    internal static ValueSummary Of(string name, ReadOnlySpan<byte> value) =>
        new(HashName(name), value.IsEmpty ? 0 : ContentHash.HashBytes(EncodedValue.GetIdentity(value)), value.Length);

    internal static ulong HashName(string name) =>
        name.Length == 0 ? 0 : ContentHash.HashBytes(Encoding.UTF8.GetBytes(name));

    internal long ComputeStateHash() => (long)HashMixer.CombineAll((long)NameHash, (long)ValueHash, Bytes);
}
