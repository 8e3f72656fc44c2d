using Sched.Engine;
using Sched.Tests.Checker.History;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks workers: no worker runs a job leased to another (P2d), an accepted ack is in the log and is accepted once
/// (P3), and no handler starts before its job is due (P4).
/// </summary>
/// <param name="clockError">Maximum deviation of the cluster clock from true time, in ticks.</param>
internal sealed class HandlerRules(JobTable jobs, long clockError)
{
    // How long the cluster takes to notice a clock correction, including a leader election and a clock comparison.
    private const long DetectionTicks = 10 * TimeSpan.TicksPerSecond;

    private readonly Dictionary<string, ProcessChanged> _processes = new(StringComparer.Ordinal);

    // The furthest that a majority of clocks has been ahead of true time. Cluster time may be ahead by the same amount.
    private long _maxAhead;
    private long? _correctedAt;

    // Total time the machines were suspended.
    private long _slept;
    private long _lastSleptAt = -1;

    public void Check(ClocksSet set) => _maxAhead = Math.Max(_maxAhead, set.Ahead);

    public void Check(ClocksCorrected corrected) => _correctedAt = corrected.At;

    public void Check(ProcessChanged changed) => _processes[changed.Process] = changed;

    public void Check(MachinesSlept slept) => (_slept, _lastSleptAt) = (_slept + slept.Ticks, slept.At);

    public void Check(HandlerStarted start)
    {
        var job = jobs[start.Job];
        var early = (job.DueAt ?? 0) - start.At - AheadMaxAt(start.At);
        Rule.Hold("P4", early <= clockError, $"{job.Name} started {early / TimeSpan.TicksPerMillisecond} ms early.");
        var lease = jobs.FindLease(start.Token);
        Rule.Hold("P2d", lease?.Run.Job == job, $"{start}, and no entry has leased it so.");
        var queue = lease!.Queue.Name;
        Rule.Hold("names", queue == start.Queue, $"{start}, but the job is in {queue}.");
        lease.HasStarted = true;
        var other = job.Running.Find(handler => IsEntitled(handler, start, lease));
        Rule.Hold("P2d", other is null, $"{start} while {other} has a right to it.");
        job.Running.Add(new RunningHandler(start.Worker, start.Token, start.At, _slept));
    }

    public void Check(HandlerStopped stopped)
    {
        if (jobs[stopped.Job].Running.Find(handler => handler.Token == stopped.Token) is { } handler)
        {
            handler.IsStopped = true;
        }
    }

    public void Check(HandlerEnded ended) =>
        jobs[ended.Job].Running.RemoveAll(handler => handler.Token == ended.Token);

    public void Check(AckAccepted taken)
    {
        var lease = jobs.FindLease(taken.Token);
        var isInLog = lease?.Run.Job.Name == taken.Job && HasTaken(lease, taken.AckType);
        Rule.Hold("P3", isInLog, $"{taken}, and the log does not say so.");
        Rule.Hold("P3", !lease!.IsAnswered, $"{taken} a second time.");
        lease.IsAnswered = true;
    }

    // A worker does not report a rate limit's scope.
    private static bool HasTaken(LeaseFacts lease, AckType type) => lease.HasTaken(type)
        || (type == AckType.KeyRateLimited && lease.HasTaken(AckType.QueueRateLimited));

    // Returns how far cluster time may still be ahead of true time. After the clocks are corrected, cluster time runs
    // at half speed or slower until true time has caught up with it.
    private long AheadMaxAt(long at) =>
        Math.Max(0, _maxAhead - (Math.Max(0, at - (_correctedAt ?? at) - DetectionTicks) / 2));

    // Returns whether another handler of the job may still rely on its lease, in which case the new start is a
    // violation. The worker with the older lease is exempt if it was suspended, because it cannot be stopped; only the
    // fencing token protects the data then.
    private bool IsEntitled(RunningHandler other, HandlerStarted start, LeaseFacts lease)
    {
        if (other.IsStopped || WasSuspendedSince(other.Worker, start.At))
        {
            return false;
        }

        return other.Token <= start.Token
            ? !HasOverslept(other, start.At)
            : !WasSuspendedSince(start.Worker, lease.GrantedAt)
                && !(lease.IsOverdue && _lastSleptAt >= lease.GrantedAt);
    }

    private bool WasSuspendedSince(string worker, long at) =>
        _processes.TryGetValue(worker, out var last) && (last.State != ProcessState.Running || last.At >= at);

    // Whether a handler outlived its lease only because the machines were suspended. Time spent suspended counts toward
    // lease deadlines but not toward worker timers, so the handler may still use its full run timeout. Session expiry
    // does not have this problem, because the leader excludes that time too.
    private bool HasOverslept(RunningHandler handler, long at)
    {
        var slept = _slept - handler.SleptBefore;
        var lease = jobs.FindLease(handler.Token)!;

        // Allow 2% extra, because the worker's clock may run 1% slow.
        var maxAwake = lease.RunTimeoutMs * TimeSpan.TicksPerMillisecond / 100 * 102;
        return slept > 0 && lease.IsOverdue && at - handler.StartedAt - slept <= maxAwake;
    }
}
