using Sched.Engine;

namespace Sched.Leader;

/// <summary>Workers that resume their session over a new connection.</summary>
internal sealed partial class SessionTracker
{
    private readonly Dictionary<uint, ResendQueue> _resendsByNamespace = [];

    /// <summary>
    /// Resumes the session of a poll that holds all its leases, without confirming the leadership: nothing is resent,
    /// and a deposed leader cannot commit a new grant. Returns null for any other request.
    /// </summary>
    public SessionConnection? TryResumeWithoutResend(string caller, WorkerHello hello, IWorkerSink sink)
    {
        if (!hello.IsPolling || !HasRecentQuorumContact() || FindSessionToResume(hello) is not { } session)
        {
            return null;
        }

        var (current, held) = (ReadLeases(session), hello.HeldTokens.ToHashSet());
        return current.Leases.TrueForAll(lease => held.Contains(lease.Token.Value))
            ? ResumeSession(session, current, caller, hello, sink)
            : null;
    }

    private LiveSession? FindSessionToResume(WorkerHello hello) =>
        SessionIds.TryParse(hello.ResumeSessionId, out var id)
        && _sessions.GetValueOrDefault(FindSessionNumber(id)) is { IsExpiring: false } known
            ? known
            : null;

    // The leases and the applied log index were read atomically. Leases granted later have a greater index and are sent
    // through the normal path, so none is missed or sent twice.
    private SessionConnection ResumeSession(
        LiveSession session, (long Index, List<LeaseView> Leases) current, string caller, WorkerHello hello,
        IWorkerSink sink)
    {
        hello.AuthorizeResume?.Invoke();
        Invariant.Holds(!session.IsExpiring);
        var replaced = session.Connection?.SendQueue;
        DetachConnection(session);
        replaced?.CloseWithReason(DisconnectReason.ConnectionReplaced);

        var (index, all) = current;
        var leases = all.FindAll(lease => !session.IsReturning(lease.Token));
        var held = leases.Select(static lease => lease.Token.Value).ToHashSet();

        // A polling worker starts every job that it receives. The leader marks the jobs in its own responses, but does
        // not know what an earlier leader or a stream has delivered.
        var mayAllHaveStarted = hello.IsPolling && !session.AreUnsentLeasesKnown;
        session.StartedLeaseTokens.UnionWith(
            mayAllHaveStarted ? all.Select(static each => each.Token.Value) : hello.StartedTokens.Where(held.Contains));
        session.LastSeenTimestamp = _timeProvider.GetTimestamp();
        (session.Address, session.DeclaredSlotCount) = (hello.Address ?? caller, hello.DeclaredSlotCount);
        (session.JobTypes, session.IsPolling) = (hello.JobTypes, hello.IsPolling);
        session.IsSinglePoll = hello.IsSinglePoll;
        session.Capabilities = hello.Capabilities;
        session.Connection = new SessionConnection(this, session, CreateSendQueue(session, sink), index)
        {
            IsResumed = true,
            FirstOwnToken = all.Select(static lease => lease.Token.Value + 1).DefaultIfEmpty().Max(),
            LostLeaseTokens = [.. hello.HeldTokens.Where(token => !held.Contains(token))],
        };
        RedeliverMissedLeases(session, session.Connection.SendQueue, leases, hello);

        // The worker may have missed a cancellation or a recall while it was disconnected.
        RepeatCancellations(session.Connection, leases);
        RecallPausedLeases(session, leases);
        if (session.IsDrained)
        {
            session.Connection.SendQueue.SendDrain();
        }

        return session.Connection;
    }

    private WorkerSendQueue CreateSendQueue(LiveSession session, IWorkerSink sink) => new(
        sink, _payloadSource, acks => ReleaseUndeliveredLeasesAsync(session, acks),
        bytes => _dispatcher.Backlog.Adjust(session, bytes), _logger);

    // Releases leases that cannot be delivered, so that they do not occupy worker slots. Acking them as an unsupported
    // type does not use up an attempt. The jobs become ready again within a minute, and another leader or worker may
    // be able to read them. A lease that may have started is left to its worker.
    private async Task ReleaseUndeliveredLeasesAsync(LiveSession session, AckItem[] acks)
    {
        var items = Array.FindAll(acks, ack => !session.StartedLeaseTokens.Contains(ack.Token.Value));
        long[] tokens = [.. items.Select(static item => item.Token.Value)];
        if (items.Length > 0)
        {
            await ReturnLeasesAsync(session, tokens, new AckRuns(session.Number, FencingToken.None, 0, default, items));
        }
    }

    private (long Index, List<LeaseView> Leases) ReadLeases(LiveSession session) => _engineHost.Read(engine =>
    {
        var leases = new List<LeaseView>();
        engine.Sessions.ListLeases(session.Number, leases);
        return (_engineHost.AppliedIndex, leases);
    });

    private static void RepeatCancellations(SessionConnection connection, List<LeaseView> leases)
    {
        LeaseNotice[] notices = [.. leases.Where(static lease => lease.Run.IsCancelling).Select(lease =>
            new LeaseNotice(connection.SessionNumber, lease.Run.Seq, lease.Token, LeaseNoticeKind.Cancelling))];
        if (notices.Length > 0)
        {
            connection.SendQueue.Enqueue(notices);
        }
    }

    // Resends the session's leases that the reconnecting worker did not report as held, which means that it never
    // received them.
    private void RedeliverMissedLeases(
        LiveSession session, WorkerSendQueue sendQueue, List<LeaseView> leases, WorkerHello hello)
    {
        var (held, bytes) = (hello.HeldTokens.ToHashSet(), 0L);
        var missed = leases.Where(lease => !held.Contains(lease.Token.Value)).Take(hello.MaxResentJobs)
            .TakeWhile(lease => (bytes += 1L << lease.Run.PayloadSizeLog2) <= hello.MaxResentBytes);
        foreach (var queue in missed.GroupBy(static lease => lease.QueueNumber))
        {
            foreach (var part in queue.Chunk(Limits.MaxRunsPerGrant))
            {
                var resend = sendQueue.PrepareResend(part);
                GetResendQueue(session).Add(session, async () =>
                {
                    await resend();
                    if (_dispatcher.Backlog.IsNamespaceFull(session))
                    {
                        await sendQueue.WhenLeasesWrittenAsync();
                    }
                });
            }
        }
    }

    private ResendQueue GetResendQueue(LiveSession session)
    {
        if (!_resendsByNamespace.TryGetValue(session.NamespaceId, out var resends))
        {
            _resendsByNamespace[session.NamespaceId] = resends = new ResendQueue(_backgroundTasks);
        }

        return resends;
    }
}
