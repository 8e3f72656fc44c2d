using Grpc.Core;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using UniqueConflict = Sched.Sdk.UniqueConflict;

namespace Sched.Tests.Hosting;

/// <content>Operations by key.</content>
public sealed partial class OutboxTests
{
    [Theory]
    [InlineData(UniqueConflict.Reject, 0)]
    [InlineData(UniqueConflict.ReturnExisting, 1)]
    [InlineData(UniqueConflict.Replace, 1)]
    [InlineData(UniqueConflict.Latest, 1)]
    public void A_unique_conflict_drops_only_a_job_that_asked_for_it(UniqueConflict onConflict, int rejected)
    {
        using var shop = Start();
        Place(shop, 7, new() { UniqueKey = "a", OnConflict = onConflict });
        var error = new ItemError { Code = (int)StatusCode.AlreadyExists, Reason = ErrorReasons.UniqueConflict };
        shop.Cluster.Serve = _ => new SubmitJobsResponse { Results = { new V1.SubmitResult { Error = error } } };

        Relay(shop);

        Assert.Equal((rejected, rejected), (Count("sched_outbox"), Count("sched_outbox WHERE rejected IS NOT NULL")));
    }

    [Fact]
    public void An_operation_deletes_the_undelivered_rows_of_its_key_and_has_a_higher_version()
    {
        using var shop = Start();
        var versions = new List<long>();
        shop.Cluster.Serve = call =>
        {
            versions.Add(call.Request<SubmitJobsRequest>().Jobs.Single().Unique.Version);
            return Accept(call);
        };
        Commit(shop, static jobs => jobs.SetByUniqueKey("a", new OrderPlaced(1)));
        Relay(shop);

        Commit(shop, static jobs => jobs.SetByUniqueKey("a", new OrderPlaced(2)));
        Place(shop, 2, new() { UniqueKey = "a", OnConflict = UniqueConflict.Replace });
        Commit(shop, static jobs => jobs.SetByUniqueKey("a", new OrderPlaced(3)));

        Assert.Equal(1, Count("sched_outbox"));
        Relay(shop);
        Assert.Equal(["""order-placed {"number":1}""", """order-placed {"number":3}"""], _submitted);
        Assert.InRange(versions[0], 1, versions[1] - 3);
    }

    [Theory]
    [InlineData("first", null)]
    [InlineData("FIRST", JobResultKind.Cancel)]
    public void A_later_set_supersedes_a_job_only_if_it_has_another_ID(string laterId, JobResultKind? expected)
    {
        using var shop = Start();
        Commit(shop, static jobs => jobs.SetByUniqueKey("a", new OrderPlaced(1), new() { Id = "first" }));
        var first = JobContext.ForTest(id: "first", headers: RelayOne(shop).Headers);
        Commit(shop, jobs => jobs.SetByUniqueKey("a", new OrderPlaced(1), new() { Id = laterId }));
        var check = new OutboxVersionCheck(shop.Get<Outbox>());

        var result = shop.Pump.RunHere(() => check.CheckAsync(first, TestContext.Current.CancellationToken).AsTask());

        Assert.Equal(expected, result?.Kind);
    }

    [Fact]
    public void A_rejected_job_that_outlived_a_cancel_is_not_retried_at_startup()
    {
        using var shop = Start();
        Commit(shop, static jobs => jobs.SetByUniqueKey("a", new OrderPlaced(1)));

        // This is the state after a cancel skipped the row that a relay had locked, and was then delivered.
        Run("UPDATE sched_outbox SET rejected = 'QUEUE_NOT_FOUND'; UPDATE sched_outbox_versions SET version = 9e15");
        Relay(shop);

        Assert.Empty(_submitted);
        Assert.Equal(0, Count("sched_outbox"));
    }

