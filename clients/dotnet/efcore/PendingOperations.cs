using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using Sched.Hosting;

namespace Sched.EntityFrameworkCore;

/// <summary>The operations that were recorded for one context, until they are saved and accepted.</summary>
internal sealed partial class PendingOperations(ICurrentDbContext current, ILoggerFactory logs)
    : IResettableService, IDisposable
{
    private const string Savepoint = "sched_save";

    private readonly List<OutboxOperation> _operations = [];
    private readonly List<UnsavedOperationsEnlistment> _enlistments = [];
    private readonly ILogger _log = logs.CreateLogger("Sched");

    // Null until the first recorder of the context's current lease is created.
    private IJobClient? _jobs;

    // Counts the uses of a pooled context, so that a recorder from an earlier use can be rejected.
    private int _lease;

    // How many of the first operations were written, but not accepted yet.
    private int _written;

    // Whether the last save accepts its changes when it succeeds.
    private bool _accepts;

    // The last transaction that a save has begun for itself.
    private Guid? _ownTransactionId;

    public bool IsEmpty => _operations.Count == 0;

    /// <summary>Whether the current <c>SaveChanges</c> has written the operations.</summary>
    public bool WasWritten { get; private set; }

    private DatabaseFacade Database => current.Context.Database;

    public JobRecorder NewRecorder(IJobClient jobs)
    {
        if (_jobs is null)
        {
            current.Context.SavingChanges += OnSaving;
            current.Context.SavedChanges += OnSaved;
            current.Context.SaveChangesFailed += OnSaveFailed;
        }

        _jobs = jobs;
        var lease = _lease;
        return jobs.RecordTo(operation =>
        {
            ObjectDisposedException.ThrowIf(lease != _lease, current.Context);
            EnlistInAmbientTransaction(operation);
            _operations.Add(operation);
        });
    }

    public static InvalidOperationException NewCommitError(OutboxOperation unsaved) => new(
        $"The transaction cannot commit, because job operations are unsaved, such as '{unsaved}'. Call SaveChanges "
        + "after jobs.In(context), or ChangeTracker.Clear to discard them.");

    /// <summary>Throws if the commit of a transaction would leave operations behind.</summary>
    public void ThrowIfUnsaved(Guid transactionId)
    {
        if (_operations.Count > _written && transactionId != _ownTransactionId)
        {
            throw NewCommitError(_operations[_written]);
        }
    }

    /// <summary>
    /// Saves the entities and then the operations, atomically. That order makes all transactions take their locks in
    /// the same order. In the caller's transaction, a savepoint lets the caller repeat a save that failed.
    /// </summary>
    public int Save(Func<int> saveEntities)
    {
        using var scope = NewScopeForEnlistedTransaction();
        using var own = NeedsTransaction() ? Database.BeginTransaction() : null;
        _ownTransactionId = own?.TransactionId;
        var outer = own is null ? TransactionForSavepoint() : null;
        outer?.CreateSavepoint(Savepoint);
        try
        {
            var count = saveEntities();
            Writer().Write(_operations);
            outer?.ReleaseSavepoint(Savepoint);
            own?.Commit();
            return Complete(scope, count);
        }
        catch when (outer is not null)
        {
            Undo(outer);
            throw;
        }
    }

    /// <summary>The asynchronous form of <see cref="Save"/>.</summary>
    public async Task<int> SaveAsync(Func<Task<int>> saveEntities, CancellationToken cancellationToken)
    {
        using var scope = NewScopeForEnlistedTransaction();
        await using var own = NeedsTransaction() ? await Database.BeginTransactionAsync(cancellationToken) : null;
        _ownTransactionId = own?.TransactionId;
        var outer = own is null ? TransactionForSavepoint() : null;
        await (outer?.CreateSavepointAsync(Savepoint, cancellationToken) ?? Task.CompletedTask);
        try
        {
            var count = await saveEntities();
            await Writer().WriteAsync(_operations, cancellationToken);
            await (outer?.ReleaseSavepointAsync(Savepoint, cancellationToken) ?? Task.CompletedTask);
            await (own?.CommitAsync(cancellationToken) ?? Task.CompletedTask);
            return Complete(scope, count);
        }
        catch when (outer is not null)
        {
            Undo(outer);
            throw;
        }
    }

    /// <summary>Forgets the operations that were written.</summary>
    public void Accept()
    {
        _operations.RemoveRange(0, _written);
        _written = 0;
    }

    /// <summary>Discards the operations on purpose.</summary>
    public void Clear()
    {
        AllowUnsaved();
        _operations.Clear();
        _written = 0;
    }

    /// <summary>Ends a use of the context. It must not throw, because that could hide the caller's exception.</summary>
    public void ResetState()
    {
        if (_operations.Count > _written)
        {
            Log.NotSaved(_log, current.Context.GetType().Name, _operations.Count - _written, _operations[_written]);
        }

        current.Context.SavingChanges -= OnSaving;
        current.Context.SavedChanges -= OnSaved;
        current.Context.SaveChangesFailed -= OnSaveFailed;
        _operations.Clear();
        _enlistments.Clear();
        (_jobs, _lease, _written, _accepts, WasWritten) = (null, _lease + 1, 0, false, false);
    }

    public Task ResetStateAsync(CancellationToken cancellationToken = default)
    {
        ResetState();
        return Task.CompletedTask;
    }

    public void Dispose() => ResetState();

    private static void Undo(IDbContextTransaction transaction)
    {
        try
        {
            transaction.RollbackToSavepoint(Savepoint);
        }
        catch (Exception error) when (error is DbException or InvalidOperationException)
        {
            // The whole transaction has already failed. The caller needs the original error, which may be transient.
        }
    }

    private void OnSaving(object? sender, SavingChangesEventArgs save)
    {
        // A SavedChanges interceptor can start another save before OnSaved has accepted the first.
        if (_accepts)
        {
            Accept();
        }

        (_accepts, WasWritten) = (save.AcceptAllChangesOnSuccess, false);
    }

    private void OnSaved(object? sender, SavedChangesEventArgs save)
    {
        if (save.AcceptAllChangesOnSuccess)
        {
            Accept();
        }
    }

    // The caller gets the exception, and may repeat its work with a new context.
    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs save) => AllowUnsaved();

    private void AllowUnsaved()
    {
        _operations.ForEach(static operation => operation.AllowUnsaved());
        AllowAmbientCommits();
    }

    private void EnlistInAmbientTransaction(OutboxOperation operation)
    {
        if ((Transaction.Current ?? Database.GetEnlistedTransaction()) is { } transaction
            && !_enlistments.Exists(each => each.Transaction == transaction))
        {
            _enlistments.Add(UnsavedOperationsEnlistment.Enlist(transaction, operation));
        }
    }

    private void AllowAmbientCommits()
    {
        _enlistments.ForEach(static enlistment => enlistment.AllowCommit());
        _enlistments.Clear();
    }

    // The outbox joins the ambient transaction, which Database.EnlistTransaction does not set.
    private TransactionScope? NewScopeForEnlistedTransaction() =>
        Transaction.Current is null && Database.GetEnlistedTransaction() is { } enlisted
            ? new TransactionScope(enlisted, TransactionScopeAsyncFlowOption.Enabled)
            : null;

    private bool NeedsTransaction() => Database.CurrentTransaction is null && Transaction.Current is null;

    private IDbContextTransaction? TransactionForSavepoint() =>
        Database is { AutoSavepointsEnabled: true, CurrentTransaction: { SupportsSavepoints: true } transaction }
            ? transaction
            : null;

    private IOutboxWriter Writer() => Database.CurrentTransaction is { } transaction
        ? _jobs!.In(transaction.GetDbTransaction())
        : _jobs!.In(Database.GetDbConnection());

    private int Complete(TransactionScope? scope, int count)
    {
        AllowAmbientCommits();
        scope?.Complete();
        (_written, WasWritten) = (_operations.Count, true);
        return count;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "A {Context} was disposed with {Count} unsaved job operations, such as '{Operation}'. They are discarded. "
            + "Call SaveChanges after jobs.In(context), or ChangeTracker.Clear to discard them on purpose.")]
        public static partial void NotSaved(ILogger logger, string context, int count, OutboxOperation operation);
    }
}
