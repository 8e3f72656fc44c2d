using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for acks and released leases. An ack is validated first against the fencing token, then against any earlier
/// ack for that token, and then against the run's state.
/// </summary>
internal sealed class AckRules(ModelState state)
{
    private readonly ReturnTransitions _moves = new(state);
    private readonly QuarantineRules _quarantines = new(state);
    private readonly KeySettingsRules _keySettings = new(state);
    private long _runUs;

    public void Check(AckRuns ack, Result result, EffectsReader effects)
    {
        Expect.Code(result, ResultCode.Done);
        _runUs = Math.Clamp(ack.MeanRunUs, 0, 1_000L * (long)TimeSpan.FromDays(7).TotalMilliseconds);
        CheckBitmap(ack, result.RejectedAcks, effects);
        CheckItems(ack.Items.Select(item => item.Seq), result, i => Ack(ack.Session, ack.Items[i], effects));
    }

    public void Check(ReleaseRuns release, Result result)
    {
        Expect.Code(result, ResultCode.Done);
        CheckItems(release.Runs.Select(run => run.Seq), result, i => Release(release, release.Runs[i]));
    }

    private void CheckItems(IEnumerable<long> seqs, Result result, Func<int, ResultCode> apply)
    {
        var asked = seqs.ToList();
        Expect.Number(result.Items.Length, asked.Count, "The number of answers");
        for (var i = 0; i < asked.Count; i++)
        {
            var code = apply(i);
            var run = code is ResultCode.LeaseLost or ResultCode.LeaseNotOwned ? null : state.Runs[asked[i]];
            Expect.Answer(result.Items[i], code, run, $"item {i}, run {asked[i]}");
        }
    }

    private void CheckBitmap(AckRuns ack, ItemResult[] rejected, EffectsReader effects)
    {
        var isKnown = state.Blocks.TryGetValue(ack.FirstToken, out var block) && block.IsKnown;
        var isMatching = isKnown && block!.Runs.Length == ack.Count;
        var expected = new List<(FencingToken Token, ResultCode Code)>();
        for (var bit = 0; bit < ack.Count; bit++)
        {
            if ((ack.Bitmap.Span[bit / 8] >> (bit % 8) & 1) == 0)
            {
                continue;
            }

            var token = new FencingToken(ack.FirstToken.Value + bit);
            var code = isMatching
                ? Ack(ack.Session, new AckItem(block!.Runs[bit].Seq, token, AckType.Success, default), effects)
                : ResultCode.LeaseLost;
            if (code != ResultCode.Done)
            {
                expected.Add((token, code));
            }
        }

        var answered = rejected.Select(result => (result.Token, result.Code));
        if (!expected.SequenceEqual(answered))
        {
            throw new ModelMismatchException(
                $"The bitmap's rejections are [{string.Join(", ", answered)}], not [{string.Join(", ", expected)}].");
        }
    }

    private ModelRun? FindByToken(long seq, FencingToken token)
    {
        var isKnown = state.Runs.TryGetValue(seq, out var run) && state.Exists(run);
        return isKnown && !token.IsNone && run!.Token == token ? run : null;
    }

    // Whether a session may ack a lease. Only the lease holder may do so while its session is open. After that, another
    // session may ack the lease by giving the number of the holder, or of the last session that reused the holder's ID.
    private bool MaySpeak(uint holder, uint ackingSession, uint named) => state.Sessions.ContainsKey(holder)
        ? named == holder && named == ackingSession
        : named == holder || (state.SessionIds.TryGetValue(holder, out var id)
            && state.SessionIds.Where(each => each.Value == id).Max(static each => each.Key) == named);

    // True if this ack repeats an earlier ack that ended the lease without finishing the run. Such a repeat must get
    // the same result as the original.
    private bool WasSaid(uint ackingSession, AckItem item) =>
        state.Runs.TryGetValue(item.Seq, out var run) && state.Exists(run)
        && run.History.Any(lease => lease.Token == item.Token
            && (lease.Outcome, item.AckType) is (AttemptOutcome.Failed, AckType.Retry)
                or (AttemptOutcome.Snoozed, AckType.Snooze) or (AttemptOutcome.Unsupported, AckType.UnsupportedType)
                or (AttemptOutcome.RateLimited, AckType.KeyRateLimited or AckType.QueueRateLimited)
            && MaySpeak(lease.Session, ackingSession, item.Session == 0 ? ackingSession : item.Session));

    private ResultCode Ack(uint ackingSession, AckItem item, EffectsReader effects)
    {
        if (FindByToken(item.Seq, item.Token) is not { } run)
        {
            return WasSaid(ackingSession, item) ? ResultCode.Done : ResultCode.LeaseLost;
        }

        if (!MaySpeak(run.Holder, ackingSession, item.Session == 0 ? ackingSession : item.Session))
        {
            return ResultCode.LeaseNotOwned;
        }

        if (run.AckType != AckType.None)
        {
            return run.AckType == item.AckType ? ResultCode.Done : ResultCode.AlreadyAcked;
        }

        switch (run.State)
        {
            case RunState.Cancelled or RunState.Succeeded or RunState.Expired:
                return ResultCode.LeaseLost;
            case RunState.Leased:
                run.AckType = item.AckType;
                AckLeased(run, item, effects);
                return ResultCode.Done;
            default:
                AckLate(run, item);
                return ResultCode.Done;
        }
    }

