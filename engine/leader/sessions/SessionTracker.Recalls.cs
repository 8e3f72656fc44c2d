using Sched.Engine;

namespace Sched.Leader;

/// <summary>Recalls the unstarted jobs of paused queues and keys.</summary>
internal sealed partial class SessionTracker
{
    private void RecallAfterPauses(Effects effects)
    {
        foreach (var queue in effects.PausedQueues)
        {
            RecallQueue(queue);
        }

        if (effects.PausedKeys.Count > 0)
        {
            RecallPausedKeys([.. effects.PausedKeys.Select(static key => key.Queue).Except(effects.PausedQueues)]);
        }
    }

    private void RecallQueue(uint queue)
    {
        string[] names = [_engineHost.Read(engine => engine.Queues.GetView(queue).Name)];
        foreach (var session in _sessions.Values.Where(session => session.QueueIds.Contains(queue)))
        {
            session.Connection?.SendQueue.SendRecall(names);
        }
    }

    private void RecallPausedKeys(HashSet<uint> queues)
    {
        foreach (var session in _sessions.Values.Where(session =>
            session is { IsPolling: false, Connection: not null } && session.QueueIds.Any(queues.Contains)))
        {
            RecallPausedLeases(session, ReadLeases(session).Leases);
        }
    }

    // A recall returns the prefetched jobs of all keys of a queue, so it is sent only if one of them is paused.
    private void RecallPausedLeases(LiveSession session, List<LeaseView> leases)
    {
        var names = _engineHost.Read(engine => leases
            .Where(lease => !session.StartedLeaseTokens.Contains(lease.Token.Value)
                && !session.ReleasingLeaseTokens.Contains(lease.Token.Value)
                && engine.Keys.IsRunPaused(lease.Run.Seq, lease.QueueNumber))
            .Select(static lease => lease.QueueNumber).Distinct()
            .Select(queue => engine.Queues.GetView(queue).Name).ToArray());
        if (names.Length > 0)
        {
            session.Connection?.SendQueue.SendRecall(names);
        }
    }
}
