using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Listing, counting and bulk operations on failed and finished jobs, on a real node.</summary>
[Collection(nameof(OneNode))]
public sealed class HistoryTests(OneNode shared)
{
    private readonly ScheddNode _node = shared.Node;

    [Fact]
    public async Task The_failed_filter_matches_retrying_and_dead_jobs()
    {
        await FailAsync("lost", 5, "connection refused (10.0.0.{0}:25)", new RetryPolicy { MaxAttempts = 1 });
        await FailAsync("lost", 3, "mailbox full", new RetryPolicy());

        Assert.Equal(8, (await ListAsync(new JobFilter { Queue = "lost", Failed = true })).Count);
        Assert.Equal(5, (await ListAsync(new JobFilter { Queue = "lost", States = { JobState.Dead } })).Count);
        var rejected = await ListAsync(new JobFilter { Queue = "lost", Text = "REFUSED" });
        Assert.Equal(5, rejected.Count);
        Assert.All(rejected, static job => Assert.Equal("mail", job.Spec.Type));
        Assert.All(rejected, static job => Assert.NotNull(job.FailedAt));
        Assert.Equal(8, (await _node.Api.ListQueuesAsync()).Queues.Single(queue => queue.Name == "lost").Failed);
        Assert.Empty(await ListAsync(new JobFilter { Queue = "lost", Failed = true, Type = "other" }));
    }

    [Fact]
    public async Task Jobs_that_never_started_are_listed_as_failed_and_do_not_run_again()
    {
        // Submit this job before any worker connects, so that no worker can ever lease it.
        await _node.Api.SubmitAsync(new JobSpec
        {
            Id = "never",
            Type = "mail",
            Queue = "never",
            StartDeadline = TimeSpan.FromMilliseconds(1).ToDuration(),
        });
        await Eventually.HoldsAsync(
            async () => (await _node.Api.GetAsync("never")).State == JobState.Expired, "the job has expired");
        await FailAsync("never", 2, "away", new RetryPolicy { MaxAttempts = 1 });

        var filter = new JobFilter { Queue = "never", Failed = true };
        var failed = await ListAsync(filter);
        Assert.Equal(["", "", "never"], failed.Select(static job => job.State == JobState.Expired ? job.Spec.Id : ""));
        Assert.StartsWith("Never started: ", failed[^1].Error, StringComparison.Ordinal);
        var counts = await _node.Api.CountAsync(filter);
        Assert.Equal(3, counts.SelectMany(static page => page.States).Sum(static state => state.Count));
        Assert.Equal(3, counts.SelectMany(static page => page.Errors).Sum(static group => group.Count));

        var change = await _node.Api.ChangeAsync(
            new StartBulkOperationRequest { Id = "never", Filter = filter, Requeue = new BulkRequeue() });
        var ended = await WhenDoneAsync(change.Id);
        Assert.Equal((2, 0), (ended.Changed, ended.Rejected));
        Assert.Equal("never", Assert.Single(await ListAsync(filter)).Spec.Id);
    }

    [Fact]
    public async Task Errors_that_differ_only_in_numbers_form_one_group()
    {
        await FailAsync("groups", 5, "connection refused (10.0.0.{0}:25)\n  at Mail.Send()", new RetryPolicy());
        await FailAsync("groups", 2, "mailbox full", new RetryPolicy { MaxAttempts = 1 });

        var groups = (await _node.Api.CountAsync(new JobFilter { Queue = "groups", Failed = true }))
            .SelectMany(static page => page.Errors).ToList();

        Assert.Equal([5, 2], groups.Select(static group => group.Count));
        Assert.StartsWith("connection refused", groups[0].Error, StringComparison.Ordinal);
        Assert.DoesNotContain("at Mail", groups[0].Error, StringComparison.Ordinal);
        var found = await ListAsync(new JobFilter { Queue = "groups", Fingerprint = groups[1].Fingerprint });
        Assert.All(found, static job => Assert.Equal("mailbox full", job.Error));
        Assert.Equal(2, found.Count);
    }

