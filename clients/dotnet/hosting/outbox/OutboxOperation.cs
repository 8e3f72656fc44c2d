using Sched.Sdk;
using Sched.Sdk.Relay;

namespace Sched.Hosting;

/// <summary>An operation from a <see cref="JobRecorder"/>, for <see cref="IOutboxWriter.WriteAsync"/>.</summary>
public sealed class OutboxOperation
{
    internal OutboxOperation(string id, PreparedOperation prepared, string? keyHash) =>
        (Id, Prepared, KeyHash) = (id, prepared, keyHash);

    /// <summary>The job's ID, or a unique description of another operation or of a whole batch.</summary>
    internal string Id { get; }

    internal PreparedOperation Prepared { get; }

    /// <summary>Identifies the unique key, schedule, override or pause that is versioned; otherwise null.</summary>
    internal string? KeyHash { get; }

    /// <inheritdoc cref="NewOutboxRow.UnversionedKeyHash"/>
    internal string? UnversionedKeyHash { get; init; }

    /// <inheritdoc cref="OutboxRow.OrderHash"/>
    internal string? OrderHash { get; init; }

    internal bool HasGeneratedId { get; init; }

    internal OutboxEffect Effect { get; init; }

    /// <summary>The job that the operation submits; null if it submits none.</summary>
    internal JobRequest? Job { get; init; }

    /// <summary>The job's unique key; null if it has none.</summary>
    internal string? UniqueKey => Job?.Unique?.Key;

    /// <summary>Where the operation was last written; null until then.</summary>
    internal OutboxReceipt? Receipt { get; set; }

    /// <summary>The attempt that recorded the operation; null outside a handler.</summary>
    internal UnsavedOperations? Tracker { get; set; }

    /// <summary>
    /// Lets the handler that recorded the operation succeed without writing it. Otherwise its attempt fails.
    /// </summary>
    public void AllowUnsaved() => Tracker?.Remove(this);

    /// <summary>Describes the operation for a log.</summary>
    public override string ToString() => Id;

    internal NewOutboxRow ToRow() =>
        new(Id, Prepared.Bytes, KeyHash, Effect, Job?.Queue, OrderHash) { UnversionedKeyHash = UnversionedKeyHash };
}

/// <summary>Identifies the transaction in which an operation was written.</summary>
/// <param name="Database">The database.</param>
/// <param name="Position">The position of the operation's row.</param>
/// <param name="TransactionId">The database's ID of the transaction; 0 if the dialect has none.</param>
/// <param name="HasEnded">Whether the transaction has ended. It is used only if there is no transaction ID.</param>
/// <param name="Version">The operation's version; 0 if it is unordered.</param>
internal sealed record OutboxReceipt(
    OutboxDatabase Database, long Position, long TransactionId, Func<bool> HasEnded, long Version);
