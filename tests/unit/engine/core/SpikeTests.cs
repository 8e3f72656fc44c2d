using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Work that exceeds one log entry's limit, checked by the reference model: many jobs due together, and sessions with
/// many leases.
/// </summary>
public sealed class SpikeTests
{
    private const long DueMs = 3_600_000;
    private const int MaxSubmit = Limits.MaxJobsPerSubmit;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Many_jobs_due_together_keep_their_order_while_they_are_moved(int seed)
    {
        using var engine = Bootstrapped(sessions: 4);
        SubmitSpike(engine, count: 40_000, new Random(seed));
        var entries = 0;
        var clockMs = DueMs;
        for (var served = 0L; served < 16_000; entries++)
        {
            clockMs += entries % 3;
            served += ServeOnce(engine, clockMs);
            if (entries % 5 == 0)
            {
                engine.Restart();
            }
        }

        engine.CheckViews();
        Assert.InRange(entries, 10, 100);
    }

    [Fact]
    public void Many_full_sessions_lost_together_expire_over_several_entries()
    {
        using var engine = Bootstrapped(sessions: 6);
        SubmitSpike(engine, count: 25_000, new Random(3));
        while (engine.Apply(DueMs, new AdvanceTime(DueMs))[0].Code == ResultCode.Partial)
        {
            // Repeat until all due jobs are ready.
        }

        foreach (var session in engine.State.Sessions.Keys)
        {
            Fill(engine, session);
        }

        Assert.Equal(
            6, engine.State.Sessions.Count(session => session.Value.Leased.Count == Limits.MaxLeasesPerSession));
        Assert.InRange(ExpireAll(engine), 2, 10);
        engine.CheckViews();
    }

    [Fact]
    public void A_session_with_many_runs_expires_in_steps_and_gets_no_new_runs()
    {
        using var engine = Bootstrapped(sessions: 1);
        engine.Apply(0, new PutQueue("default", "mail", new RunPolicy(1, 100, 100)));
        SubmitSpike(engine, count: 5_000, new Random(4));
        engine.Apply(DueMs, new AdvanceTime(DueMs));
        Fill(engine, 1);
        var started = engine.State.Sessions[1].Leased.Select(run => run.Token).Order().ToArray();

        var first = engine.Apply(DueMs + 1, new ExpireSession(1, started))[0];
        engine.Apply(DueMs + 2, new GrantLeases(1, 5_000, 5_000, 1L << 30));
        var entries = 2;
        while (engine.Apply(DueMs + 3, new ExpireSession(1, started))[0].Code == ResultCode.Partial)
        {
            entries++;
        }

        // Of an entry's 4,096 work units, releasing a lease costs 1 and finishing a job costs 16. Expiring the session
        // and finishing all its jobs therefore takes five entries.
        Assert.Equal((ResultCode.Partial, 5), (first.Code, entries));
        Assert.Equal(Limits.MaxLeasesPerSession, engine.State.Queues.Single().Count(RunState.Unknown));
    }