    [Fact]
    public async Task An_error_group_starts_at_the_first_attempt_with_that_error()
    {
        using var worker = await OpenAsync("since");
        var pause = TimeSpan.FromMilliseconds(1).ToDuration();
        var retry = new RetryPolicy { MaxAttempts = 4, Delays = { pause } };
        await _node.Api.SubmitAsync(new JobSpec { Id = "since", Type = "mail", Queue = "since", Retry = retry });
        foreach (var error in new[] { "timeout", "rejected by 10.0.0.1", "timeout", "rejected by 10.0.0.2" })
        {
            await AckAsync(worker, 1, AckKind.AckRetry, error);
        }

        // Other tests may have finished many jobs, so this job may not be on the first page.
        var pages = await _node.Api.CountAsync(new JobFilter { Queue = "since" });
        var group = Assert.Single(pages.SelectMany(static page => page.Errors));

        var job = await _node.Api.GetAsync("since");
        var first = job.History.Single(static attempt => attempt.Error == "rejected by 10.0.0.1");
        Assert.Equal((1, first.FinishedAt, job.FinishedAt), (group.Count, group.FirstAt, group.LastAt));
    }

    [Fact]
    public async Task Finished_jobs_are_paginated_newest_first()
    {
        await EndAsync("pages", 30, AckKind.AckSuccess, "", new RetryPolicy());

        var jobs = await ListAsync(new JobFilter { Queue = "pages" }, pageSize: 7);

        Assert.Equal(30, jobs.Select(static job => job.Spec.Id).Distinct().Count());
        Assert.Equal(30, jobs.Count);
        var ends = jobs.ConvertAll(static job => job.FinishedAt);
        Assert.Equal(ends.OrderDescending(), ends);
        Assert.Empty(await ListAsync(new JobFilter { Queue = "pages", Until = ends[^1] }));
        Assert.All(jobs, static job => Assert.Equal("tester", job.Worker));
    }

    [Fact]
    public async Task One_bulk_operation_requeues_all_failed_jobs()
    {
        await FailAsync("again", 300, "away", new RetryPolicy { MaxAttempts = 1 });
        await FailAsync("again", 40, "away", new RetryPolicy());

        var request = new StartBulkOperationRequest
        {
            Id = "again",
            Filter = new JobFilter { Queue = "again" },
            Requeue = new BulkRequeue(),
        };
        var started = await _node.Api.ChangeAsync(request);
        Assert.Equal("again", (await _node.Api.ChangeAsync(request)).Id);
        var ended = await WhenDoneAsync(started.Id);

        Assert.Equal((340, 0), (ended.Changed, ended.Rejected));
        Assert.Empty(await ListAsync(new JobFilter { Queue = "again", Failed = true }));
        Assert.Equal(340, (await ListAsync(new JobFilter { Queue = "again", States = { JobState.Ready } })).Count);
    }

    [Fact]
    public async Task Jobs_from_many_queues_are_requeued_in_failure_order()
    {
        // Fail more jobs than a bulk operation can process in one step.
        var failed = new List<long>();
        for (var i = 0; i < 5; i++)
        {
            failed.AddRange(await FailAsync($"many{i}", 210, "many are away", new RetryPolicy { MaxAttempts = 1 }));
        }

        var again = new StartBulkOperationRequest
        {
            Id = "many",
            Filter = new JobFilter { Text = "many are away" },
            Requeue = new BulkRequeue(),
        };
        await _node.Api.ChangeAsync(again);
        Assert.Equal(failed.Count, (await WhenDoneAsync(again.Id)).Changed);

        using var worker = await OpenAsync("many4");
        var leased = new List<long>();
        while (leased.Count < 210)
        {
            leased.AddRange((await worker.LeasesAsync()).Leases.Select(static lease => lease.JobSeq));
        }

        Assert.Equal(failed[^210..], leased);
    }

    [Fact]
    public async Task An_equivalent_filter_identifies_the_same_bulk_operation()
    {
        var first = new StartBulkOperationRequest
        {
            Id = "equal",
            Filter = new JobFilter
            {
                Labels = { ["a"] = "1", ["b"] = "2" },
                States = { JobState.Ready, JobState.Dead },
            },
            Delete = new BulkDelete(),
        };
        var second = first.Clone();
        second.Filter = new JobFilter
        {
            Labels = { ["b"] = "2", ["a"] = "1" },
            States = { JobState.Dead, JobState.Ready, JobState.Dead },
        };

        Assert.Equal("equal", (await _node.Api.ChangeAsync(first)).Id);
        Assert.Equal("equal", (await _node.Api.ChangeAsync(second)).Id);
    }

