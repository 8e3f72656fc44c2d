using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Sched.EntityFrameworkCore;

#pragma warning disable EF1001 // Clear has no public hook. Without one, a discarded entity's job would be saved.

/// <summary>Creates a change tracker that treats the pending operations like added entities.</summary>
internal sealed class OutboxChangeTrackerFactory(
    ICurrentDbContext current,
    IStateManager states,
    IChangeDetector detector,
    IModel model,
    IEntityEntryGraphIterator iterator,
    PendingOperations pending) : IChangeTrackerFactory
{
    public ChangeTracker Create() => new Tracker(current.Context, states, detector, model, iterator, pending);

    private sealed class Tracker(
        DbContext context,
        IStateManager states,
        IChangeDetector detector,
        IModel model,
        IEntityEntryGraphIterator iterator,
        PendingOperations pending) : ChangeTracker(context, states, detector, model, iterator)
    {
        public override bool HasChanges() => base.HasChanges() || !pending.IsEmpty;

        public override void AcceptAllChanges()
        {
            base.AcceptAllChanges();
            pending.Accept();
        }

        public override void Clear()
        {
            base.Clear();
            pending.Clear();
        }
    }
}
