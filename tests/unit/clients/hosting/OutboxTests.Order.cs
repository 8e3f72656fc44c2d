using Grpc.Core;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Hosting;

/// <content>The order of a fairness key's jobs.</content>
public sealed partial class OutboxTests
{
    [Theory]
    [InlineData(Ordering.Block, "1 3 5 | 2 | 4")]
    [InlineData(Ordering.None, "1 2 3 4 5")]
    public void A_request_has_one_job_per_key_only_in_an_ordered_queue(Ordering ordering, string expected)
    {
        using var shop = Start();
        var requests = ServeQueue(shop, ordering);
        foreach (var (number, key) in new[] { (1, "a"), (2, "a"), (3, "b"), (4, "a"), (5, null) })
        {
            Place(shop, number, job => job with { Id = $"{number}", Key = key });
        }

        Assert.Equal(5, Relay(shop));
        Assert.Equal(expected, string.Join(" | ", requests));
    }

    [Theory]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded)]
    [InlineData(StatusCode.InvalidArgument, ErrorReasons.InvalidField)]
    public void A_job_that_is_not_accepted_holds_back_only_its_key_across_pages(StatusCode code, string reason)
    {
        const int Backlog = 2 * OutboxSql.RowsPerReadMax;
        using var shop = Start();
        Commit(shop, static jobs =>
        {
            for (var number = 0; number <= Backlog; number++)
            {
                jobs.Enqueue(
                    new OrderPlaced(number), job => job with { Id = $"{number}", Key = number < Backlog ? "a" : "b" });
            }
        });
        var requests = ServeQueue(shop, Ordering.Block);
        var serve = shop.Cluster.Serve!;
        shop.Cluster.Serve = call => call.Request<object>() is SubmitJobsRequest { Jobs: [{ Id: "0" }, ..] }
            ? throw FakeCluster.Error(code, reason)
            : serve(call);

        Relay(shop);
        Assert.Equal([$"{Backlog}"], requests);

        using var next = Start();
        requests = ServeQueue(next, Ordering.Block);
        Assert.Equal(Backlog, Relay(next) + Relay(next));
        Assert.Equal(Enumerable.Range(0, Backlog).Select(static number => $"{number}"), requests);
    }

    [Fact]
    public void A_job_that_follows_a_superseded_job_still_waits_for_the_job_before_that()
    {
        using var shop = Start();
        var requests = ServeQueue(shop, Ordering.Block);
        Place(shop, 1, static job => job with { Id = "1", Key = "a" });
        Commit(shop, static jobs => jobs.Set("set", new OrderPlaced(2), change: static job => job with { Key = "a" }));
        Place(shop, 3, static job => job with { Id = "3", Key = "a" });
        Run("UPDATE sched_outbox_versions SET version = 9e15");

        Assert.Equal(3, Relay(shop));
        Assert.Equal(["1", "3"], requests);
    }

    // Accepts all jobs. The returned list receives the job IDs of each request.
    private List<string> ServeQueue(FakeApplication shop, Ordering ordering)
    {
        var requests = new List<string>();
        shop.Cluster.Serve = call =>
        {
            if (call.Request<object>() is not SubmitJobsRequest request)
            {
                return new GetQueueOrderingResponse { Ordering = ordering };
            }

            requests.Add(string.Join(' ', request.Jobs.Select(static job => job.Id)));
            return Accept(call);
        };
        return requests;
    }
}
