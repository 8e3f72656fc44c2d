using Grpc.Core;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Hosting;

/// <content>A dependent is never sent before its dependencies.</content>
public sealed partial class OutboxTests
{
    [Theory]
    [InlineData(V1.Ordering.None, "a e | b c | d")]
    [InlineData(V1.Ordering.Block, "a | b c | d e")]
    public void A_dependent_follows_its_dependencies_and_keeps_its_place_in_its_key(
        V1.Ordering ordering, string expected)
    {
        using var shop = Start();
        var requests = ServeQueue(shop, ordering);
        Place(shop, 1, new() { Id = "a" });
        Place(shop, 2, DependentOf("b", "a") with { Key = "k" });
        Place(shop, 3, DependentOf("c", "a"));
        Place(shop, 4, DependentOf("d", "b", "c"));
        Place(shop, 5, new() { Id = "e", Key = "k" });

        Assert.Equal(5, Relay(shop));
        Assert.Equal(expected, string.Join(" | ", requests));
    }

    [Fact]
    public void Signals_follow_their_job_in_commit_order_and_a_late_one_is_discarded()
    {
        using var shop = Start();
        var sent = new List<string>();
        Commit(shop, static jobs =>
        {
            jobs.Enqueue(new OrderPlaced(1), new() { Id = "a" });
            jobs.Signal("a", "ok", 1);
        });
        Commit(shop, static jobs => jobs.Signal("a", "ok", 2));
        shop.Cluster.Serve = call =>
        {
            sent.Add((call.Request<object>() as V1.SignalJobRequest)?.Value.ToStringUtf8() ?? "job");
            return sent.Count == 1 ? throw FakeCluster.Error(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded)
                : sent[^1] == "2" ? throw FakeCluster.Error(StatusCode.FailedPrecondition, ErrorReasons.SignalTooLate)
                : sent[^1] == "1" ? new V1.SignalJobResponse()
                : Accept(call);
        };

        Assert.Throws<SchedException>(() => Relay(shop));
        Relay(shop);

        Assert.Equal(("job job 1 2", 0), (string.Join(' ', sent), Count("sched_outbox")));
    }

    [Fact]
    public void A_signal_to_a_missing_job_is_discarded_before_a_later_job_gets_that_ID()
    {
        using var shop = Start();
        var sent = new List<string>();
        Commit(shop, static jobs => jobs.Signal("a", "ok", 1));
        Place(shop, 1, new() { Id = "a" });
        Commit(shop, static jobs => jobs.Signal("a", "ok", 2));
        shop.Cluster.Serve = call =>
        {
            sent.Add((call.Request<object>() as V1.SignalJobRequest)?.Value.ToStringUtf8() ?? "job");
            return sent[^1] == "job" ? Accept(call)
                : sent.Contains("job") ? new V1.SignalJobResponse()
                : throw FakeCluster.Error(StatusCode.NotFound, ErrorReasons.JobNotFound);
        };

        Relay(shop);

        Assert.Equal(("1 job 2", 0), (string.Join(' ', sent), Count("sched_outbox")));
    }

    [Theory]
    [InlineData(ErrorReasons.JobNotFound, "2")]
    [InlineData(ErrorReasons.TooManySignals, "2")]
    [InlineData(ErrorReasons.PermissionDenied, "1 2")]
    public void A_rejected_signal_keeps_its_turn_only_if_the_API_token_was_the_cause(string reason, string expected)
    {
        using var shop = Start();
        var sent = new List<string>();
        Commit(shop, static jobs => jobs.Signal("a", "ok", 1));
        Run($"UPDATE sched_outbox SET rejected = '{reason}: No.'");
        Commit(shop, static jobs => jobs.Signal("a", "ok", 2));
        shop.Cluster.Serve = call =>
        {
            sent.Add(call.Request<V1.SignalJobRequest>().Value.ToStringUtf8());
            return new V1.SignalJobResponse();
        };

        Relay(shop);

        Assert.Equal(expected, string.Join(' ', sent));
    }

