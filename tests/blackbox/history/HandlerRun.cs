namespace Sched.Tests.BlackBox;

/// <summary>What a handler returned.</summary>
internal enum HandlerOutcome
{
    Success,
    Retry,
    Fail,
    Snooze,
    RateLimited,

    /// <summary>The handler asked to wait for other jobs or its children, or had to wait for capacity.</summary>
    Suspended,

    /// <summary>The handler was asked to stop, and stopped.</summary>
    Stopped,
}

/// <summary>One incarnation of a worker process.</summary>
/// <param name="slots">The most handlers that it runs at a time, in all queues together.</param>
internal sealed class WorkerProcess(string name, int slots)
{
    public string Name => name;

    public int Slots => slots;

    /// <summary>
    /// Whether its handlers run in another process. If the worker stops waiting for one, it never learns the outcome.
    /// </summary>
    public bool IsRemote { get; init; }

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

    /// <summary>The token of the lease whose state the handler received; 0 for no state, and null if unknown.</summary>
    public long? ReceivedSave { get; set; }

    /// <summary>When the handler sent its save; null unless the save was acknowledged.</summary>
    public DateTimeOffset? AcceptedSaveSent { get; set; }

    /// <summary>The stages of its script that the handler has reached, in order.</summary>
    public List<StageRun> Stages { get; } = [];

    public override string ToString() =>
        $"{Worker.Name} starts attempt {Attempt} in '{Queue}' with token {Token}"
        + (ReceivedSave > 0 ? $" and the state of {ReceivedSave}" : "")
        + string.Concat(Stages.Select(static (stage, index) => $", {Stage.NameOf(index)} {stage}"))
        + (AcceptedSaveSent is null ? " -> " : $", saves at {AcceptedSaveSent:HH:mm:ss.fff} -> ")
        + (Outcome is null ? "no end" : $"{Outcome} at {End:HH:mm:ss.fff}")
        + (SuccessAccepted is null ? "" : ", accepted") + (AckRejection is null ? "" : $", {AckRejection}");
}
