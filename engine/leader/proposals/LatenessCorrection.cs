using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Makes a new job only as late as it is by the members' agreed time. The engine deducts a job's lateness in cluster
/// time from its start deadline, so punctual jobs would expire on arrival while cluster time is ahead. Content hashes
/// stay unchanged, so retried submits are still deduplicated.
/// </summary>
internal static class LatenessCorrection
{
    /// <summary>Whether the command submits a job with a start deadline and an absolute due time.</summary>
    public static bool AppliesTo(Command command) => command switch
    {
        SubmitJobs submit => Array.Exists(submit.Jobs, CanBeLate),
        SubmitBlock block => block.Jobs is { DueIsDelay: false, SharedSpec.StartDeadlineMs: > 0 },
        _ => false,
    };

    /// <param name="command">A command for which <see cref="AppliesTo"/> is true.</param>
    /// <param name="clockMs">Cluster time.</param>
    /// <param name="leadMs">See <see cref="LeaderClock.LeadMs"/>. If it is null, no job is late.</param>
    public static Command Apply(Command command, long clockMs, long? leadMs) => command switch
    {
        _ when leadMs == 0 => command,
        SubmitBlock block when block.Jobs.DueMs <= clockMs => Apply(block.Split(), clockMs, leadMs),
        SubmitJobs submit => submit with { Jobs = Array.ConvertAll(submit.Jobs, job => Correct(job, clockMs, leadMs)) },
        _ => command,
    };

    private static bool CanBeLate(NewJob job) => job is { DueIsDelay: false, DueMs: > 0, Spec.StartDeadlineMs: > 0 };

    // A job that is not late gets a delay of zero, which is still right if cluster time is rewound first.
    private static NewJob Correct(NewJob job, long clockMs, long? leadMs) =>
        !CanBeLate(job) || job.DueMs > clockMs ? job
        : leadMs is { } lead && job.DueMs + lead < clockMs ? job with { DueMs = job.DueMs + lead }
        : job with { DueMs = 0, DueIsDelay = true };
}
