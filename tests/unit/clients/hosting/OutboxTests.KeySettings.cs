using Grpc.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Hosting;

/// <content>The overrides and pauses of fairness keys, and operations that need an upgrade.</content>
public sealed partial class OutboxTests
{
    [Fact]
    public void Only_the_last_override_and_the_last_pause_of_each_key_are_sent_with_a_version()
    {
        using var shop = Start();
        var requests = RecordKeyChanges(shop);
        Commit(shop, static jobs => jobs.RemoveKeyOverride("q", "acme"));
        Commit(shop, static jobs => jobs.SetKeyOverride("q", "acme", new() { Weight = 5 }));
        Commit(shop, static jobs => jobs.PauseKey("q", "acme"));
        Commit(shop, static jobs => jobs.ResumeKey("q", "acme"));
        Commit(shop, static jobs => jobs.RemoveKeyOverride("other", "acme"));

        Assert.Equal(3, Relay(shop));

        Assert.Collection(
            requests,
            static first => Assert.True(first is V1.PutKeyOverrideRequest { Limits.Weight: 5, Version: > 0 }),
            static second => Assert.True(
                second is V1.ResumeKeyRequest { Source: V1.PauseSource.Application, Version: > 0 }),
            static third => Assert.True(third is V1.DeleteKeyOverrideRequest { Queue: "other", Version: > 0 }));
    }

    [Fact]
    public void The_duration_of_a_pause_counts_from_when_it_is_recorded()
    {
        using var shop = Start();
        var requests = RecordKeyChanges(shop);
        var end = shop.Now.AddHours(1);
        Commit(shop, static jobs => jobs.PauseKey("q", "acme", TimeSpan.FromHours(1), "unpaid"));

        shop.Pass(TimeSpan.FromSeconds(2));
        Relay(shop);

        var pause = Assert.IsType<V1.PauseKeyRequest>(Assert.Single(requests));
        Assert.Equal((end, "unpaid", true), (pause.Until.ToDateTimeOffset(), pause.Note, pause.Version > 0));
    }

    [Theory]
    [InlineData(StatusCode.FailedPrecondition, ErrorReasons.FeatureNotEnabled)]
    [InlineData(StatusCode.Unimplemented, ErrorReasons.NotSupported)]
    public void Key_changes_wait_for_a_cluster_upgrade_without_blocking_jobs(StatusCode code, string reason)
    {
        using var shop = Start();
        Commit(shop, static jobs =>
        {
            for (var number = 0; number < 300; number++)
            {
                jobs.PauseKey("q", $"{number}");
            }
        });
        Place(shop, 7);
        shop.Cluster.Serve = call =>
            call.Method == "SubmitJobs" ? Accept(call) : throw FakeCluster.Error(code, reason);

        Assert.Equal(1, Relay(shop));
        Assert.Equal(reason, Assert.Throws<SchedException>(() => Relay(shop)).Reason);

        var requests = RecordKeyChanges(shop);
        Relay(shop);
        Relay(shop);
        Assert.Equal((300, 0), (requests.Count, Count("sched_outbox")));
    }

    [Fact]
    public void A_row_from_a_newer_application_version_stays_pending_and_fails_the_health_check()
    {
        using var shop = Start();
        Place(shop, 1);
        Run("UPDATE sched_outbox SET operation = x'3F'");
        Place(shop, 2);
        var relay = new OutboxRelay(shop.Get<Outbox>().Databases[0], shop.Get<SchedClient>(), shop.Log);

        shop.Run(() => relay.RunAsync(new CancellationToken(canceled: true)));

        Assert.Equal(["""order-placed {"number":2}"""], _submitted);
        Assert.Equal(1, Count("sched_outbox WHERE rejected IS NULL"));
        Assert.Equal(HealthStatus.Degraded, Health(shop).Status);
    }

    [Fact]
    public void A_corrupt_row_is_rejected_only_once()
    {
        using var shop = Start();
        Place(shop, 1);
        Run("UPDATE sched_outbox SET operation = x'FF'");

        Assert.Equal((1, 0), (Relay(shop), Relay(shop)));
    }

    [Fact]
    public void A_removal_or_resume_in_a_missing_queue_succeeds()
    {
        using var shop = Start();
        Commit(shop, static jobs => jobs.RemoveKeyOverride("q", "acme"));
        Commit(shop, static jobs => jobs.ResumeKey("q", "acme"));
        shop.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.NotFound, ErrorReasons.QueueNotFound);

        Relay(shop);

        Assert.Equal(0, Count("sched_outbox"));
    }

    [Fact]
    public void An_invalid_key_change_is_rejected_when_it_is_recorded()
    {
        using var shop = Start();
        var jobs = shop.Get<IJobClient>().RecordTo(static _ => Assert.Fail());
        static string FieldOf(Action record) => Assert.Single(Assert.Throws<SchedException>(record).Fields).Path;

        Assert.Equal("limits", FieldOf(() => jobs.SetKeyOverride("q", "acme", new())));
        Assert.Equal("limits.weight", FieldOf(() => jobs.SetKeyOverride("q", "acme", new() { Weight = 101 })));
        Assert.Equal("key", FieldOf(() => jobs.ResumeKey("q", new string('k', 129))));
        Assert.Equal("note", FieldOf(() => jobs.PauseKey("q", "acme", note: new string('n', 201))));
        Assert.Equal("duration", FieldOf(() => jobs.PauseKey("q", "acme", TimeSpan.Zero)));
        Assert.Equal("until", FieldOf(() => jobs.PauseKey("q", "acme", shop.Now.AddDays(367))));
    }

    private static List<object> RecordKeyChanges(FakeApplication shop)
    {
        var requests = new List<object>();
        shop.Cluster.Serve = call =>
        {
            requests.Add(call.Request<object>());
            return new V1.ChangeKeyResponse();
        };
        return requests;
    }
}
