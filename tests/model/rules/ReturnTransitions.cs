using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>State transitions for a run whose lease ended without a success.</summary>
internal sealed class ReturnTransitions(ModelState state)
{
    /// <summary>The worker released the run: the attempt does not count, and the token is revoked.</summary>
    public void Release(ModelRun run, bool hasStarted, bool isPrefetched)
    {
        var hasOnlyWaited = !hasStarted && (isPrefetched || state.ClockMs >= run.LeasedMs + 1_000);
        var isUncounted = hasOnlyWaited || run.HasSavedInLease;
        run.HasLostLease |= hasStarted;
        if (run.IsCancelling)
        {
            state.Finish(run, RunState.Cancelled, AttemptOutcome.Released);
        }
        else if (hasStarted && (run.IsAtMostOnce || run.Policy.MaxAttempts == 1))
        {
            state.Finish(run, RunState.Unknown, AttemptOutcome.Released);
        }
        else if (run.FreeReturns < Limits.MaxUncountedReleases || isUncounted)
        {
            var freeReturns = run.FreeReturns + (isUncounted ? 0 : 1);
            state.EndAttempt(run, AttemptOutcome.Released, default);
            run.MayHaveStarted |= hasStarted;
            run.Token = FencingToken.None;
            run.AckType = AckType.None;
            ReturnFree(run, freeReturns);
        }
        else
        {
            BackOffOrDie(run, AttemptOutcome.Released, 0, default);
        }
    }

    /// <summary>
    /// Handles a lease that timed out or expired with its session. This uses up an attempt unless no start was
    /// reported. The fencing token remains valid, so that a late ack is still accepted.
    /// </summary>
    public void Expire(ModelRun run, AttemptOutcome end)
    {
        if (run.IsCancelling)
        {
            state.Finish(run, RunState.Cancelled, end);
        }
        else if (run.IsAtMostOnce
            || (run.Policy.MaxAttempts == 1 && (end == AttemptOutcome.WorkerLost || state.FeatureLevel >= 2)))
        {
            state.Finish(run, RunState.Unknown, end);
        }
        else if (end == AttemptOutcome.WorkerLostBeforeStart && run.FreeReturns < Limits.MaxUncountedReleases)
        {
            state.EndAttempt(run, end, default);
            run.MayHaveStarted = true;
            ReturnFree(run, run.FreeReturns + 1);
        }
        else
        {
            BackOffOrDie(run, end, 0, default);
        }
    }

    /// <summary>
    /// Handles a failure reported by a quarantined worker: the run becomes ready again without using up an attempt.
    /// </summary>
    public void Forgive(ModelRun run, ReadOnlyMemory<byte> error)
    {
        state.EndAttempt(run, AttemptOutcome.Failed, error);
        run.MayHaveStarted = true;
        ReturnFree(run, run.FreeReturns + 1);
    }

    public void BackOffOrDie(ModelRun run, AttemptOutcome end, long delayMs, ReadOnlyMemory<byte> error, int runMs = 0)
    {
        var waitMs = delayMs > 0 ? delayMs : ModelBackoff.Ms(state.HashKey, run.Seq, run.Attempts, run.Policy);
        if (run.HasAttemptsLeft && !IsTooOld(run, waitMs) && !IsOvertaken(run, waitMs))
        {
            state.EndAttempt(run, end, error, usesAttempt: true);
            run.MayHaveStarted = true;
            Wait(run, waitMs);
        }
        else
        {
            var isExplained = state.FeatureLevel >= 3 && run.HasAttemptsLeft && !IsTooOld(run, waitMs);
            state.Finish(run, RunState.Dead, end, isExplained ? ExplainDroppedRetry(error) : error, runMs: runMs);
        }
    }

    /// <summary>
    /// Makes the run ready again after a delay, without using up an attempt. Its fencing token is revoked.
    /// </summary>
    public void Snooze(ModelRun run, AttemptOutcome end, long waitMs, ReadOnlyMemory<byte> error)
    {
        if (IsTooOld(run, waitMs))
        {
            state.Finish(run, RunState.Dead, end, error);
            return;
        }

        state.EndAttempt(run, end, error);
        run.MayHaveStarted |= end == AttemptOutcome.Snoozed;
        run.Token = FencingToken.None;
        run.AckType = AckType.None;
        run.Attempts--;
        Wait(run, waitMs);
        state.ExpireIfTooLate(run);
    }

