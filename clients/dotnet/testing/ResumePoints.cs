using Sched.Sdk;

namespace Sched.Testing;

/// <summary>Decides where a job is resumed; see <see cref="SchedTest.ResumeAfterEveryStep"/>.</summary>
internal sealed class ResumePoints
{
    // A step that ignores its cursor and saves new values each time would otherwise never finish.
    private const int MaxResumesPerJob = 1_000;

    // Protects _pointsByJob, because handlers run on any thread.
    private readonly Lock _lock = new();
    private readonly Dictionary<long, HashSet<string>> _pointsByJob = [];
    private volatile bool _isEnabled;

    public bool IsEnabled
    {
        get => _isEnabled;
        set => _isEnabled = value;
    }

    /// <summary>Returns true when a job reaches a point for the first time.</summary>
    public bool TryAdd(JobContext job, string point)
    {
        if (!IsEnabled)
        {
            return false;
        }

        lock (_lock)
        {
            _pointsByJob.TryAdd(job.SequenceNumber, []);
            return _pointsByJob[job.SequenceNumber] is { Count: < MaxResumesPerJob } points && points.Add(point);
        }
    }
}
