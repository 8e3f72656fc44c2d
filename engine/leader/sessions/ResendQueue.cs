namespace Sched.Leader;

/// <summary>
/// Runs the resends of one namespace one at a time, in the order in which their sessions were resumed. A short request
/// can ask for megabytes again and again, so they must not run concurrently.
/// </summary>
internal sealed class ResendQueue(BackgroundTasks tasks)
{
    private readonly OrderedDictionary<LiveSession, Queue<Func<Task>>> _resendsBySession = [];
    private bool _isRunning;

    public void Add(LiveSession session, Func<Task> resend)
    {
        if (!_resendsBySession.TryGetValue(session, out var resends))
        {
            _resendsBySession[session] = resends = new Queue<Func<Task>>();
        }

        resends.Enqueue(resend);
        if (!_isRunning)
        {
            _isRunning = true;
            tasks.ObserveFailure(RunAsync());
        }
    }

    /// <summary>
    /// Drops a session's waiting resends. Call this when its connection closes: a worker that does not read can block
    /// the queue for minutes, and each resend holds its leases and its connection in memory.
    /// </summary>
    public void Remove(LiveSession session) => _resendsBySession.Remove(session);

    private async Task RunAsync()
    {
        while (_resendsBySession.Count > 0)
        {
            var resend = Dequeue();
            await resend();
        }

        _isRunning = false;
    }

    private Func<Task> Dequeue()
    {
        var resends = _resendsBySession.GetAt(0).Value;
        if (resends.Count == 1)
        {
            _resendsBySession.RemoveAt(0);
        }

        return resends.Dequeue();
    }
}
