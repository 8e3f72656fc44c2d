namespace Sched.Leader;

/// <summary>
/// Lets acks wait for the next log entry instead of needing their own, which halves the entries at low load. It stops
/// for a while if the waits keep timing out: traffic is then sparse, or the next request depends on the ack.
/// </summary>
internal sealed class AckDelay : IDisposable
{
    // A shared entry earns one credit and a timeout costs two, so waiting continues while two in three are shared.
    private const int MaxCredit = 8;
    private const int TimeoutCost = 2;

    private readonly LeaderOptions _options;
    private readonly ITimer _timer;

    // For each waiting ack, a test of whether it has become urgent.
    private readonly List<Func<bool>> _waiting = [];
    private int _credit;
    private int _acksUntilTrial;

    public AckDelay(LeaderOptions options, BackgroundTasks tasks, Action flush)
    {
        (_options, _acksUntilTrial) = (options, options.AcksBetweenDelayTrials);
        _timer = tasks.CreateTimer(() =>
        {
            TimeOut();
            flush();
        });
    }

    /// <summary>Records that an ack was queued which may wait as long as it is not urgent.</summary>
    public void Add(Func<bool> isUrgent)
    {
        if (_options.MaxAckDelay == TimeSpan.Zero || _acksUntilTrial > 0)
        {
            _acksUntilTrial = Math.Max(0, _acksUntilTrial - 1);
            return;
        }

        _waiting.Add(isUrgent);
        if (_waiting.Count == 1)
        {
            _timer.Change(_options.MaxAckDelay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Whether the queued control commands are all acks that keep waiting. Call this for each entry.</summary>
    /// <param name="queuedCount">The number of queued control commands.</param>
    /// <param name="hasOtherCommands">Whether the entry is needed for commands from elsewhere.</param>
    public bool KeepsWaiting(int queuedCount, bool hasOtherCommands)
    {
        if (_waiting.Count == 0)
        {
            return false;
        }

        if (hasOtherCommands || queuedCount > _waiting.Count)
        {
            _credit = Math.Min(MaxCredit, _credit + 1);
        }
        else if (!_waiting.Exists(static isUrgent => isUrgent()))
        {
            return true;
        }

        Clear();
        return false;
    }

    public void Clear()
    {
        _waiting.Clear();
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer.Dispose();

    private void TimeOut()
    {
        if (_waiting.Count > 0 && (_credit -= TimeoutCost) < 0)
        {
            (_credit, _acksUntilTrial) = (0, _options.AcksBetweenDelayTrials);
        }

        _waiting.Clear();
    }
}
