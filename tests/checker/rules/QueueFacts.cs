using Sched.Engine;
using Sched.Tests.Checker.History;

namespace Sched.Tests.Checker.Rules;

/// <summary>A queue's run count per state, computed from state transitions.</summary>
internal sealed class QueueFacts(string name)
{
    private readonly long[] _counts = new long[Enum.GetValues<RunState>().Length];

    // When the first dead run's record expires. After that, the engine's dead count may be lower than the one computed
    // here.
    private long _firstExpiresMs = long.MaxValue;

    /// <summary>The qualified name: <c>namespace/queue</c>.</summary>
    public string Name => name;

    /// <param name="state">The new state of a run.</param>
    /// <param name="keptUntilMs">When the run's record expires; 0 while the run is unfinished.</param>
    public void Enter(RunState state, long keptUntilMs = 0)
    {
        _counts[(int)state]++;
        _firstExpiresMs = state == RunState.Dead ? Math.Min(_firstExpiresMs, keptUntilMs) : _firstExpiresMs;
    }

    public void Leave(RunState state) => _counts[(int)state]--;

    /// <summary>
    /// Returns whether the engine's counters match the expected counts. Only the sum of scheduled and ready runs is
    /// compared, because the engine may be partway through a group of runs with the same due time.
    /// </summary>
    public bool IsCountedAs(in QueueSeen seen, long clockMs) =>
        seen.Scheduled + seen.Ready == _counts[(int)RunState.Scheduled] + _counts[(int)RunState.Ready]
        && seen.Leased == _counts[(int)RunState.Leased]
        && seen.Succeeded == _counts[(int)RunState.Succeeded]
        && (seen.Dead == _counts[(int)RunState.Dead]
            || (seen.Dead < _counts[(int)RunState.Dead] && clockMs >= _firstExpiresMs))
        && seen.Cancelled == _counts[(int)RunState.Cancelled];

    /// <summary>The expected counts, for failure messages.</summary>
    public string DescribeCounts() => string.Join(
        ", ", Enum.GetValues<RunState>().Except([RunState.None]).Select(state => $"{state} = {_counts[(int)state]}"));
}
