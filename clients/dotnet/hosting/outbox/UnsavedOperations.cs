using System.Collections.Concurrent;

namespace Sched.Hosting;

/// <summary>The operations that one attempt has recorded, but not written to a transaction.</summary>
internal sealed class UnsavedOperations
{
    private static readonly AsyncLocal<UnsavedOperations?> OfAttempt = new();

    private readonly ConcurrentDictionary<OutboxOperation, bool> _operations = [];

    /// <summary>Tracks the operations that are recorded until the calling async method returns.</summary>
    public static UnsavedOperations BeginTracking()
    {
        var unsaved = new UnsavedOperations();
        OfAttempt.Value = unsaved;
        return unsaved;
    }

    /// <summary>Adds an operation to the current attempt. Returns null outside a handler.</summary>
    public static UnsavedOperations? Track(OutboxOperation operation)
    {
        OfAttempt.Value?._operations.TryAdd(operation, true);
        return OfAttempt.Value;
    }

    public void Remove(OutboxOperation operation) => _operations.TryRemove(operation, out _);

    public void ThrowIfAny()
    {
        if (_operations.Keys.FirstOrDefault() is { } operation)
        {
            throw new InvalidOperationException(
                $"The handler returned or saved its state with unsaved job operations, such as '{operation}'. Call "
                + "SaveChanges after jobs.In(context), or ChangeTracker.Clear to discard them.");
        }
    }
}