    [Fact]
    public void Rows_that_wait_for_a_quota_do_not_block_a_cancel()
    {
        using var shop = Start();
        Commit(shop, static jobs =>
        {
            for (var number = 0; number < 300; number++)
            {
                jobs.SetByUniqueKey($"{number}", new OrderPlaced(number));
            }
        });
        Commit(shop, static jobs => jobs.CancelByUniqueKey("old"));
        var error = new ItemError { Code = (int)StatusCode.ResourceExhausted, Reason = ErrorReasons.QuotaExceeded };
        shop.Cluster.Serve = call => call.Request<object>() is SubmitJobsRequest request
            ? new SubmitJobsResponse { Results = { request.Jobs.Select(_ => new V1.SubmitResult { Error = error }) } }
            : new CancelByUniqueKeyResponse();

        Assert.Equal(1, Relay(shop));
        Assert.Equal(ErrorReasons.QuotaExceeded, Assert.Throws<SchedException>(() => Relay(shop)).Reason);
        Assert.Equal(300, Count("sched_outbox WHERE rejected IS NULL AND is_cancel = 0"));
    }

    [Theory]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded, 2)]
    [InlineData(StatusCode.PermissionDenied, ErrorReasons.PermissionDenied, 0)]
    public void A_set_waits_for_a_delayed_cancel_but_not_for_a_rejected_one(StatusCode code, string reason, int left)
    {
        using var shop = Start();
        Commit(shop, static jobs => jobs.CancelByUniqueKey("a"));
        Commit(shop, static jobs => jobs.SetByUniqueKey("a", new OrderPlaced(1)));
        shop.Cluster.Serve = call =>
            call.Request<object>() is SubmitJobsRequest ? Accept(call) : throw FakeCluster.Error(code, reason);
        var relay = new OutboxRelay(shop.Get<Outbox>().Databases[0], shop.Get<SchedClient>(), shop.Log);

        var flush = shop.BeginAsync(() => relay.RunAsync(new CancellationToken(canceled: true)));
        shop.PassUntil(() => flush.IsCompleted);

        Assert.Equal((left, left), (Count("sched_outbox"), Count("sched_outbox WHERE rejected IS NULL")));
        Assert.Equal(left == 0 ? 1 : 0, _submitted.Count);
    }

    [Fact]
    public void A_batch_is_not_closed_until_its_jobs_are_accepted()
    {
        using var shop = Start();
        Commit(shop, static jobs => jobs.EnqueueBatch("video", [new OrderPlaced(1)]));
        var methods = new List<string>();
        void Serve(Func<FakeCall, SubmitJobsResponse> submit) => shop.Cluster.Serve = call =>
        {
            methods.Add(call.Method);
            return call.Method == "SubmitJobs" ? submit(call) : (object)new Batch();
        };

        Serve(AcceptEven);
        Relay(shop);
        Relay(shop);
        Assert.Equal(["OpenBatch", "SubmitJobs"], methods);

        Run("UPDATE sched_outbox SET rejected = NULL");
        Serve(Accept);
        Relay(shop);
        Assert.Equal(["OpenBatch", "SubmitJobs", "SubmitJobs", "CloseBatch"], methods);
    }

    [Fact]
    public void An_invalid_operation_is_rejected_when_it_is_recorded()
    {
        using var shop = Start();
        var (jobs, order) = (shop.Get<IJobClient>().RecordTo(static _ => Assert.Fail()), new OrderPlaced(1));

        Assert.Throws<ArgumentException>(() => jobs.CancelByUniqueKey(""));
        Assert.Throws<ArgumentException>(() => jobs.CancelByUniqueKey(new string('k', 129)));
        Assert.Throws<ArgumentException>(
            () => jobs.SetByUniqueKey("a", order, new() { Delay = TimeSpan.Zero, Due = shop.Now }));
    }

    private void Commit(FakeApplication shop, Action<JobRecorder> record)
    {
        var (jobs, operations) = (shop.Get<IJobClient>(), new List<OutboxOperation>());
        record(jobs.RecordTo(operations.Add));
        using var transaction = _connection.BeginTransaction();
        jobs.In(transaction).Write(operations);
        transaction.Commit();
    }
}
