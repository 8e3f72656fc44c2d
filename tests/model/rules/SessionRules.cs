using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for sessions: a new session gets an unused number, and an expired session releases all its leases.
/// </summary>
internal sealed class SessionRules(ModelState state)
{
    private readonly ReturnTransitions _moves = new(state);

    public void Check(OpenSession open, Result result)
    {
        if (!state.Namespaces.TryGetValue(open.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        if (open.Queues.Length > Limits.MaxQueuesPerSession)
        {
            Expect.Code(result, ResultCode.TooManyQueues);
            return;
        }

        var queues = open.Queues.Select(queue => space.FindOrCreate(queue, state)).ToArray();
        if (queues.Contains(null))
        {
            Expect.Code(result, space.WhyNoQueue);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        if (result.ReturnValue is <= 0 or > uint.MaxValue
            || !state.SessionIds.TryAdd((uint)result.ReturnValue, open.Id))
        {
            throw new ModelMismatchException($"{result.ReturnValue} cannot be the number of a new session.");
        }

        var number = (uint)result.ReturnValue;
        state.Sessions[number] = new ModelSession(number, open, queues!, state.ClockMs);
        foreach (var queue in queues)
        {
            queue!.OpenedMs[number] = state.SteadyMs;
        }
    }

    public void Check(DrainSession drain, Result result) =>
        Expect.Code(result, state.Sessions.ContainsKey(drain.Session) ? ResultCode.Done : ResultCode.SessionExpired);

    public void Check(RecordCaughtInterruption report, Result result)
    {
        var run = state.Runs.GetValueOrDefault(report.Lease.Seq);
        var index = run is null || !state.Exists(run) ? -1 : run.History.FindIndex(attempt =>
            (attempt.Token, attempt.Session) == (report.Lease.Token, report.Lease.Session)
            && attempt.Outcome is AttemptOutcome.Suspended or AttemptOutcome.Released or AttemptOutcome.Unsupported);
        Expect.Code(result, index < 0 ? ResultCode.LeaseLost : ResultCode.Done);
        if (index >= 0)
        {
            state.ChangedAttempts.Add(run!.History[index] = run.History[index] with { ErrorMessage = report.Error });
        }
    }

    public void Check(ExpireSession expire, Result result, EffectsReader effects, in EngineFacts facts)
    {
        if (!state.Sessions.TryGetValue(expire.Session, out var session))
        {
            Expect.Code(result, ResultCode.SessionExpired);
            return;
        }

        session.IsExpiring = true;
        var findState = facts.FindState;
        var returned = result.Code == ResultCode.Partial
            ? session.Leased.Where(run => findState(run.Seq) != RunState.Leased).ToList()
            : session.Leased.ToList();
        foreach (var run in returned.OrderBy(run => run.Token))
        {
            var mayHaveStarted = expire.IsStartUnknown || expire.Started.Contains(run.Token);
            _moves.Expire(run, mayHaveStarted ? AttemptOutcome.WorkerLost : AttemptOutcome.WorkerLostBeforeStart);
        }

        Expect.Number(result.ReturnValue, session.Leased.Count, "The number of leases still held");
        Expect.Code(result, session.Leased.Count == 0 ? ResultCode.Done : ResultCode.Partial);
        if (session.Leased.Count == 0)
        {
            state.Sessions.Remove(session.Number);
            effects.ExpectClosed(session.Number);
        }
    }
}