    /// <summary>
    /// Returns a rate-limited run. If its key or queue was paused, it is ready immediately; otherwise it waits for the
    /// delay. The first 100 returns use no attempt, unless the run has only one. The others are failures.
    /// </summary>
    public void ReturnRateLimited(ModelRun run, AckItem item, long delayMs, bool isPaused)
    {
        var isFree = ++run.RateLimitedReturns <= 100 && !run.IsAtMostOnce && run.Policy.MaxAttempts > 1;
        if (!isFree)
        {
            var waitMs = Math.Max(delayMs, ModelBackoff.Ms(state.HashKey, run.Seq, run.Attempts, run.Policy));
            BackOffOrDie(run, AttemptOutcome.RateLimited, waitMs, item.Detail, item.RunMs);
            return;
        }

        if (IsTooOld(run, delayMs))
        {
            state.Finish(run, RunState.Dead, AttemptOutcome.RateLimited, item.Detail, runMs: item.RunMs);
            return;
        }

        state.EndAttempt(run, AttemptOutcome.RateLimited, item.Detail);
        run.MayHaveStarted = true;
        run.Token = FencingToken.None;
        run.AckType = AckType.None;
        run.Attempts--;
        if (isPaused)
        {
            Return(run);
        }
        else
        {
            Wait(run, delayMs);
        }
    }

    /// <summary>Revokes the lease without using up an attempt. The run waits for the timeout at most.</summary>
    public void Suspend(ModelRun run, long timeoutMs)
    {
        state.EndAttempt(run, AttemptOutcome.Suspended, default);
        run.MayHaveStarted = true;
        run.Token = FencingToken.None;
        run.AckType = AckType.None;
        run.Attempts--;
        Wait(run, timeoutMs);
    }

    /// <summary>Suspends the run because the cluster is full, each time for twice as long.</summary>
    public void RetryLater(ModelRun run)
    {
        var delayMs = run.LastRetry is { } last ? Math.Min(2 * last.DelayMs, 300_000) : 10_000;
        run.LastRetry = (run.Token, delayMs);
        Suspend(run, delayMs);
        (run.FirstDueMs, run.LatenessMs) = (state.ClockMs + delayMs, 0);
    }

    /// <summary>Suspends the run without a timeout, until <see cref="Resume"/>.</summary>
    public void Park(ModelRun run) => Suspend(run, ModelRun.HeldMs - state.ClockMs);

    /// <summary>Ends a wait for children or capacity, which does not count toward the run's maximum age.</summary>
    public void Resume(ModelRun run, long dueMs = 0)
    {
        (run.FirstDueMs, run.LatenessMs) = (state.ClockMs, 0);
        Wake(run, dueMs - state.ClockMs);
        run.FirstDueMs = Math.Max(dueMs, state.ClockMs);
    }

    /// <summary>Ends a suspension before its timeout.</summary>
    public void Wake(ModelRun run, long waitMs)
    {
        if (waitMs > 0)
        {
            Wait(run, waitMs);
        }
        else
        {
            Return(run);
        }
    }

    private void ReturnFree(ModelRun run, int freeReturns)
    {
        run.Attempts--;
        run.FreeReturns = freeReturns;
        Return(run);
    }

    private void Return(ModelRun run)
    {
        run.DelayEra = -1;
        run.FirstDueMs = Math.Min(run.FirstDueMs, state.ClockMs);
        state.MakeReady(run, state.ClockMs, isReturned: true);
        EndIfReplaced(run);
        state.ExpireIfTooLate(run);
    }

    // Schedules the run to become ready after a delay. Its first due time is clamped to the current time, because a
    // clock rewind may have left it in the future.
    private void Wait(ModelRun run, long waitMs)
    {
        run.DelayEra = state.Era;
        run.FirstDueMs = Math.Min(run.FirstDueMs, state.ClockMs);
        state.Schedule(run, state.ClockMs + waitMs);
        EndIfReplaced(run);
    }

    private void EndIfReplaced(ModelRun run)
    {
        if (!run.IsHalfDone && state.Keys.NewerThan(run) is { } newer)
        {
            state.Finish(run, RunState.Cancelled, replacedBy: newer);
        }
    }

    /// <summary>True if the schedule's next run would be due before this run's next attempt.</summary>
    private bool IsOvertaken(ModelRun run, long waitMs) =>
        (run.Policy.MaxAttempts, run.Policy.BackoffMs, run.Policy.MaxAgeMs) == (Limits.DefaultMaxAttempts, 0, 0)
        && run.Policy.Delays.IsEmpty
        && !run.HasLeftSchedule
        && run.Owner is { IsGone: false } schedule
        && state.ClockMs + waitMs >= schedule.NextRunMs(state.ClockMs)
        && (state.FeatureLevel < 3 || (!run.HasStateOrGroups && schedule.MakesNextRunWait));

    // The errors of generated commands are short, so none is cut.
    private static byte[] ExplainDroppedRetry(ReadOnlyMemory<byte> error) =>
    [
        .. error.Span, .. error.IsEmpty ? [] : "\n"u8,
        .. "Not retried, because the retry would have kept the schedule's next run from starting. "u8,
        .. "To always retry, set the job's attempts or backoff."u8,
    ];

    private bool IsTooOld(ModelRun run, long waitMs) =>
        run.Policy.MaxAgeMs > 0 && state.ClockMs + waitMs > run.FirstDueMs + run.Policy.MaxAgeMs
        && ((run.Suspension ?? run.Dependencies) is not { } wait
            || state.SteadyMs + waitMs > wait.EndedMs + run.Policy.MaxAgeMs);
}
