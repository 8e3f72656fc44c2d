using System.Transactions;

namespace Sched.Sdk.Internal;

/// <summary>Rejects calls that create jobs inside a <see cref="TransactionScope"/>, which cannot undo them.</summary>
internal static class AmbientTransaction
{
    /// <summary>
    /// Throws if there is an ambient transaction. Call it before the first <c>await</c>, because by default a scope is
    /// visible only on the thread that created it.
    /// </summary>
    public static void ThrowIfAny()
    {
        if (Exists())
        {
            throw new InvalidOperationException(
                "Cannot create jobs or schedules inside a TransactionScope: they would run even if the scope rolled "
                + "back. To commit "
                + "a job with the scope, pass the scope's database connection to IJobClient.In (see "
                + "docs/develop/outbox.md). To submit it regardless, make the call inside a scope with "
                + "TransactionScopeOption.Suppress.");
        }
    }

    private static bool Exists()
    {
        try
        {
            return Transaction.Current is not null;
        }
        catch (InvalidOperationException)
        {
            // Transaction.Current throws after scope.Complete(). The transaction still counts as active, because it
            // commits only when the scope is disposed, and may still roll back.
            return true;
        }
    }
}
