using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for granting leases. If several runs are eligible to go next, the engine may choose any of them.
/// </summary>
internal sealed class GrantRules(ModelState state)
{
    private readonly QuarantineRules _quarantines = new(state);

    private bool EnforcesStartDeadlines => state.FeatureLevel >= FeatureLevels.Version1;

    public void Check(GrantLeases grant, Result result, EffectsReader effects)
    {
        if (!state.Sessions.TryGetValue(grant.Session, out var session))
        {
            Expect.Code(result, ResultCode.SessionExpired);
            Expect.Number(result.ReturnValue, 0, "The number of grants");
            return;
        }

        if (session.IsExpiring)
        {
            Expect.Number(result.ReturnValue, 0, "The number of grants to a session that ends");
            return;
        }

        Expect.Code(result, ResultCode.Done);
        if (state.MaintenanceNote is not null)
        {
            Expect.Number(result.ReturnValue, 0, "The number of grants during a maintenance pause");
            return;
        }

        session.Capabilities = grant.Capabilities;
        var credit = new Credit(grant, session, EnforcesStartDeadlines);
        Array.ForEach(result.Items, item => Expire(item, session));
        for (var granted = 0L; granted < result.ReturnValue;)
        {
            granted += Check(effects.NextBlock(), session, credit);
        }

        CheckNothingWasLeftOut(session, credit);
    }

    public void Check(SetMaintenancePause set, Result result)
    {
        var isValid = set.Note.Length <= 200;
        Expect.Code(result, isValid ? ResultCode.Done : ResultCode.OutOfBounds);
        if (isValid)
        {
            state.MaintenanceNote = !set.IsPaused ? null : set.Note.Length > 0 ? set.Note : state.MaintenanceNote ?? "";
        }
    }

    // A grant may expire the overdue runs of its session's queues.
    private void Expire(ItemResult item, ModelSession session)
    {
        var run = state.Runs[item.RunSeq];
        if (!EnforcesStartDeadlines || !session.Queues.Contains(run.Queue) || !run.IsTooLateToStart(state.ClockMs))
        {
            throw new ModelMismatchException($"{run} was expired by a grant at {state.ClockMs}.");
        }

        state.Finish(run, RunState.Expired);
    }

    private int Check(LeaseBlock block, ModelSession session, Credit credit)
    {
        Expect.Number(block.Session, session.Number, "The block's session");
        if (block.Runs.Length == 0 || block.FirstToken <= state.LastToken || block.FirstToken.Value >> 52 != 0)
        {
            throw new ModelMismatchException(
                $"A block of {block.Runs.Length} with token {block.FirstToken} after {state.LastToken}.");
        }

        CheckTimes(block);
        var runs = new ModelRun[block.Runs.Length];
        for (var i = 0; i < runs.Length; i++)
        {
            runs[i] = Take(block, block.Runs[i], session, credit);
            state.LastToken = new FencingToken(block.FirstToken.Value + i);
            state.Lease(runs[i], session, state.LastToken);
            CheckFields(block.Runs[i], runs[i]);
        }

        var known = new ModelBlock(block.FirstToken, runs, session, block.DeadlineMs);
        state.Blocks[block.FirstToken] = known;
        state.BlocksInOrder.Add(known);
        foreach (var run in runs)
        {
            run.Block = known;
        }

        state.Watch(known);
        return runs.Length;
    }

