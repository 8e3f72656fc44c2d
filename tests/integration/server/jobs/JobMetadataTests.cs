using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;
using FollowUp = Sched.V1.JobSpec;
using JobFilter = Sched.V1.JobFilter;
using JobState = Sched.V1.JobState;
using ScheduleTimes = Sched.V1.ScheduleTimes;

namespace Sched.Tests.Integration.Server;

/// <summary>Metadata in list responses: why a queue is stalled, who changed jobs, and which follow-up ran.</summary>
[Collection(nameof(OneNode))]
public sealed class JobMetadataTests(OneNode shared)
{
    private readonly Api _api = shared.Node.Api;

    [Fact]
    public async Task A_queue_reports_the_wait_reason_of_its_next_job()
    {
        await _api.SubmitAsync(new JobSpec { Id = "stands", Type = "t", Queue = "stands" });

        var queue = await FindAsync("stands");
        Assert.Equal((await _api.GetAsync("stands")).WaitReason, queue.WaitReason);
        MessageAssert.Has(queue.WaitReason, "schedctl worker run --queue stands");
        Assert.Null(queue.TypicalDuration);

        using var worker = await OpenAsync("stands");
        await worker.LeasesAsync();
        Assert.Equal("", (await FindAsync("stands")).WaitReason);

        await _api.SubmitAsync(new JobSpec { Type = "t", Queue = "stands" });

        // The wait reason reports one busy worker with one slot. It suggests no command, because no queue limit is
        // involved.
        var busy = (await FindAsync("stands")).WaitReason;
        MessageAssert.Has(busy, "stands");
        Assert.Equal(["1", "1"], MessageData.Numbers(busy));
        Assert.DoesNotContain("schedctl", busy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_queue_reports_consecutive_failures_and_the_last_error()
    {
        using var worker = await OpenAsync("unlucky");
        await RunAsync(worker, "unlucky", AckKind.AckRetry, "no such host\n  at line 1");
        await RunAsync(worker, "unlucky", AckKind.AckFail, "disk full");
        var queue = await FindAsync("unlucky");
        Assert.Equal((2, "disk full"), (queue.ConsecutiveFailures, queue.LastError));

        await RunAsync(worker, "unlucky", AckKind.AckRetry, "no such host\n  at line 1");
        queue = await FindAsync("unlucky");
        Assert.Equal((3, "no such host"), (queue.ConsecutiveFailures, queue.LastError));

        await RunAsync(worker, "unlucky", AckKind.AckSuccess, "");
        queue = await FindAsync("unlucky");
        Assert.Equal((0, ""), (queue.ConsecutiveFailures, queue.LastError));
        Assert.NotNull(queue.TypicalDuration);
        Assert.Null(queue.RecoveredAt);

        for (var i = 0; i < 5; i++)
        {
            await RunAsync(worker, "unlucky", AckKind.AckFail, "disk full");
        }

        await RunAsync(worker, "unlucky", AckKind.AckSuccess, "");
        queue = await FindAsync("unlucky");
        Assert.Equal(queue.LastSuccess, queue.RecoveredAt);
    }

    [Fact]
    public async Task An_error_group_reports_how_many_jobs_are_retrying_and_until_when()
    {
        using var worker = await OpenAsync("tries");
        await RunAsync(worker, "tries", AckKind.AckFail, "mailbox 1 is full");
        await RunAsync(worker, "tries", AckKind.AckRetry, "mailbox 2 is full");
        var waiting = await RunAsync(worker, "tries", AckKind.AckRetry, "mailbox 3 is full");

        var pages = await _api.CountAsync(new JobFilter { Queue = "tries", Failed = true });
        var groups = pages.SelectMany(static page => page.Errors).ToList();

        Assert.Equal(
            [(JobState.Scheduled, 2), (JobState.Dead, 1)],
            groups.SelectMany(static group => group.States).Select(static state => (state.State, state.Count)));
        var until = groups.Max(static group => group.LastAttemptAt);
        var minute = Duration.FromTimeSpan(TimeSpan.FromMinutes(1));
        Assert.True(until >= (await _api.GetAsync(waiting)).LastAttemptAt - minute);
    }

    [Fact]
    public async Task A_bulk_operation_reports_who_started_it_and_its_job_count()
    {
        await _api.SubmitManyAsync(Enumerable.Range(0, 7).Select(
            static i => new JobSpec { Id = $"counted-{i}", Type = "t", Queue = "counted" }));
        var request = new StartBulkOperationRequest
        {
            Id = "counted",
            Filter = new JobFilter { Queue = "counted", Type = "t" },
            Cancel = new BulkCancel(),
        };

        var change = await _api.ChangeAsync(request);

        Assert.Equal(7, change.Total);
        Assert.Contains("127.0.0.1", change.StartedBy, StringComparison.Ordinal);
        Assert.Equal(change.StartedBy, (await _api.GetChangeAsync("counted")).StartedBy);
    }

    [Fact]
    public async Task A_job_references_its_follow_up()
    {
        using var worker = await OpenAsync("followed");
        var first = await RunAsync(worker, "followed", AckKind.AckSuccess, "", new FollowUp { Type = "next" });
        await Eventually.HoldsAsync(
            async () => (await _api.GetAsync((await _api.GetAsync(first)).FollowedBy)).Spec.Type == "next",
            "the follow-up is there");

        var last = await RunAsync(worker, "followed", AckKind.AckSuccess, "");
        Assert.Equal("", (await _api.GetAsync(last)).FollowedBy);
    }

    [Fact]
    public async Task A_follow_up_of_a_run_receives_the_schedule_and_the_runs_outcome()
    {
        using var worker = await OpenAsync("parents");
        var schedule = new ScheduleSpec
        {
            Name = "parents",
            Times = new ScheduleTimes { Every = { "8760h" } },
            Job = new JobSpec
            {
                Type = "backup",
                Queue = "parents",
                OnDead = new FollowUp { Type = "tell", Queue = "told" },
            },
        };
        Assert.Null((await _api.PutOneAsync(new PutSchedule { Schedule = schedule })).Error);
        var run = await _api.GetAsync((await _api.TriggerAsync("parents", "parents")).Id);
        await AckAsync(worker, AckKind.AckFail, "disk full");
        await Eventually.HoldsAsync(
            async () => (await _api.GetAsync(run.Spec.Id)).FollowedBy.Length > 0, "the job is followed");

        var next = await _api.GetAsync((await _api.GetAsync(run.Spec.Id)).FollowedBy);
        Assert.Equal(
            new SortedDictionary<string, string>
            {
                ["sched-parent"] = run.Spec.Id,
                ["sched-parent-error"] = "disk full",
                ["sched-parent-fire-time"] = run.ScheduledFireTime.ToDateTimeOffset().ToString(
                    "yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", System.Globalization.CultureInfo.InvariantCulture),
                ["sched-parent-queue"] = "parents",
                ["sched-parent-schedule"] = "parents",
                ["sched-parent-state"] = "DEAD",
                ["sched-parent-type"] = "backup",
            },
            new SortedDictionary<string, string>(next.Spec.Headers));
    }

    [Fact]
    public async Task All_attempts_of_a_job_can_be_listed()
    {
        const int failures = 120;
        var pause = Duration.FromTimeSpan(TimeSpan.FromMilliseconds(1));
        using var worker = await OpenAsync("stubborn");
        await _api.SubmitAsync(new JobSpec
        {
            Id = "stubborn",
            Type = "t",
            Queue = "stubborn",
            Retry = new() { MaxAttempts = 1_000, Delays = { pause } },
        });
        for (var i = 1; i <= failures; i++)
        {
            await AckAsync(worker, AckKind.AckRetry, $"failure {i}");
        }

        using var client = new SchedClient(
            new SchedClientOptions { Endpoints = [$"http://{shared.Node.Address}"] });
        var attempts = await client.ListAttemptsAsync("stubborn", TestContext.Current.CancellationToken)
            .ToListAsync(TestContext.Current.CancellationToken);

        Assert.Equal(16, (await _api.GetAsync("stubborn")).History.Count);
        Assert.Equal(
            Enumerable.Range(1, failures).Reverse().Select(static i => $"failure {i}"),
            attempts.Select(static attempt => attempt.Error));
    }

    private async Task<Queue> FindAsync(string name) =>
        (await _api.ListQueuesAsync()).Queues.Single(queue => queue.Name == name);

    private async Task<TestWorker> OpenAsync(string queue)
    {
        var worker = await TestWorker.OpenAsync(shared.Node, new Hello { Queues = { queue }, Worker = "w" });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        return worker;
    }

    private async Task<string> RunAsync(
        TestWorker worker, string queue, AckKind ack, string error, FollowUp? next = null)
    {
        var job = await _api.SubmitAsync(new JobSpec { Type = "t", Queue = queue, OnSuccess = next });
        await AckAsync(worker, ack, error);
        return job.Id;
    }

    private static async Task AckAsync(TestWorker worker, AckKind ack, string error)
    {
        var leases = await worker.LeasesAsync();
        Assert.Empty(await worker.AckAsync(new AckBlock
        {
            Items =
            {
                new AckItem
                {
                    JobSeq = leases.Leases[0].JobSeq,
                    FencingToken = TestWorker.TokenOf(leases, 0),
                    Kind = ack,
                    Error = error,
                },
            },
        }));
    }
}
