using Grpc.Core;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Hosting;

public sealed partial class OutboxTests
{
    [Fact]
    public void A_batch_with_a_reused_name_is_never_sent_again_and_its_rows_share_an_ID()
    {
        using var shop = Start();
        PlaceBatch(shop, 1, 2);
        shop.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.AlreadyExists, ErrorReasons.BatchExists);
        Relay(shop);

        using var next = Start();
        var methods = ServeBatch(next);
        Relay(next);

        Assert.Empty(methods);
        Assert.Equal(2, Count("sched_outbox WHERE blocked_by IS NOT NULL"));
        Run("DELETE FROM sched_outbox WHERE id = (SELECT id FROM sched_outbox WHERE rejected IS NOT NULL)");
        Assert.Equal(0, Count("sched_outbox"));
    }

    [Theory]
    [InlineData(7, "")]
    [InlineData(0, ScheduleRequest.NoEtag)]
    public void A_schedule_with_a_version_or_an_etag_is_rejected(long version, string etag)
    {
        using var shop = Start();
        var recorder = shop.Get<IJobClient>().RecordTo(static _ => Assert.Fail("An operation was recorded."));

        Assert.Throws<ArgumentException>(() => recorder.PutSchedule(
            "digest", new() { Cron = ["@daily"] }, new OrderPlaced(1), new() { Version = version, Etag = etag }));
    }

    [Fact]
    public void A_reused_job_ID_neither_hides_a_temporary_error_nor_lets_the_batch_close()
    {
        using var shop = Start();
        PlaceBatch(shop, 1, 2);
        ItemError reused = new() { Code = (int)StatusCode.AlreadyExists, Reason = ErrorReasons.JobIdReused };
        ItemError quota = new() { Code = (int)StatusCode.ResourceExhausted, Reason = ErrorReasons.QuotaExceeded };

        ServeBatch(shop, reused, quota);
        Relay(shop);
        Assert.Equal(0, Count("sched_outbox WHERE rejected IS NOT NULL"));

        var methods = ServeBatch(shop, reused);
        Relay(shop);
        Relay(shop);
        Assert.Equal(["SubmitJobs"], methods);
        Assert.Equal(1, Count("sched_outbox WHERE blocked_by IS NOT NULL"));
    }

    [Fact]
    public void The_default_job_IDs_of_a_batch_do_not_depend_on_the_order()
    {
        using var shop = Start();
        PlaceBatch(shop, 1, 1, 2);
        PlaceBatch(shop, 2, 1, 1);
        ServeBatch(shop);
        var (serve, ids) = (shop.Cluster.Serve!, new List<string>());
        shop.Cluster.Serve = call =>
        {
            if (call.Request<object>() is SubmitJobsRequest request)
            {
                ids.AddRange(request.Jobs.Select(static job => job.Id));
            }

            return serve(call);
        };

        Relay(shop);

        Assert.Equal((6, 3), (ids.Count, ids.Distinct().Count()));
    }

    private void PlaceBatch(FakeApplication shop, params int[] numbers)
    {
        using var transaction = _connection.BeginTransaction();
        shop.Run(() => shop.Get<IJobClient>().In(transaction).EnqueueBatchAsync(
            "import",
            numbers.Select(static number => new OrderPlaced(number)),
            cancellationToken: TestContext.Current.CancellationToken));
        transaction.Commit();
    }

    // Rejects the first jobs of each request with the errors. The returned list receives the method of each request.
    private List<string> ServeBatch(FakeApplication shop, params ItemError[] errors)
    {
        var methods = new List<string>();
        shop.Cluster.Serve = call =>
        {
            methods.Add(call.Method);
            if (call.Method != "SubmitJobs")
            {
                return new V1.Batch();
            }

            var response = Accept(call);
            foreach (var (index, error) in errors.Index())
            {
                response.Results[index] = new V1.SubmitResult { Error = error };
            }

            return response;
        };
        return methods;
    }
}