    private void AckLeased(ModelRun run, AckItem item, EffectsReader effects)
    {
        switch (item.AckType)
        {
            case AckType.Success:
                run.Queue.NoteRunTime(_runUs);
                run.Queue.Work.Note(ModelWork.RunTime, state.ClockMs, _runUs);
                _quarantines.NoteSuccess(run);
                state.Finish(run, RunState.Succeeded, detail: item.Detail, runMs: item.RunMs);
                break;
            case AckType.KeyRateLimited or AckType.QueueRateLimited:
                AckRateLimited(run, item, effects);
                break;
            case AckType.Cancel:
            case var _ when run.IsCancelling:
                state.Finish(run, RunState.Cancelled, detail: item.Detail, runMs: item.RunMs);
                break;
            case AckType.UnsupportedType:
                var waitMs = ModelBackoff.UnsupportedMs(state.HashKey, run.Seq, run.UnsupportedReturns++);
                _moves.Snooze(run, AttemptOutcome.Unsupported, waitMs, item.Detail);
                break;
            case AckType.Snooze when !run.IsAtMostOnce:
                _moves.Snooze(run, AttemptOutcome.Snoozed, Math.Max(1_000, item.DelayMs), item.Detail);
                break;
            default:
                Fail(run, item, _quarantines.NoteFailure(run));
                break;
        }
    }

    // The pause applies even if the run finishes.
    private void AckRateLimited(ModelRun run, AckItem item, EffectsReader effects)
    {
        var delayMs = Math.Clamp(item.DelayMs, 1_000, run.Queue.EffectiveMaxHandlerPauseMs);
        var isWholeQueue = item.AckType == AckType.QueueRateLimited;
        var key = isWholeQueue ? "" : Encoding.UTF8.GetString(item.Key.Span);
        var isPaused = isWholeQueue || key.Length > 0;
        if (isPaused)
        {
            _keySettings.PauseForHandler(run.Queue, key, delayMs, effects);
        }

        if (run.IsCancelling)
        {
            state.Finish(run, RunState.Cancelled, detail: item.Detail, runMs: item.RunMs);
        }
        else
        {
            _moves.ReturnRateLimited(run, item, delayMs, isPaused);
        }
    }

    private void Fail(ModelRun run, AckItem item, bool isQuarantined)
    {
        var isFree = isQuarantined && item.DelayMs == 0 && run.FreeReturns < Limits.MaxUncountedReleases;
        if (run.IsAtMostOnce || item.AckType == AckType.Fail)
        {
            state.Finish(run, RunState.Dead, detail: item.Detail, runMs: item.RunMs);
        }
        else if (isFree && run.Policy.MaxAttempts > 1)
        {
            _moves.Forgive(run, item.Detail);
        }
        else
        {
            _moves.BackOffOrDie(run, AttemptOutcome.Failed, item.DelayMs, item.Detail, item.RunMs);
        }
    }

    // Applies an ack that arrives after its lease expired. A success still counts, a permanent failure or a cancel
    // finishes the run, and any other ack only records the error, or fails an at-most-once run.
    private void AckLate(ModelRun run, AckItem item)
    {
        var ends = item.AckType switch
        {
            AckType.Success => RunState.Succeeded,
            AckType.Fail => RunState.Dead,
            AckType.Cancel => RunState.Cancelled,
            _ => run.State == RunState.Unknown ? RunState.Dead : run.State,
        };
        if (ends != run.State)
        {
            if (ends == RunState.Cancelled && !run.IsLive && state.FeatureLevel >= 3)
            {
                run.Detail = item.Detail;
                state.KeepLastLease(run);
            }

            run.AckType = item.AckType;
            state.Finish(run, ends, run.IsLive ? AttemptOutcome.None : run.End, item.Detail, runMs: item.RunMs);
        }
        else if (run.IsLive)
        {
            var attempt = run.History.Single(known => known.Token == item.Token);
            state.Remember(run, attempt with { ErrorMessage = item.Detail });
        }
    }

    private ResultCode Release(ReleaseRuns release, RunRef released)
    {
        if (FindByToken(released.Seq, released.Token) is not { } run)
        {
            return ResultCode.LeaseLost;
        }

        if (!MaySpeak(run.Holder, release.Session, release.Session))
        {
            return ResultCode.LeaseNotOwned;
        }

        if (run.State == RunState.Leased)
        {
            _moves.Release(run, release.Started.Contains(released.Token), release.IsPrefetched);
        }

        return ResultCode.Done;
    }
}
