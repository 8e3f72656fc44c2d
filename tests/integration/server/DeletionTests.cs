using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Queues and namespaces are deleted when they are empty, or by force.</summary>
[Collection(nameof(OneNode))]
public sealed class DeletionTests(OneNode shared)
{
    private readonly ScheddNode _node = shared.Node;

    [Fact]
    public async Task A_queue_with_jobs_and_schedules_is_deleted_only_by_force()
    {
        await _node.Api.SubmitManyAsync(Enumerable.Range(0, 700).Select(static i => new JobSpec
        {
            Id = $"doomed-{i}",
            Type = "t",
            Queue = "doomed",
            Delay = Duration.FromTimeSpan(TimeSpan.FromSeconds(i % 2 * 3_600)),
        }));
        await _node.Api.PutOneAsync(new PutSchedule
        {
            Schedule = new ScheduleSpec
            {
                Name = "doomed-report",
                Times = new ScheduleTimes { Cron = { DistantCron.Daily } },
                Job = new JobSpec { Type = "t", Queue = "doomed" },
            },
        });

        var rejection = await Rejection.OfAsync(_node.Api.DeleteAsync(new DeleteQueueRequest { Name = "doomed" }));

        Assert.Equal("NOT_EMPTY", rejection.Reason);
        Assert.Equal(("700", "1"), (rejection.Facts["jobs"], rejection.Facts["schedules"]));
        MessageAssert.Has(rejection.Message, "700", "1", "doomed-report");
        var request = new DeleteQueueRequest { Name = "doomed", Force = true };
        while (!(await _node.Api.DeleteAsync(request)).IsDone)
        {
        }

        Assert.DoesNotContain((await _node.Api.ListQueuesAsync()).Queues, static queue => queue.Name == "doomed");
        var job = await _node.Api.GetAsync("doomed-699");
        Assert.Equal((JobState.Cancelled, "doomed"), (job.State, job.Spec.Queue));
        var ended = await _node.Api.CountAsync(new JobFilter { Queue = "doomed" }, withErrors: false);
        Assert.Equal(700, ended.Sum(static page => page.States.Sum(static state => state.Count)));
    }

    [Fact]
    public async Task A_queue_with_a_worker_is_not_deleted()
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "manned" } });

        var rejection = await Rejection.OfAsync(
            _node.Api.DeleteAsync(new DeleteQueueRequest { Name = "manned", Force = true }));

        Assert.Equal(("NOT_EMPTY", "1"), (rejection.Reason, rejection.Facts["workers"]));
        Assert.Contains("schedctl worker drain NAME", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleting_a_namespace_deletes_all_its_contents()
    {
        await _node.Api.PutAsync(new PutNamespaceRequest { Name = "brief", Limits = new NamespaceLimits { Jobs = 9 } });
        await _node.Api.SubmitManyAsync("brief", new JobSpec { Id = "a", Type = "t", Queue = "one" });

        await _node.Api.OpenBatchAsync(new OpenBatchRequest { Namespace = "brief", Name = "open" });

        var space = Assert.Single((await _node.Api.ListNamespacesAsync()).Namespaces, space => space.Name == "brief");

        Assert.Equal((1, 1, 9), (space.Queues, space.Jobs, space.Limits.Jobs));
        var full = await Rejection.OfAsync(_node.Api.DeleteAsync(new DeleteNamespaceRequest { Name = "brief" }));
        Assert.Equal(("NOT_EMPTY", "1"), (full.Reason, full.Facts["jobs"]));
        Assert.Equal(("0", "0"), (full.Facts["schedules"], full.Facts["workers"]));

        // The error reports one job and one batch.
        Assert.Equal(["1", "1"], MessageData.Numbers(full.Message));
        while (!(await _node.Api.DeleteAsync(new DeleteNamespaceRequest { Name = "brief", Force = true })).IsDone)
        {
        }

        var repeated = await _node.Api.DeleteAsync(new DeleteNamespaceRequest { Name = "brief" });
        Assert.Equal((true, false), (repeated.IsDone, repeated.Existed));
        var submit = await _node.Api.SubmitManyAsync("brief", new JobSpec { Id = "a", Type = "t", Queue = "one" });
        Assert.Equal("NAMESPACE_NOT_FOUND", submit.Results[0].Error.Reason);
        var rejection = await Rejection.OfAsync(_node.Api.DeleteAsync(new DeleteNamespaceRequest { Name = "default" }));
        Assert.Equal("INVALID_FIELD", rejection.Reason);
    }
}
