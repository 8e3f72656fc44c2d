using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;
using static Sched.Tests.Engine.WaitJobs;

namespace Sched.Tests.Engine;

/// <summary>One caller cannot cause unbounded work, or work on behalf of other sessions.</summary>
public sealed class HostileCallerTests
{
    [Fact]
    public void A_grant_sorts_a_bounded_number_of_returned_runs()
    {
        const int Count = Subqueues.MaxTicketsPerSort + Limits.MaxLeasesPerSession;
        using var cluster = new KeyedEngine(hasTwin: false);
        foreach (var part in Enumerable.Repeat("a", Count).Chunk(Limits.MaxJobsPerSubmit))
        {
            cluster.Submit(part);
        }

        var grants = new List<LeaseRef[]>();
        for (var leased = 0; leased < Count; leased += grants[^1].Length)
        {
            var held = leased % Limits.MaxLeasesPerSession;
            if (held == 0)
            {
                var id = new SessionId(2, (uint)leased);
                cluster.Apply(new OpenSession(id, Namespace, ["q"], Limits.DefaultSessionTtlMs, "w"));
            }

            grants.Add(cluster.LeaseResumable(Limits.MaxLeasesPerSession - held));
            Assert.NotEmpty(grants[^1]);
        }

        foreach (var grant in grants)
        {
            var runs = Array.ConvertAll(grant, static lease => new RunRef(lease.Seq, lease.Token));
            cluster.Apply(new ReleaseRuns(grant[0].Session, runs) { IsPrefetched = true });
        }

        // The first session's runs were returned first, so they are beyond the reach of the sort.
        Assert.Equal([Limits.MaxLeasesPerSession + 1, Limits.MaxLeasesPerSession + 2], cluster.LeaseSeqs(2));
        Assert.Equal(Count - 2, cluster.QueueView.ReadyCount);
    }

    [Theory]
    [InlineData(nameof(SaveState))]
    [InlineData(nameof(RunChildren))]
    [InlineData(nameof(SubmitJobs))]
    public void A_forged_lease_does_not_expand_the_block_of_another_session(string command)
    {
        using var forged = new KeyedEngine();
        using var unknown = new KeyedEngine();

        Send(forged, tokenOffset: 0);
        Send(unknown, tokenOffset: 9);

        Assert.Equal(unknown.Engine.Digest, forged.Engine.Digest);

        void Send(KeyedEngine cluster, int tokenOffset)
        {
            cluster.Submit("");
            var run = cluster.Lease(1)[0];
            var lease = new LeaseRef(0, run.Seq, run.Token.Plus(tokenOffset));
            Assert.Equal(ResultCode.LeaseLost, command switch
            {
                nameof(SaveState) => cluster.SaveText(lease).Code,
                nameof(RunChildren) => cluster.RunGroup(lease, 1).Code,
                _ => cluster.SubmitChild(lease, 0, Job("")).Code,
            });
        }
    }

    [Fact]
    public void A_backlog_of_wait_events_does_not_postpone_a_rewind()
    {
        const int Count = 3 * Limits.MaxWaitUpdatesPerEntry;
        using var cluster = new KeyedEngine();
        cluster.Advance(60_000);
        cluster.Submit([Job(""), .. Enumerable.Repeat(After(1), Count)]);
        cluster.Ack(AckType.Success, cluster.Lease(1));
        Assert.NotEqual(0, cluster.QueueView.ScheduledCount);

        Assert.Equal(ResultCode.Done, cluster.Apply(new RewindTime(30_000, 0)).Code);

        cluster.Advance(1);
        Assert.Equal(Count, cluster.QueueView.ReadyCount);
    }
}
