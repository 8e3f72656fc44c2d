using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace Sched.EntityFrameworkCore;

/// <summary>
/// Saves the pending operations together with the entities. Unlike an interceptor, it runs inside the execution
/// strategy and before the changes are accepted, so a retry repeats both, and a failure keeps both.
/// </summary>
internal sealed class OutboxRelationalDatabase(
    DatabaseDependencies dependencies, RelationalDatabaseDependencies relational, PendingOperations pending)
    : RelationalDatabase(dependencies, relational)
{
    public override int SaveChanges(IList<IUpdateEntry> entries) =>
        pending.IsEmpty ? base.SaveChanges(entries) : pending.Save(() => base.SaveChanges(entries));

    public override Task<int> SaveChangesAsync(
        IList<IUpdateEntry> entries, CancellationToken cancellationToken = default) => pending.IsEmpty
        ? base.SaveChangesAsync(entries, cancellationToken)
        : pending.SaveAsync(() => base.SaveChangesAsync(entries, cancellationToken), cancellationToken);
}