    [Fact]
    public void A_grant_stopped_by_many_cancelled_tickets_keeps_the_order()
    {
        using var engine = Bootstrapped(sessions: 1);
        engine.Apply(1_000, new PutQueue("default", "mail", RunPolicy.Unset) { AgingMs = 30_000 });
        var dead = Enumerable.Range(0, 20_000).Select(i => new JobRef(Encoding.UTF8.GetBytes($"dead-{i}"))).ToArray();
        var jobs = dead.Select(job => new NewJob { Id = job.Id, Spec = new JobSpec { Priority = 1 } }).ToArray();
        engine.Apply(1_000, new SubmitJobs("default", ["mail"], jobs));
        engine.Apply(2_000, new SubmitJobs("default", ["mail"], [new NewJob { Spec = new JobSpec { Priority = 1 } }]));
        engine.Apply(90_000, new SubmitJobs("default", ["mail"], [new NewJob { Spec = new JobSpec { Priority = 0 } }]));

        // Add enough live jobs to prevent compaction of the ready queue. The grant must then skip every cancelled
        // entry.
        var backlog = Enumerable.Repeat(new NewJob { Spec = new JobSpec { Priority = 7 } }, dead.Length / 2);
        engine.Apply(90_000, new SubmitJobs("default", ["mail"], [.. backlog]));
        engine.Apply(90_001, new CancelJobs("default", dead, Force: false));

        var grants = Enumerable.Repeat(new GrantLeases(1, 2, 2, 1_000), 2);
        var granted = grants.Select(grant => engine.Apply(90_002, grant)[0].ReturnValue).ToArray();

        Assert.Equal([0, 2], granted);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public void Forty_thousand_queues_due_in_one_minute_keep_each_entry_within_the_limit()
    {
        const int queues = 40_000;
        using var engine = Bootstrapped(sessions: 0);
        engine.Apply(0, new PutNamespace("default", null) { Limits = new NamespaceLimits(Queues: queues) });
        for (var i = 0; i < queues; i += MaxSubmit)
        {
            string[] names = [.. Enumerable.Range(i, MaxSubmit).Select(number => $"q{number:D6}")];
            var jobs = Enumerable.Range(0, MaxSubmit).Select(queue => new NewJob { DueMs = DueMs, QueueIndex = queue });
            engine.Apply(0, new SubmitJobs("default", names, [.. jobs]));
        }

        var entries = 0;
        for (; engine.Engine.DueRunQueries.NextDueMs < DueMs; entries++)
        {
            engine.Apply(engine.Engine.DueRunQueries.NextDueMs, new AdvanceTime(DueMs));
        }

        // Presorting the wheel by queue takes three log entries. Making the jobs ready takes three more, because each
        // queue costs one work unit.
        Assert.Equal(3, entries);
        var outcomes = Enumerable.Range(0, 3).Select(_ => engine.Apply(DueMs, new AdvanceTime(DueMs))[0].Code);
        Assert.Equal([.. Enumerable.Repeat(ResultCode.Partial, 2), ResultCode.Done], outcomes);
        Assert.Equal(queues, engine.State.Queues.Sum(queue => queue.Count(RunState.Ready)));
        engine.CheckViews();
    }

    private static ModelCheckedEngine Bootstrapped(int sessions)
    {
        var engine = new ModelCheckedEngine();
        engine.Apply(0, ModelCheckedEngine.Genesis);
        for (var i = 1; i <= sessions; i++)
        {
            engine.Apply(0, new OpenSession(new SessionId(1, (ulong)i), "default", ["mail"], 15_000, "worker"));
        }

        return engine;
    }

    private static void SubmitSpike(ModelCheckedEngine engine, int count, Random random)
    {
        for (var done = 0; done < count; done += MaxSubmit)
        {
            var jobs = Enumerable.Range(0, MaxSubmit)
                .Select(_ => new NewJob { DueMs = DueMs, Spec = new JobSpec { Priority = (byte)random.Next(8) } });
            engine.Apply(done / MaxSubmit, new SubmitJobs("default", ["mail"], [.. jobs]));
        }
    }

    private static long ServeOnce(ModelCheckedEngine engine, long clockMs)
    {
        var urgent = new SubmitJobs("default", ["mail"], [new NewJob { DueMs = 0 }]);
        var grants = engine.State.Sessions.Keys.Select(session => new GrantLeases(session, 4_096, 4_096, 1L << 30));
        var results = engine.Apply(clockMs, [new AdvanceTime(clockMs), urgent, .. grants]);
        return results.Skip(2).Sum(result => result.ReturnValue);
    }

    private static void Fill(ModelCheckedEngine engine, uint session)
    {
        while (engine.Apply(DueMs, new GrantLeases(session, 4_096, 4_096, 1L << 30))[0].ReturnValue > 0)
        {
            // Repeat, because each grant leases only one block.
        }
    }

    private static int ExpireAll(ModelCheckedEngine engine)
    {
        var entries = 0;
        while (engine.State.Sessions.Count > 0)
        {
            var expires = engine.State.Sessions.Keys.Order().Select(session => new ExpireSession(session, []));
            engine.Apply(DueMs + 1, [.. expires]);
            entries++;
        }

        return entries;
    }
}
