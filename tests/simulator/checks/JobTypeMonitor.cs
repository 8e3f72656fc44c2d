using Sched.Tests.Checker;

namespace Sched.Tests.Simulator.Checks;

/// <summary>
/// Checks that a run rejected as an unsupported job type reaches a worker that supports the type. A new leader may send
/// it to the rejecting worker again, but not repeatedly while a suitable worker is idle.
/// </summary>
/// <remarks>
/// A worker whose last five jobs failed does not count as idle, because it may be quarantined. While other workers
/// succeed, the cluster delays a quarantined worker's jobs and withholds single-attempt jobs from it for up to five
/// minutes. This applies even if no other worker supports the job's type: a delay is better than losing the job's only
/// attempt.
/// </remarks>
internal sealed class JobTypeMonitor(World world)
{
    // The maximum number of times a run may be rejected as an unsupported type while a capable worker is idle. The
    // highest count seen in 200 seeds was three. If the leader did not track rejections, one seed in sixteen would
    // exceed this limit.
    private const int MaxRejections = 5;

    private readonly Dictionary<string, int> _rejections = new(StringComparer.Ordinal);

    /// <summary>
    /// Restarts a run's count after a failed attempt. The run has reached a capable worker, and its retry is offered to
    /// the other workers first.
    /// </summary>
    public void Retried(string run) => _rejections.Remove(run);

    /// <summary>Records that a worker rejected a run's type while another worker that supports it was idle.</summary>
    public void Rejected(string run, string worker, string idle)
    {
        var rejections = _rejections[run] = _rejections.GetValueOrDefault(run) + 1;
        if (rejections > MaxRejections)
        {
            world.Fail(new PropertyViolationException(
                "liveness", $"{run} keeps going to {worker}, which does not support its type; {idle} is idle."));
        }
    }
}
