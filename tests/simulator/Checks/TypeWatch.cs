using Sched.Tests.Checker;

namespace Sched.Tests.Simulator.Checks;

/// <summary>
/// Checks that a run whose type a worker does not know gets to another worker that knows it. It may return to the first
/// one if a new leader has not learnt of the refusal, but not repeatedly while the other worker is idle.
/// </summary>
/// <remarks>
/// A worker whose last five jobs failed does not count as idle. While another worker succeeds, the cluster withholds
/// single-attempt jobs from it for up to five minutes, and delays its other jobs. That is right even if it is the only
/// worker that knows a type: a rejection by type uses no attempt and only delays the job, whereas a broken worker would
/// use up the job's only attempt. The delay is bounded, and the check that all jobs finish still applies.
/// </remarks>
internal sealed class TypeWatch(World world)
{
    // The maximum in two hundred seeds was three. If refusals were forgotten, one seed in sixteen would exceed this.
    private const int RefusalsMax = 5;

    private readonly Dictionary<string, int> _refusals = new(StringComparer.Ordinal);

    /// <summary>
    /// Records that a worker refused a run because of its type while another worker that knows the type was idle.
    /// </summary>
    public void Refused(string run, string worker, string idle)
    {
        var refusals = _refusals[run] = _refusals.GetValueOrDefault(run) + 1;
        if (refusals > RefusalsMax)
        {
            world.Fail(new BrokenPropertyException(
                "liveness", $"{run} comes again and again to {worker}, which does not know its type; {idle} is idle."));
        }
    }
}
