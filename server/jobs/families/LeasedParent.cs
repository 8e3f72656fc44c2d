using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>The running job that submits a group of children.</summary>
/// <param name="Lease">Its lease.</param>
/// <param name="NamespaceId">The internal ID of its namespace.</param>
/// <param name="Namespace">The name of its namespace.</param>
/// <param name="Queue">Its current queue.</param>
internal sealed record LeasedParent(LeaseRef Lease, uint NamespaceId, string Namespace, string Queue)
{
    public long Seq => Lease.Seq;

    /// <summary>Returns null if the lease has ended, or belongs to another session.</summary>
    public static LeasedParent? Find(JobEngine engine, LeaseHandle lease)
    {
        if (lease.FindRun(engine) is not { } run)
        {
            return null;
        }

        var queue = engine.Queues.GetView(run.QueueNumber);
        return new LeasedParent(
            new LeaseRef(run.SessionNumber, lease.JobSeq, lease.Token), queue.NamespaceNumber,
            engine.Namespaces.GetName(queue.NamespaceNumber), queue.Name);
    }
}
