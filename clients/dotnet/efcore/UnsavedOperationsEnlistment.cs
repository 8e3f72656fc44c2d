using System.Transactions;
using Sched.Hosting;

namespace Sched.EntityFrameworkCore;

/// <summary>
/// Aborts an ambient or enlisted transaction that commits while a context's operations are unsaved. It outlives the
/// context, which is often disposed before its <see cref="TransactionScope"/>.
/// </summary>
internal sealed class UnsavedOperationsEnlistment : IEnlistmentNotification
{
    private volatile OutboxOperation? _unsaved;

    private UnsavedOperationsEnlistment(Transaction transaction, OutboxOperation unsaved) =>
        (Transaction, _unsaved) = (transaction, unsaved);

    public Transaction Transaction { get; }

    public static UnsavedOperationsEnlistment Enlist(Transaction transaction, OutboxOperation unsaved)
    {
        // With this option, the vote precedes the commit protocol. An ordinary second participant would force the
        // database into a two-phase commit.
        var enlistment = new UnsavedOperationsEnlistment(transaction, unsaved);
        transaction.EnlistVolatile(enlistment, EnlistmentOptions.EnlistDuringPrepareRequired);
        return enlistment;
    }

    public void AllowCommit() => _unsaved = null;

    public void Prepare(PreparingEnlistment preparingEnlistment)
    {
        if (_unsaved is { } operation)
        {
            preparingEnlistment.ForceRollback(PendingOperations.NewCommitError(operation));
        }
        else
        {
            preparingEnlistment.Prepared();
        }
    }

    public void Commit(Enlistment enlistment) => enlistment.Done();

    public void Rollback(Enlistment enlistment) => enlistment.Done();

    public void InDoubt(Enlistment enlistment) => enlistment.Done();
}
