using Sched.Engine;

namespace Sched.Leader;

/// <summary>Polling workers, which ack their leases in separate requests.</summary>
internal sealed partial class SessionTracker
{
    public async Task<ResultCode> AckLeaseAsync(SessionId id, AckItem item)
    {
        // Look the session up in the engine, which also tracks expired sessions. An expired session can still ack until
        // the job is leased again.
        var number = FindSessionNumber(id);
        if (number == 0)
        {
            return ResultCode.LeaseLost;
        }

        var session = _sessions.GetValueOrDefault(number);
        var ranMs = FindLease(number, item.Token) is { } lease ? NowMs - lease.Run.LeasedAtMs : 0;
        item = item with { RunMs = (int)Math.Clamp(ranMs, 0, int.MaxValue) };
        var ack = new AckRuns(number, FencingToken.None, 0, default, [item]) { MeanRunUs = 1_000 * item.RunMs };
        var applied = await ProposeAcksAsync(session, ack);
        var outcome = AckOutcome.FromResult(ack, applied.Result);
        session?.RecordAck(ack, outcome, applied.ClockMs);
        OnLeaseEnded(session);
        return outcome.RejectedTokens is [var rejected, ..] ? rejected.Code : ResultCode.Done;
    }

    /// <summary>Releases a lease whose handler was interrupted.</summary>
    public async Task<ResultCode> ReleaseLeaseAsync(SessionId id, RunRef run)
    {
        var number = FindSessionNumber(id);
        if (number == 0)
        {
            return ResultCode.LeaseLost;
        }

        var session = _sessions.GetValueOrDefault(number);
        var applied = await ProposeAsync(session, new ReleaseRuns(number, [run]) { Started = [run.Token] });
        session?.RecordRelease([run], applied.Result);
        OnLeaseEnded(session);
        return applied.Result.Items is [var item] ? item.Code : applied.Result.Code;
    }

    /// <summary>
    /// Renews a polling worker's session. Returns null if the lease is lost, true if its handler should stop, and false
    /// otherwise.
    /// </summary>
    public async Task<bool?> RenewLeaseAsync(SessionId id, FencingToken token, (int Percent, string Note)? progress)
    {
        if (_sessions.GetValueOrDefault(FindSessionNumber(id)) is not { } session)
        {
            return null;
        }

        await KeepAliveAsync(session);
        bool? mustStop = FindLease(session.Number, token) is { } lease
            ? lease.Run.IsCancelling || NowMs - lease.Run.LeasedAtMs >= lease.RunTimeoutMs
            : null;
        if (mustStop is not null && progress is var (percent, note))
        {
            session.ProgressByToken[token.Value] = new RunProgress(percent, note, NowMs);
            ProgressReported?.Invoke(token);
        }

        return mustStop;
    }

    /// <summary>
    /// Handles a polling worker's keep-alive, which also tells a new leader about a worker that is too busy to poll.
    /// Returns false if the session is not open.
    /// </summary>
    public async Task<bool> RenewSessionAsync(SessionId id, string address, int? slots)
    {
        if (_sessions.GetValueOrDefault(FindSessionNumber(id)) is not { IsExpiring: false } session)
        {
            return false;
        }

        if (!session.HasConnected)
        {
            // An earlier leader granted all these leases, and a polling worker starts every job that it receives.
            MarkLeasesStarted(session, [.. ReadLeases(session).Leases.Select(static lease => lease.Token.Value)]);
            (session.Address, session.IsPolling, session.IsAbandoned) = (address, true, false);
        }

        session.DeclaredSlotCount = slots ?? session.DeclaredSlotCount;
        await KeepAliveAsync(session);
        return true;
    }

    /// <summary>Closes a single-use session once it has neither an open poll nor a running job.</summary>
    public void CloseSinglePollIfDone(LiveSession session)
    {
        if (session is { IsSinglePoll: true, IsExpiring: false, Connection: null }
            && GetStartedTokens(session).Length == 0)
        {
            _backgroundTasks.ObserveFailure(CloseSessionAsync(session, DisconnectReason.WorkerShutdown));
        }
    }

    // Returns the session's numeric ID; 0 if there is no such session.
    private uint FindSessionNumber(SessionId id) =>
        _engineHost.Read(engine => engine.Sessions.TryFindNumber(id, out var number) ? number : 0);

    private LeaseView? FindLease(uint session, FencingToken token) =>
        _engineHost.Read(engine => engine.Sessions.FindLease(session, token));

    private void OnLeaseEnded(LiveSession? session)
    {
        if (session is null)
        {
            return;
        }

        session.LastSeenTimestamp = _timeProvider.GetTimestamp();
        CloseSinglePollIfDone(session);
    }
}