    private ModelRun Take(LeaseBlock block, LeasedRun leased, ModelSession session, Credit credit)
    {
        if (!state.Runs.TryGetValue(leased.Seq, out var run))
        {
            throw new ModelMismatchException($"Run {leased.Seq} was granted, but nobody submitted it.");
        }

        if (run.MayBeReady)
        {
            state.AdoptAsReady(run);
        }

        run.Queue.Number ??= block.Queue;
        if (run.State != RunState.Ready || run.Queue.Number != block.Queue || !session.Queues.Contains(run.Queue))
        {
            throw new ModelMismatchException(
                $"{run} of {run.Queue} was granted from queue {block.Queue} to session {session.Number}.");
        }

        if (EnforcesStartDeadlines && run.IsTooLateToStart(state.ClockMs))
        {
            throw new ModelMismatchException($"{run} was granted at {state.ClockMs}, after its start deadline.");
        }

        if (_quarantines.MustWait(session, run.Queue) || _quarantines.MustPass(session, run))
        {
            throw new ModelMismatchException(
                $"{run} was granted to session {session.Number}, which must leave it for now.");
        }

        _quarantines.PassOver(session);
        if (session.Open.IsInOrder && credit.HasFreeSlot
            && session.Queues.TakeWhile(queue => queue != run.Queue).Any(
                queue => queue.HasToGive && !_quarantines.MustWait(session, queue)))
        {
            throw new ModelMismatchException($"{run} was granted, but a queue before {run.Queue} has runs.");
        }

        if (!run.Queue.MayBeNext(run))
        {
            throw new ModelMismatchException(
                $"{run}, ready since {run.ReadyMs}, band {run.Priority}, was not first in line.");
        }

        if (run.Policy.RunTimeoutMs != block.RunTimeoutMs)
        {
            throw new ModelMismatchException(
                $"{run} may run {run.Policy.RunTimeoutMs} ms, its block {block.RunTimeoutMs}.");
        }

        run.Queue.Order.CheckIsFirst(run, state.Keys.AwaitedBy(run));
        credit.Charge(run);
        CheckLimits(run);
        run.Queue.Serve(run);
        return run;
    }

    private void CheckTimes(LeaseBlock block)
    {
        if (block.DeadlineMs != Math.Min(state.ClockMs + (2 * block.RunTimeoutMs), (1L << 40) - 1))
        {
            throw new ModelMismatchException(
                $"Leases of {state.ClockMs} whose handlers may run {block.RunTimeoutMs} ms end at {block.DeadlineMs}.");
        }
    }

    private void CheckLimits(ModelRun run)
    {
        var queue = run.Queue;
        var isOverLimit = queue.IsPaused
            || queue.SettingsOf(run.Key).IsPaused
            || !queue.Limits.WholeQueue.HasCapacityFor(queue.Count(RunState.Leased))
            || !queue.Rate.TryTake(state.SteadyMs)
            || (run.Key.Length > 0 && !HasCapacity(queue, run.Key));
        if (isOverLimit)
        {
            throw new ModelMismatchException(
                $"{run} of {queue}, key '{run.Key}', was granted over a limit or a pause.");
        }
    }

    private bool HasCapacity(ModelQueue queue, string key)
    {
        var limit = queue.LimitOf(key);
        var leased = state.Sessions.Values.SelectMany(static session => session.Leased);
        if (limit.MaxConcurrency > 0
            && leased.Count(run => run.Queue == queue && run.Key == key) >= limit.MaxConcurrency)
        {
            return false;
        }

        if (!queue.KeyRates.TryGetValue(key, out var rate) || rate.Rule != limit.Rate)
        {
            queue.KeyRates[key] = rate = new ModelRate(limit.Rate, state.SteadyMs);
        }

        return rate.TryTake(state.SteadyMs);
    }

    private void CheckFields(LeasedRun leased, ModelRun run)
    {
        var expected = new LeasedRun(run.Seq, run.Attempts, run.ReadyMs, state.ClockMs, run.SizeClass, false)
        {
            MustRunAlone = run.Vanishes >= 2,
        };
        if (leased != expected)
        {
            throw new ModelMismatchException($"Granted {leased} instead of {expected}.");
        }
    }

    // Checks that the engine granted every run that it should have. Which runs fit within the byte limit depends on the
    // order of the queues, so a run is only required if it fits in every order.
    private void CheckNothingWasLeftOut(ModelSession session, Credit credit)
    {
        _quarantines.PassOver(session);
        var ready = session.Queues.Where(queue => queue.HasReady && !_quarantines.MustWait(session, queue)).ToList();
        var hasCapacity = ready.All(queue => queue.NextOnes().All(credit.Fits));
        if (hasCapacity && ready.Any(queue => queue.HasToGive) && !session.MayBeSlotsOnly && !MayHaveRunOut())
        {
            throw new ModelMismatchException($"{ready[0]} has ready runs and session {session.Number} has credit left: "
                + string.Join(", ", ready.SelectMany(queue => queue.NextOnes())));
        }

        session.MayBeSlotsOnly = !hasCapacity || state.Runs.Values.Any(
            run => run.State == RunState.Ready && session.Queues.Contains(run.Queue) && credit.NeedsSlot(run));
    }

    private bool MayHaveRunOut() => state.EntriesMade >= Limits.MaxWorkUnitsPerEntry / 24;
}
