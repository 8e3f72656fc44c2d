namespace Sched.Engine;

/// <summary>Reads cluster time.</summary>
public sealed class ClockQueries
{
    private readonly ApplyContext _applyContext;
    private readonly RunTable _runs;

    internal ClockQueries(ApplyContext entry, RunTable runs) => (_applyContext, _runs) = (entry, runs);

    /// <summary>Cluster time: the highest entry timestamp since the last rewind.</summary>
    public long NowMs => _applyContext.ClockMs;

    /// <inheritdoc cref="ApplyContext.SteadyMs"/>
    public long SteadyMs => _applyContext.SteadyMs;

    /// <summary>The number of clock rewinds.</summary>
    public int RewindCount => _applyContext.ClockRewindCount;

    /// <summary>
    /// The time up to which the timing wheel has advanced. All runs that were due by then have been made ready.
    /// </summary>
    public long WheelTimeMs => _runs.TimingWheel.Time;
}
