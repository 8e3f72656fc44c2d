using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Sched.EntityFrameworkCore;

/// <summary>
/// Saves the pending operations if no entity has changed, in which case EF Core does not call
/// <see cref="OutboxRelationalDatabase"/>.
/// </summary>
internal sealed class EmptySaveInterceptor : SaveChangesInterceptor
{
    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result) =>
        UnsavedOf(eventData) is { } pending
            ? eventData.Context!.Database.CreateExecutionStrategy().Execute(() => pending.Save(() => result))
            : result;

    public override async ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        UnsavedOf(eventData) is { } pending
            ? await eventData.Context!.Database.CreateExecutionStrategy()
                .ExecuteAsync(end => pending.SaveAsync(() => Task.FromResult(result), end), cancellationToken)
            : result;

    // If changed entities remain, another interceptor has suppressed the save, and the operations must stay with them.
    private static PendingOperations? UnsavedOf(SaveChangesCompletedEventData save) =>
        save.EntitiesSavedCount == 0
        && save.Context?.GetService<PendingOperations>() is { IsEmpty: false, WasWritten: false } pending
        && save.Context.ChangeTracker.Entries().All(static entry => entry.State == EntityState.Unchanged)
            ? pending
            : null;
}
