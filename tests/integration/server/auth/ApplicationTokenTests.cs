using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A .NET application with the token that docs/operate/authentication.md recommends.</summary>
[Collection(nameof(AuthNamespace))]
public sealed class ApplicationTokenTests(AuthCluster cluster, AuthNamespace space)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_application_needs_only_the_app_role()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "shop-web" });
        builder.Configuration["Sched:Token"] = await space.TokenAsync("shop-web", V1.Role.App);
        builder.Configuration["Sched:Endpoints"] = string.Join(
            ',', cluster.Nodes.Nodes.Select(static node => $"http://{node.Address}"));
        var done = new TaskCompletionSource<string>();
        builder.Services.AddSingleton(done);
        var limits = new QueueLimits
        {
            MaxConcurrency = 1,
            Rate = new RateLimit { Count = 20, Burst = 3 },
            MaxConcurrencyPerKey = 4,
            KeyRate = new RateLimit { Count = 500, Period = TimeSpan.FromMinutes(1) },
        };
        builder.AddSched(
            new JobCatalog().Add<Greeter, Greeting>().Add<Report>(ScheduleTimes.Daily(new TimeOnly(3, 0))),
            sched => sched.Queues["greetings"] = new QueueOptions
            {
                MaxConcurrency = limits.MaxConcurrency,
                Rate = limits.Rate,
                MaxConcurrencyPerKey = limits.MaxConcurrencyPerKey,
                KeyRate = limits.KeyRate,
            });
        using var shop = builder.Build();
        await shop.StartAsync(Stop);
        var jobs = shop.Services.GetRequiredService<IJobClient>();
        var client = shop.Services.GetRequiredService<SchedClient>();

        await jobs.EnqueueAsync(new Greeting("Anna"), cancellationToken: Stop);
        Assert.Equal("Anna", await done.Task.WaitAsync(Stop));

        await client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = "chosen",
                Times = ScheduleTimes.Daily(new TimeOnly(4, 0)),
                Job = jobs.JobFor(new Greeting("Bert")),
            },
            Stop);
        await Eventually.HoldsAsync(
            async () => (await client.Schedules.ListAsync(cancellationToken: Stop).CountAsync(Stop)) == 2
                && (await space.Connect(cluster.Nodes[0].Token).Admin.ListQueuesAsync(Stop))
                    .Any(queue => queue.Name == "greetings" && queue.DeclaredLimits == limits),
            "the schedules and the rules are there");

        var health = await shop.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Stop);
        Assert.Equal(HealthStatus.Healthy, health.Status);
        await shop.StopAsync(Stop);
    }

    [Fact]
    public async Task An_application_changes_only_its_own_jobs_and_has_its_own_versions()
    {
        using var owner = space.Connect(await space.TokenAsync("key-owner", V1.Role.App));
        using var other = space.Connect(await space.TokenAsync("key-other", V1.Role.Submit));
        using var operate = space.Connect(await space.TokenAsync("key-operator", V1.Role.Operate));
        var job = new JobRequest { Type = "remind", Queue = "reminders", Delay = TimeSpan.FromDays(1) };
        await other.CancelByUniqueKeyAsync("k", long.MaxValue, Stop);

        var first = await owner.SetByUniqueKeyAsync("k", job, version: 1, Stop);
        Assert.Equal(JobState.Scheduled, first.State);
        await owner.RescheduleAsync(first.Id, TimeSpan.FromDays(2), cancellationToken: Stop);

        await RejectedAsync(ErrorReasons.PermissionDenied, other.SetByUniqueKeyAsync("k", job, Stop));
        await RejectedAsync(ErrorReasons.PermissionDenied, other.CancelByUniqueKeyAsync("k", Stop));
        await RejectedAsync(
            ErrorReasons.JobNotFound, other.RescheduleAsync(first.Id, TimeSpan.Zero, cancellationToken: Stop));
        Assert.Equal(first.Id, Assert.Single((await owner.CancelByUniqueKeyAsync("k", version: 2, Stop)).Jobs).Id);

        var second = await owner.SetByUniqueKeyAsync("k", job, version: 3, Stop);
        Assert.Equal(second.Id, Assert.Single((await operate.CancelByUniqueKeyAsync("k", Stop)).Jobs).Id);

        // A rotated token has the same name, and therefore the same keys and versions.
        await owner.SetByUniqueKeyAsync("k", job, version: 5, Stop);
        var replacement = await operate.SetByUniqueKeyAsync("k", job, Stop);
        using var rotated = space.Connect(await space.TokenAsync("key-owner", V1.Role.App));
        Assert.Empty((await rotated.CancelByUniqueKeyAsync("k", version: 4, Stop)).Jobs);
        Assert.Equal(
            replacement.Id, Assert.Single((await rotated.CancelByUniqueKeyAsync("k", version: 6, Stop)).Jobs).Id);

        static async Task RejectedAsync(string reason, Task call) =>
            Assert.Equal(reason, (await Assert.ThrowsAsync<SchedException>(() => call)).Reason);
    }

    [Fact]
    public async Task An_application_reads_the_payload_of_its_own_schedule_so_that_an_update_keeps_it()
    {
        var token = await space.TokenAsync("payload-owner", V1.Role.App);
        using var reader = space.Connect(await space.TokenAsync("payload-reader", V1.Role.Read));
        foreach (var node in cluster.Nodes.Nodes)
        {
            using var owner = space.Connect(token, node: node);
            var job = new JobRequest { Type = "t", Payload = "kept"u8.ToArray() };
            await owner.Schedules.PutAsync(new() { Name = "own", Times = new() { Manual = true }, Job = job }, Stop);

            await owner.Schedules.UpdateAsync("own", static old => old with { Runbook = "changed" }, Stop);

            var listed = Assert.Single(await owner.Schedules.ListAsync(cancellationToken: Stop).ToListAsync(Stop));
            Assert.Equal("kept"u8, listed.Request.Job.Payload.Span);
            Assert.True((await reader.Schedules.GetAsync("own", Stop)).Request.Job.Payload.IsEmpty);
        }
    }

    [Job(Queue = "greetings")]
    private sealed record Greeting(string Name);

    private sealed class Greeter(TaskCompletionSource<string> done) : IJob<Greeting>
    {
        public Task RunAsync(Greeting message, JobContext job, CancellationToken cancellationToken)
        {
            done.TrySetResult(message.Name);
            return Task.CompletedTask;
        }
    }

    private sealed class Report : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
