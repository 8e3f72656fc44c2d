using Grpc.Core;
using Microsoft.Data.Sqlite;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using UniqueConflict = Sched.Sdk.UniqueConflict;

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
            Place(shop, number, new() { Id = $"{number}", Key = key });
        }

        Assert.Equal(5, Relay(shop));
        Assert.Equal(expected, string.Join(" | ", requests));
    }

    [Theory]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded)]
    [InlineData(StatusCode.InvalidArgument, ErrorReasons.InvalidField)]
    public void A_job_that_is_not_accepted_holds_back_only_its_key_across_pages(StatusCode code, string reason)
    {
        const int Backlog = 2 * OutboxSql.MaxRowsPerRead;
        using var shop = Start();
        Commit(shop, static jobs =>
        {
            for (var number = 0; number <= Backlog; number++)
            {
                jobs.Enqueue(
                    new OrderPlaced(number), new() { Id = $"{number}", Key = number < Backlog ? "a" : "b" });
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
        Place(shop, 1, new() { Id = "1", Key = "a" });
        Commit(shop, static jobs => jobs.SetByUniqueKey("set", new OrderPlaced(2), new() { Key = "a" }));
        Place(shop, 3, new() { Id = "3", Key = "a" });
        Run("UPDATE sched_outbox_versions SET version = 9e15");

        Assert.Equal(3, Relay(shop));
        Assert.Equal(["1", "3"], requests);
    }

    [Fact]
    public void A_job_with_a_start_deadline_is_due_on_arrival_and_expires_counting_from_the_enqueue()
    {
        using var shop = Start();
        var (placed, deadline) = (shop.Now, TimeSpan.FromMinutes(10));
        Place(shop, 1, new() { Key = "a", StartDeadline = deadline });
        shop.Pass(TimeSpan.FromMinutes(1));

        var sent = RelayOne(shop);

        Assert.True(sent.Due.ToDateTimeOffset() < placed - TimeSpan.FromSeconds(1));
        Assert.Equal(placed + deadline, sent.Due.ToDateTimeOffset() + sent.StartDeadline.ToTimeSpan());
    }

    [Fact]
    public void A_start_deadline_at_the_limit_is_not_extended()
    {
        using var shop = Start();
        Place(shop, 1, new() { Key = "a", StartDeadline = TimeSpan.FromDays(365) });

        Assert.Equal(TimeSpan.FromDays(365), RelayOne(shop).StartDeadline.ToTimeSpan());
    }

    [Fact]
    public void A_start_deadline_of_zero_is_rejected_before_the_commit()
    {
        using var shop = Start();

        Assert.Throws<SchedException>(() => Place(shop, 1, new() { Key = "a", StartDeadline = TimeSpan.Zero }));
    }

    [Fact]
    public void A_job_with_a_delay_of_zero_gets_its_due_time_from_the_cluster()
    {
        using var shop = Start();
        Place(shop, 1, new() { Delay = TimeSpan.Zero });

        Assert.Null(RelayOne(shop).Due);
    }

    [Theory]
    [InlineData(ErrorReasons.JobIdReused)]
    [InlineData(ErrorReasons.QueueNotFound)]
    public void A_job_with_a_reused_ID_does_not_block_its_key(string firstReason)
    {
        PlaceAndRelay(0, firstReason);
        var requests = PlaceAndRelay(1, ErrorReasons.JobIdReused);

        Assert.Equal(0, Count("sched_outbox WHERE rejected IS NULL"));
        Assert.Equal(1, Count("sched_outbox"));
        Assert.Contains("1b", requests);

        // Each call is a new start of the application, in which the cluster rejects the job "0a".
        List<string> PlaceAndRelay(int start, string reason)
        {
            using var shop = Start();
            Place(shop, 1, new() { Id = $"{start}a", Key = "a" });
            Place(shop, 2, new() { Id = $"{start}b", Key = "a" });
            var accepted = ServeQueue(shop, Ordering.Block);
            var serve = shop.Cluster.Serve!;
            shop.Cluster.Serve = call => call.Request<object>() is SubmitJobsRequest { Jobs: [{ Id: "0a" }] }
                ? throw FakeCluster.Error(StatusCode.AlreadyExists, reason)
                : serve(call);
            Relay(shop);
            Relay(shop);
            return accepted;
        }
    }

    [Theory]
    [InlineData(UniqueConflict.Reject)]
    [InlineData(UniqueConflict.ReturnExisting)]
    public void A_job_that_can_be_discarded_is_committed_before_its_successors_are_sent(UniqueConflict onConflict)
    {
        // The relay opens a connection for each of its transactions.
        var requests = new List<string>();
        using var shop = new FakeApplication(new JobCatalog(), null, sched => sched.Outbox = _ =>
        {
            requests.Add("|");
            return new SqliteConnection(_database);
        });
        var unique = new JobOptions { UniqueKey = "u", OnConflict = onConflict };
        foreach (var number in new[] { 1, 2, 3, 4 })
        {
            Place(shop, number, (number == 2 ? unique : new JobOptions()) with { Id = $"{number}", Key = "a" });
        }

        requests = ServeQueue(shop, Ordering.Block);

        Assert.Equal(4, Relay(shop));
        Assert.Equal("| 1 2 | 3 4", string.Join(' ', requests));
    }

    [Fact]
    public void An_empty_queue_name_is_ordered_with_the_default_queue()
    {
        using var shop = Start();
        var requests = ServeQueue(shop, Ordering.Block);
        Place(shop, 1, new() { Id = "1", Key = "a", Queue = "" });
        Place(shop, 2, new() { Id = "2", Key = "a", Queue = "default" });

        Relay(shop);

        Assert.Equal(["1", "2"], requests);
    }

    private V1.JobSpec RelayOne(FakeApplication shop)
    {
        var sent = new List<V1.JobSpec>();
        shop.Cluster.Serve = call =>
        {
            sent.AddRange(call.Request<SubmitJobsRequest>().Jobs);
            return Accept(call);
        };
        Relay(shop);
        return Assert.Single(sent);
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
