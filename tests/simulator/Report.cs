using Sched.Tests.Checker;

namespace Sched.Tests.Simulator;

/// <summary>The result of a run.</summary>
/// <param name="Fault">The violation; null if none.</param>
internal sealed record Report(
    ulong Seed, ulong Fingerprint, double SimulatedS, Counts Counts, string? Property, Exception? Fault)
{
    /// <summary>The names of the RPCs that the black-box workload called.</summary>
    public IReadOnlyList<string> CalledMethods { get; init; } = [];

    public bool IsGreen => Fault is null;

    public override string ToString() => IsGreen
        ? FormattableString.Invariant($"seed {Seed}: {Fingerprint:x16}, {Counts.Finished} jobs, {Counts.Faults} faults")
        : FormattableString.Invariant($"seed {Seed}: {Fingerprint:x16}, FAILED {Property}: {Fault!.Message}");
}