    [Theory]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded, 0)]
    [InlineData(StatusCode.NotFound, ErrorReasons.QueueNotFound, 1)]
    public void A_dependency_that_is_not_accepted_holds_back_only_its_dependents(
        StatusCode code, string reason, int blocked)
    {
        using var shop = Start();
        Place(shop, 1, new() { Id = "a" });
        Place(shop, 2, new() { Id = "other" });
        Place(shop, 3, DependentOf("b", "a"));
        Place(shop, 4, DependentOf("c", "b"));
        Place(shop, 5, DependentOf("after-other", "other"));
        shop.Cluster.Serve = call =>
        {
            var response = Accept(call);
            foreach (var result in response.Results.Where(static each => each.Submitted.Id == "a"))
            {
                result.Error = new V1.ItemError { Code = (int)code, Reason = reason };
            }

            return response;
        };

        Relay(shop);
        Place(shop, 6, new() { Id = "later" });
        Relay(shop);

        Assert.Equal((3, 3), (Count("sched_outbox"), Count("sched_outbox WHERE id IN ('a', 'b', 'c')")));
        Assert.Equal(blocked, Count("sched_outbox WHERE blocked_by IS NOT NULL"));
        using var next = Start();
        var requests = ServeQueue(next, V1.Ordering.None);
        Relay(next);
        Assert.Equal(["a", "b", "c"], requests);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("k")]
    public void A_dependency_with_a_reused_ID_blocks_its_dependent(string? key)
    {
        using var shop = Start();
        Place(shop, 1, new() { Id = "a", Key = key });
        Place(shop, 2, DependentOf("b", "a") with { Key = key });
        var accepted = ServeQueue(shop, V1.Ordering.Block);
        var serve = shop.Cluster.Serve!;
        shop.Cluster.Serve = call => call.Request<object>() is V1.SubmitJobsRequest { Jobs: [{ Id: "a" }] }
            ? throw FakeCluster.Error(StatusCode.AlreadyExists, ErrorReasons.JobIdReused)
            : serve(call);

        Relay(shop);
        Relay(shop);
        Relay(shop);

        Assert.Empty(accepted);
        Assert.Equal(1, Count("sched_outbox WHERE id = 'b' AND rejected IS NULL AND blocked_by IS NOT NULL"));
    }

    [Theory]
    [InlineData(ErrorReasons.JobIdReused, 1)]
    [InlineData(ErrorReasons.QueueNotFound, 0)]
    public void A_signal_passes_a_rejected_row_only_if_its_job_exists(string reason, int expected)
    {
        using var shop = Start();
        var signals = 0;
        Place(shop, 1, new() { Id = "a", Delay = TimeSpan.FromHours(1) });
        Commit(shop, static jobs => jobs.Signal("a", "ok", 1));
        shop.Cluster.Serve = call =>
        {
            signals += call.Request<object>() is V1.SignalJobRequest
                ? 1
                : throw FakeCluster.Error(StatusCode.FailedPrecondition, reason);
            return new V1.SignalJobResponse();
        };

        Relay(shop);
        Relay(shop);

        Assert.Equal((expected, 2 - expected), (signals, Count("sched_outbox")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_dependent_of_a_batch_or_of_its_job_is_sent_after_the_batch_is_closed(bool waitsForJob)
    {
        using var shop = Start();
        PlaceBatch(shop, 1, 2);
        var after = waitsForJob ? WaitTargets.ForJobs("import/1") : WaitTargets.ForBatch("import");
        Place(shop, 3, new() { After = after });
        var methods = ServeBatch(shop);

        Relay(shop);

        Assert.Equal(["OpenBatch", "SubmitJobs", "CloseBatch", "SubmitJobs"], methods);
    }

    private static JobOptions DependentOf(string id, params string[] dependencies) =>
        new() { Id = id, After = WaitTargets.ForJobs(dependencies) };
}
