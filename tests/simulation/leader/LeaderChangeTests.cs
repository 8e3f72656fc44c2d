using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>A new leader continues the work that the previous leader was driving.</summary>
public sealed class LeaderChangeTests
{
    private const string Namespace = "default";

    [Theory]
    [InlineData(5)]
    [InlineData(25)]
    public void A_bulk_operation_continues_and_changes_each_job_once(int stepsBeforeChange)
    {
        const int Jobs = 20;
        using var cluster = new FaultFreeLeader(nextBulkStep: static bulk => Task.FromResult(new BulkStep(
            bulk.Number, bulk.AppliedStepCount + 1, [(bulk.AppliedStepCount % Jobs) + 1],
            bulk.AppliedStepCount + 1 == Jobs ? default : new byte[] { 1 })));
        cluster.Run(() => cluster.SubmitAsync(Namespace, "q", Jobs));
        cluster.Run(() => cluster.Runtime.ProposeAsync("test", new StartBulkOperation(
            Namespace, "all", new BulkAction(BulkKind.Cancel), new BulkScope("", 0, IsFailedOnly: false), default)));
        while (Operation().AppliedStepCount < stepsBeforeChange)
        {
            cluster.RunEvents(1);
        }

        cluster.ChangeTerm();
        Assert.Equal(BulkState.Running, Operation().State);
        cluster.Rest(TimeSpan.FromSeconds(10));

        Assert.Equal((BulkState.Done, Jobs), (Operation().State, Operation().ChangedJobCount));
        Assert.Equal(Jobs, cluster.Read(static engine => engine.Queues.GetView(1).CancelledCount));

        BulkView Operation() => cluster.Read(static engine => engine.BulkOperations.RetainedOperations.Single());
    }

    [Fact]
    public void A_worker_that_opens_a_new_session_instead_of_resuming_is_counted_once()
    {
        using var cluster = new FaultFreeLeader();
        Open("q");
        Open("q");
        cluster.ChangeTerm();

        // All these workers have the same name, but a worker of another queue cannot be the same worker.
        Open("other");
        Assert.Empty(cluster.Runtime.Workers.CountAbandonedSessions());

        Open("q");
        Assert.Equal(
            [2U, 4U], cluster.Runtime.Workers.ListQueueWorkers(1, 10).Select(static worker => worker.SessionNumber));
        Assert.Equal([1], cluster.Runtime.Workers.CountAbandonedSessions().Values);

        Open("q");
        Open("q");
        Assert.Equal(
            [4U, 5U, 6U],
            cluster.Runtime.Workers.ListQueueWorkers(1, 10).Select(static worker => worker.SessionNumber));

        void Open(string queue) =>
            cluster.Run(() => cluster.OpenAsync(Namespace, queue, slots: 1, prefetch: 0, TimeSpan.Zero));
    }

    [Fact]
    public void A_waiting_job_expires_at_its_start_deadline()
    {
        using var cluster = new FaultFreeLeader();
        var job = new NewJob { DueIsDelay = true, Spec = new JobSpec { StartDeadlineMs = 20_000 } };
        cluster.Run(() => cluster.Runtime.ProposeAsync("test", new SubmitJobs(Namespace, ["q"], [job])));

        cluster.ChangeTerm();
        cluster.Rest(TimeSpan.FromSeconds(10));
        Assert.Equal(1, cluster.Read(static engine => engine.Queues.GetView(1).ReadyCount));

        cluster.Rest(TimeSpan.FromSeconds(11));
        Assert.Equal(1, cluster.Read(static engine => engine.Queues.GetView(1).ExpiredCount));
    }
}