    [Fact]
    public async Task A_filter_with_an_unknown_field_is_rejected()
    {
        // A filter with a field that this server does not know (field 99, value 1), as a newer client might send.
        var filter = JobFilter.Parser.ParseFrom([0x98, 0x06, 0x01]);

        var rejection = await Rejection.OfAsync(_node.Api.ChangeAsync(
            new StartBulkOperationRequest { Id = "newer", Filter = filter, Delete = new BulkDelete() }));

        Assert.Equal("UNKNOWN_FIELD", rejection.Reason);
    }

    [Fact]
    public async Task A_worker_message_with_an_unknown_field_ends_the_stream()
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "newer" } });

        await worker.SendAsync(new WorkerMessage { KeepAlive = KeepAlive.Parser.ParseFrom([0x98, 0x06, 0x01]) });

        Assert.Equal("UNKNOWN_FIELD", (await worker.EndAsync())?.Reason);
    }

    [Fact]
    public async Task A_request_lists_a_schedule_or_a_change_only_once()
    {
        var put = new PutSchedule
        {
            Schedule = new ScheduleSpec
            {
                Name = "once",
                Times = new ScheduleTimes { Cron = { "0 2 * * *" } },
                Job = new JobSpec { Type = "x" },
            },
        };
        var created = (await _node.Api.PutOneAsync(put)).Changed.Change;

        var results = await _node.Api.UndoAsync(created, created, "0");

        Assert.Null(results[0].Error);
        Assert.All(results.Skip(1), static result => Assert.Equal("INVALID_FIELD", result.Error.Reason));
    }

    [Fact]
    public async Task Cancelling_failed_jobs_includes_dead_jobs()
    {
        await FailAsync("ended", 2, "away", new RetryPolicy { MaxAttempts = 1 });
        await FailAsync("ended", 1, "away", new RetryPolicy());

        var filter = new JobFilter { Queue = "ended", Failed = true };
        await _node.Api.ChangeAsync(
            new StartBulkOperationRequest { Id = "ended", Filter = filter, Cancel = new BulkCancel() });

        Assert.Equal((3, 0), ((await WhenDoneAsync("ended")).Changed, (await ListAsync(filter)).Count));
    }

    [Fact]
    public async Task A_page_of_long_errors_fits_into_a_message_between_nodes()
    {
        await FailAsync("long", 600, new string('x', 4_900), new RetryPolicy(), payloadBytes: 6_000);

        var page = await _node.Api.ListAsync(
            new ListJobsRequest { Filter = new JobFilter { Queue = "long", Failed = true }, PageSize = 1_000 });

        Assert.InRange(page.CalculateSize(), 1 << 20, 4 << 20);
        Assert.NotEmpty(page.NextPageToken);
    }

    [Fact]
    public async Task Deleted_jobs_are_not_counted()
    {
        await EndAsync("less", 3, AckKind.AckSuccess, "", new RetryPolicy());
        var filter = new JobFilter { Queue = "less", States = { JobState.Succeeded } };
        await _node.Api.DeleteJobsAsync((await ListAsync(filter))[0].Spec.Id);

        Assert.Equal(2, (await ListAsync(filter)).Count);
        var count = Assert.Single(await _node.Api.CountAsync(filter, withErrors: false));
        Assert.Equal(2, Assert.Single(count.States).Count);
    }

    [Fact]
    public async Task A_deleted_job_shows_neither_its_payload_nor_its_error()
    {
        await FailAsync("secret", 1, "the password was wrong", new RetryPolicy { MaxAttempts = 1 });
        var id = (await ListAsync(new JobFilter { Queue = "secret" })).Single().Spec.Id;

        Assert.Null((await _node.Api.DeleteJobsAsync(id)).Results[0].Error);

        var job = await _node.Api.GetAsync(id);
        Assert.True(job.Deleted);
        Assert.Equal((JobState.Cancelled, "", ByteString.Empty), (job.State, job.Error, job.Spec.Payload));
        Assert.Empty(job.History);
        Assert.Empty(await ListAsync(new JobFilter { Queue = "secret" }));
    }

    [Fact]
    public async Task A_schedules_runs_report_their_outcomes()
    {
        using var worker = await OpenAsync("nightly");
        await _node.Api.PutOneAsync(new PutSchedule
        {
            Schedule = new ScheduleSpec
            {
                Name = "nightly",
                Times = new ScheduleTimes { Every = { "1s" } },
                Job = new JobSpec { Type = "backup", Queue = "nightly", Retry = new RetryPolicy { MaxAttempts = 1 } },
            },
        });
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess);
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckFail);

        var ended = new JobFilter { Schedule = "nightly", States = { JobState.Succeeded, JobState.Dead } };
        var runs = await ListAsync(ended);

        Assert.Equal([JobState.Dead, JobState.Succeeded], runs.Select(static run => run.State));
        Assert.All(runs, static run => Assert.Equal(("nightly", 1), (run.Schedule, run.Attempts)));
        Assert.All(runs, static run => Assert.Equal("tester", run.Worker));

        // Undoing the deletion restores the schedule and its runs. Page tokens must still work, whether they were
        // issued before or after the deletion.
        var before = await FirstAsync(ended);
        var deleted = Assert.Single((await _node.Api.DeleteAsync("nightly")).Results).Changed.Change;
        Assert.Equal(runs[1], await NextAsync(before));
        var meanwhile = await FirstAsync(ended);
        Assert.Null(Assert.Single(await _node.Api.UndoAsync(deleted)).Error);
        Assert.Equal(runs[1], await NextAsync(meanwhile));
        Assert.Equal(runs, await ListAsync(ended));
        Assert.Equal(runs[..1], await ListAsync(new JobFilter { Schedule = "nightly", Failed = true }));
    }

    private async Task<ListJobsRequest> FirstAsync(JobFilter filter)
    {
        var request = new ListJobsRequest { Filter = filter, PageSize = 1 };
        request.PageToken = (await _node.Api.ListAsync(request)).NextPageToken;
        return request;
    }

    // Returns the next job of a listing. Skips empty pages, because an empty page does not mean that the listing has
    // ended.
    private async Task<Job> NextAsync(ListJobsRequest request)
    {
        while (true)
        {
            var page = await _node.Api.ListAsync(request);
            if (page.Jobs.Count > 0)
            {
                return Assert.Single(page.Jobs);
            }

            request.PageToken = page.NextPageToken;
        }
    }

    private async Task<List<Job>> ListAsync(JobFilter filter, int pageSize = 100)
    {
        var (jobs, request) = (new List<Job>(), new ListJobsRequest { Filter = filter, PageSize = pageSize });
        do
        {
            var page = await _node.Api.ListAsync(request);
            jobs.AddRange(page.Jobs);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        return jobs;
    }

    private async Task<BulkOperation> WhenDoneAsync(string id)
    {
        while (true)
        {
            var change = await _node.Api.GetChangeAsync(id);
            if (change.State != BulkState.BulkRunning)
            {
                return change;
            }
        }
    }

    private Task<List<long>> FailAsync(
        string queue, int count, string error, RetryPolicy retry, int payloadBytes = 10) =>
        EndAsync(queue, count, AckKind.AckRetry, error, retry, payloadBytes);

    /// <summary>Submits jobs and acks one attempt of each. Returns the jobs in ack order.</summary>
    private async Task<List<long>> EndAsync(
        string queue, int count, AckKind ack, string error, RetryPolicy retry, int payloadBytes = 10)
    {
        using var worker = await OpenAsync(queue);
        await _node.Api.SubmitManyAsync(Enumerable.Range(0, count).Select(_ => new JobSpec
        {
            Type = "mail",
            Queue = queue,
            Payload = ByteString.CopyFromUtf8(new string('a', payloadBytes)),
            Retry = retry,
        }));
        return await AckAsync(worker, count, ack, error);
    }

    private static async Task<List<long>> AckAsync(TestWorker worker, int count, AckKind ackKind, string error)
    {
        var acks = await worker.PrepareAcksAsync(count, ackKind);
        foreach (var ack in acks.Items)
        {
            ack.Error = error.Replace("{0}", $"{ack.JobSeq}", StringComparison.Ordinal);
        }

        await worker.AckAsync(acks);
        return [.. acks.Items.Select(static ack => ack.JobSeq)];
    }

    private async Task<TestWorker> OpenAsync(string queue)
    {
        var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { queue }, Worker = "tester" });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1_000 } });
        return worker;
    }
}
