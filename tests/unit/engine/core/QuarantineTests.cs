using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Broken workers alongside a healthy one, with all kinds of jobs. The reference model checks each entry.
/// </summary>
public sealed class QuarantineTests
{
    private const int Sessions = 3;

    private static readonly RunPolicy[] Policies =
    [
        RunPolicy.Unset,
        new RunPolicy(1, 0, 0),
        new RunPolicy(0, 0, 0) { Delivery = Delivery.AtMostOnce },
        new RunPolicy(6, 0, 0) { Delays = new RetryDelays(500) },
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Grants_to_quarantined_workers_match_the_reference_model(int seed)
    {
        using var engine = new ModelCheckedEngine();
        var (random, clockMs, quarantines) = (new Random(seed), 0L, 0);
        engine.Apply(0, ModelCheckedEngine.Genesis);
        for (var i = 1; i <= Sessions; i++)
        {
            engine.Apply(0, new OpenSession(new SessionId(1, (ulong)i), "default", ["a", "b"], 15_000, "worker"));
        }

        for (var round = 0; round < 400; round++)
        {
            clockMs += random.Next(8) == 0 ? random.Next(60_000) : random.Next(1_500);
            engine.Apply(clockMs, NewJobs(random), new AdvanceTime(clockMs));
            for (var session = 1u; session <= Sessions; session++)
            {
                engine.Apply(clockMs, new GrantLeases(session, 3, 5, 1 << 20));
                engine.Apply(clockMs, Acks(engine, session, random));
            }

            quarantines += engine.Engine.Sessions.QuarantinedSessions.Count;
            if (round % 50 == 0)
            {
                engine.Restart();
                engine.CheckViews();
            }
        }

        Assert.True(quarantines > 50, $"There were suspects after {quarantines} rounds only.");
    }

    private static SubmitJobs NewJobs(Random random)
    {
        var jobs = new NewJob[random.Next(1, 6)];
        for (var i = 0; i < jobs.Length; i++)
        {
            var policy = Policies[random.Next(Policies.Length)];
            jobs[i] = new NewJob
            {
                Spec = new JobSpec { Priority = 3, Policy = policy == RunPolicy.Unset ? null : policy },
                QueueIndex = random.Next(2),
            };
        }

        return new SubmitJobs("default", ["a", "b"], jobs);
    }

    // The first session always succeeds, the second rarely, and the third sometimes.
    private static AckRuns Acks(ModelCheckedEngine engine, uint session, Random random)
    {
        var leases = new List<LeaseView>();
        engine.Engine.Sessions.ListLeases(session, leases);
        var items = leases.Where(_ => random.Next(4) > 0).Select(lease => new AckItem(
            lease.Run.Seq,
            lease.Token,
            random.Next(100) < (session == 1 ? 100 : session == 2 ? 2 : 40) ? AckType.Success : AckType.Retry,
            default));
        return new AckRuns(session, default, 0, default, [.. items]);
    }
}
