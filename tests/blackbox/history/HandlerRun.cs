namespace Sched.Tests.BlackBox;

/// <summary>What a handler returned.</summary>
internal enum HandlerOutcome
{
    Success,
    Retry,
    Fail,
    Snooze,
    RateLimited,

    /// <summary>The handler was asked to stop, and stopped.</summary>
    Stopped,
}

/// <summary>One incarnation of a worker process.</summary>
/// <param name="slots">The most handlers that it runs at a time, in all queues together.</param>
internal sealed class WorkerProcess(string name, int slots)
{
    public string Name => name;

    public int Slots => slots;

    public bool HasExited { get; set; }
}

/// <summary>One call of a handler.</summary>
internal sealed record HandlerRun(
    WorkerProcess Worker, string JobId, string Queue, long Token, int Attempt, DateTimeOffset Start)
{
    public DateTimeOffset End { get; set; } = DateTimeOffset.MaxValue;

    /// <summary>Null if the handler never returned.</summary>
    public HandlerOutcome? Outcome { get; set; }

    /// <summary>When the worker learned that its success was accepted. Not every client reports this.</summary>
    public DateTimeOffset? SuccessAccepted { get; set; }

    /// <summary>The reason for which the cluster rejected the ack.</summary>
    public string? AckRejection { get; set; }

    /// <summary>When the worker sent the last heartbeat that confirmed the lease.</summary>
    public DateTimeOffset LastRenewal { get; set; }

    public override string ToString() =>
        $"{Worker.Name} starts attempt {Attempt} in '{Queue}' with token {Token} -> "
        + (Outcome is null ? "no end" : $"{Outcome} at {End:HH:mm:ss.fff}")
        + (SuccessAccepted is null ? "" : ", accepted") + (AckRejection is null ? "" : $", {AckRejection}");
}
