namespace Sched.Sdk.Internal;

/// <summary>
/// A group of leases that the server sent in one message, with consecutive fencing tokens. Jobs in the group that
/// succeed without result data can be acked together in one bitmap.
/// </summary>
internal sealed class LeaseGroup(long firstToken, int count)
{
    public long FirstToken { get; } = firstToken;

    public int Count { get; } = count;
}

/// <summary>The session that received a lease, and the worker that sends its handler's requests.</summary>
internal sealed record LeaseHolder(string Session, WorkerLoop Worker);

/// <summary>The states of a lease, in order. A lease can go to <see cref="Gone"/> from any of them.</summary>
internal enum LeaseState
{
    /// <summary>The job is waiting for a free slot.</summary>
    Waiting,

    /// <summary>
    /// The job has a slot and its Started message is being sent. The handler has not been called yet.
    /// </summary>
    Marking,

    /// <summary>The handler is running.</summary>
    Running,

    /// <summary>The lease has expired. The handler was asked to stop, but may still report a success.</summary>
    Expired,

    /// <summary>The ack is waiting to be sent or confirmed.</summary>
    Finished,

    /// <summary>The lease was acked, released, revoked or suspended. Its handler may still be running.</summary>
    Gone,
}

/// <summary>One of this worker's leases, from its arrival until the server confirms the ack.</summary>
internal sealed class Lease(JobContext context, long run, LeaseGroup? group)
{
    private long _calledAt;

    public JobContext Context { get; } = context;

    public long Run { get; } = run;

    public long Token => Context.FencingToken;

    /// <summary>
    /// The group in which the lease arrived. Null if the job must be acked individually, for example because the server
    /// may no longer remember the group.
    /// </summary>
    public LeaseGroup? Group { get; set; } = group;

    public LeaseHolder? Holder { get; set; }

    public LeaseState State { get; set; }

    /// <summary>How many saves the handler has started.</summary>
    public int SaveCount { get; set; }

    /// <summary>The handler's latest save, which the next save waits for; null before the first.</summary>
    public Task? LastSave { get; set; }

    /// <summary>
    /// When the job entered its current state (waiting for a slot, or running), as a <see cref="DeadlineTimer.Now"/>
    /// value.
    /// </summary>
    public TimeSpan Since { get; set; }

    /// <summary>Whether the server has been sent a Started message for this job.</summary>
    public bool HasStarted { get; set; }

    /// <summary>
    /// The next deadline, on the <see cref="DeadlineTimer"/> clock: the latest start for a waiting job, or the timeout
    /// for a running handler.
    /// </summary>
    public TimeSpan Until { get; set; } = TimeSpan.MaxValue;

    /// <summary>Whether the handler exceeded its run timeout and was asked to stop.</summary>
    public bool IsTimeUp { get; set; }

    /// <summary>
    /// The timestamp at which the handler was called; 0 until then. This can be well after the job took its slot if
    /// blocking handlers exhaust the thread pool.
    /// </summary>
    public long CalledAt
    {
        get => Volatile.Read(ref _calledAt);
        set => Volatile.Write(ref _calledAt, value);
    }

    /// <summary>How long the handler ran, once it has finished.</summary>
    public TimeSpan RunTime { get; set; }

    public JobResult? Result { get; set; }

    /// <summary>
    /// If the session that held this lease has expired, that session's ID, which the ack must include. Otherwise empty.
    /// </summary>
    public string EndedSession { get; set; } = "";

    /// <summary>
    /// How many times the ack was rejected because the server had not yet expired the lease's session.
    /// </summary>
    public int TooEarly { get; set; }

    /// <summary>Cancels the handler's token. It needs no disposal, because it has no timer or wait handle.</summary>
    public CancellationTokenSource Stop { get; } = new();

    /// <summary>
    /// Whether the job can be acked with a single bit in its group's success bitmap. False for jobs started by a
    /// schedule, because their acks must include the run duration.
    /// </summary>
    public bool IsBitmapSuccess =>
        Group is not null && Result is { IsPlainSuccess: true } && Context.Schedule.Length == 0;
}
