using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>An outbox operation. It submits a job, or else cancels its unique key or deletes its schedule.</summary>
/// <param name="Job">With a schedule name, the job of the schedule to put.</param>
internal sealed record OutboxStep(JobSpec? Job, string UniqueKey = "", string Schedule = "");

/// <summary>A database transaction of the application.</summary>
internal sealed class Transaction(string client, OutboxStep[] steps, bool commits, DateTimeOffset start)
{
    public OutboxStep[] Steps => steps;

    /// <summary>False if the application rolls the transaction back.</summary>
    public bool Commits => commits;

    public DateTimeOffset Start => start;

    /// <summary>When the database confirmed the commit; the maximum value if it did not.</summary>
    public DateTimeOffset Committed { get; set; } = DateTimeOffset.MaxValue;

    public bool IsCommitted => Committed < DateTimeOffset.MaxValue;

    public override string ToString() =>
        $"{client} writes "
        + string.Join(", ", steps.Select(static step => $"{step.UniqueKey}{step.Schedule}={step.Job?.Id ?? "none"}"))
        + (IsCommitted ? $" -> committed at {Committed:HH:mm:ss.fff}" : commits ? " -> no reply" : " -> rolled back");
}

/// <summary>A step and its place in the commit order.</summary>
internal sealed record OutboxWrite(Transaction Transaction, int Index)
{
    public OutboxStep Step => Transaction.Steps[Index];

    /// <summary>Whether this step was committed, and the other follows in the same or a later transaction.</summary>
    public bool Precedes(OutboxWrite other) => Transaction.IsCommitted
        && (Transaction == other.Transaction ? Index < other.Index : Transaction.Committed < other.Transaction.Start);
}
