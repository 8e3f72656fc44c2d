using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Creating and updating schedules over gRPC.</summary>
[Collection(nameof(OneNode))]
public sealed class ScheduleTests(OneNode shared)
{
    private readonly Api _api = shared.Node.Api;

    [Fact]
    public async Task An_update_mask_changes_only_the_named_fields()
    {
        var there = Daily("masked");
        there.Policy = new SchedulePolicy { Overlap = Overlap.AllowAll, MaxRuns = 7 };
        there.Labels["team"] = "a";
        await _api.PutOneAsync(new PutSchedule { Schedule = there });

        var change = new ScheduleSpec
        {
            Name = "masked",
            Times = new ScheduleTimes { Cron = { "0 4 * * *" } },
            Policy = new SchedulePolicy { Misfire = Misfire.Skip, MaxRuns = 9 },
        };
        var mask = FieldMask.FromString("times.cron,policy.misfire");
        var changed = await _api.PutOneAsync(new PutSchedule { Schedule = change, UpdateMask = mask });

        var spec = (await _api.GetScheduleAsync("masked")).Spec;
        Assert.False(changed.Changed.Unchanged);
        Assert.Equal(["0 4 * * *"], spec.Times.Cron);
        Assert.Equal("Europe/Berlin", spec.Times.TimeZone);
        Assert.Equal(
            (Overlap.AllowAll, Misfire.Skip, 7), (spec.Policy.Overlap, spec.Policy.Misfire, spec.Policy.MaxRuns));
        Assert.Equal(("report", "a"), (spec.Job.Type, spec.Labels["team"]));

        // Putting the same definition again changes nothing.
        Assert.True(
            (await _api.PutOneAsync(new PutSchedule { Schedule = change, UpdateMask = mask })).Changed.Unchanged);
    }

    [Theory]
    [InlineData("masked-2", "times.crown", StatusCode.InvalidArgument, "INVALID_FIELD")]
    [InlineData("masked-2", "paused", StatusCode.InvalidArgument, "INVALID_FIELD")]
    [InlineData("masked-2", "job", StatusCode.InvalidArgument, "INVALID_FIELD")]
    [InlineData("nobody", "times", StatusCode.NotFound, "SCHEDULE_NOT_FOUND")]
    public async Task An_invalid_update_mask_is_rejected(string name, string path, StatusCode code, string reason)
    {
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily("masked-2") });

        var rejected = await _api.PutOneAsync(new PutSchedule
        {
            Schedule = new ScheduleSpec { Name = name, Times = new ScheduleTimes { Cron = { "@daily" } } },
            UpdateMask = new FieldMask { Paths = { path } },
        });

        Assert.Equal((code, reason), (Rejection.Of(rejected.Error).Code, rejected.Error.Reason));
    }

    [Fact]
    public async Task An_etag_prevents_overwriting_another_change()
    {
        var first = await _api.PutOneAsync(new PutSchedule { Schedule = Daily("tagged"), Etag = "none" });
        var other = Daily("tagged");
        other.Times.TimeZone = "UTC";
        await _api.PutOneAsync(new PutSchedule { Schedule = other, Etag = first.Changed.Etag });

        other.Times.TimeZone = "Asia/Tokyo";
        Assert.Equal("ETAG_MISMATCH", await RejectionOf(first.Changed.Etag));
        Assert.Equal("ETAG_MISMATCH", await RejectionOf("none"));
        var schedule = await _api.GetScheduleAsync("tagged");
        Assert.Equal("UTC", schedule.Spec.Times.TimeZone);
        var paused = Assert.Single((await _api.PauseAsync("", "tagged")).Results).Changed;
        Assert.Equal((schedule.Etag, false), (paused.Etag, paused.Created));

        async Task<string> RejectionOf(string etag) =>
            (await _api.PutOneAsync(new PutSchedule { Schedule = other, Etag = etag })).Error.Reason;
    }

    [Fact]
    public async Task A_mask_replaces_labels_and_headers()
    {
        var there = Daily("maps");
        there.Labels["team"] = "a";
        there.Job.Headers["trace"] = "1";
        await _api.PutOneAsync(new PutSchedule { Schedule = there });

        var change = new ScheduleSpec { Name = "maps", Labels = { ["owner"] = "b" }, Job = new JobSpec() };
        change.Job.Labels["kind"] = "c";
        await _api.PutOneAsync(new PutSchedule
        {
            Schedule = change,
            UpdateMask = FieldMask.FromString("labels,job.headers,job.labels"),
        });

        var spec = (await _api.GetScheduleAsync("maps")).Spec;
        Assert.Equal(KeyValuePair.Create("owner", "b"), Assert.Single(spec.Labels));
        Assert.Empty(spec.Job.Headers);
        Assert.Equal(KeyValuePair.Create("kind", "c"), Assert.Single(spec.Job.Labels));
        Assert.Equal("report", spec.Job.Type);
    }

    public static TheoryData<string, string, Action<ScheduleSpec>> Rejected => new()
    {
        { "default", "schedules[0].schedule.times.start", spec => spec.Times.Start = Never },
        { "default", "schedules[0].schedule.times.end", spec => spec.Times.End = Never },
        { "default", "schedules[0].schedule.times.phase", spec => spec.Times.Phase = Never },
        { "closed", "QUEUE_NOT_FOUND", spec => spec.Job.Queue = "missing" },
    };

    private static Timestamp Never => new() { Seconds = long.MaxValue };

    [Theory]
    [MemberData(nameof(Rejected))]
    public async Task Validation_rejects_the_same_requests_as_a_put(
        string space, string about, Action<ScheduleSpec> spoil)
    {
        await shared.CreateClosedNamespaceAsync();
        var put = new PutSchedule { Schedule = Daily("rejected") };
        spoil(put.Schedule);

        var rejected = (await _api.PutOneAsync(put, space)).Error;

        Assert.Equal(rejected, (await _api.ValidateAsync(put, space)).Error);
        Assert.Equal(about, rejected.Fields.Count > 0 ? Rejection.Of(rejected).Field : rejected.Reason);
        Assert.True(rejected.Reason != "QUEUE_NOT_FOUND" || rejected.Metadata["queue"] == "missing");
    }

    [Fact]
    public async Task Validation_enforces_the_namespace_schedule_limit()
    {
        await _api.PutAsync(new PutNamespaceRequest { Name = "two", Limits = new NamespaceLimits { Schedules = 2 } });
        PutSchedule[] three = [.. Enumerable.Range(0, 3).Select(i => new PutSchedule { Schedule = Daily($"s{i}") })];

        var foreseen = await _api.ValidateManyAsync("two", three);
        var put = await _api.PutManyAsync("two", three);

        Assert.Equal(["", "", "QUOTA_EXCEEDED"], put.Select(static result => result.Error?.Reason ?? ""));
        Assert.Equal(put.Select(static result => result.Error), foreseen.Select(static result => result.Error));
    }

    [Fact]
    public async Task The_longest_names_are_accepted_by_every_call()
    {
        var (name, operation) = (new string('n', 100), new string('o', 128));
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily(name) });

        var job = await _api.TriggerAsync(name, operation);
        var backfill = await _api.BackfillAsync(name, operation, Day(1), Day(2));

        Assert.Equal(job.Id, (await _api.GetAsync(job.Id)).Spec.Id);
        Assert.Equal(backfill, (await _api.GetScheduleAsync(backfill)).Spec.Name);
        var rejection = await Rejection.OfAsync(_api.TriggerAsync(name, operation + "o"));
        Assert.Equal("operation_id", rejection.Field);
    }

    [Fact]
    public async Task A_trigger_retried_after_its_run_finished_starts_no_run()
    {
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily("twice", queue: "twice") });
        var first = await _api.TriggerAsync("twice", "a");
        using var worker = await WorkerAsync("twice");
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess);

        var second = await _api.TriggerAsync("twice", "a");

        Assert.Equal((first.Id, true, first.DueAt), (second.Id, second.Duplicate, second.DueAt));
        Assert.Equal(JobState.Succeeded, (await _api.GetAsync(first.Id)).State);
    }

    [Fact]
    public async Task A_manually_triggered_run_counts_as_a_run_of_the_schedule()
    {
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily("by-hand", queue: "by-hand") });
        var first = await _api.TriggerAsync("by-hand", "a");

        // The schedule allows one run at a time.
        var rejection = await Rejection.OfAsync(_api.TriggerAsync("by-hand", "b"));
        Assert.Equal(("INVALID_STATE", first.Id), (rejection.Reason, rejection.Facts["id"]));
        Assert.Equal(first.Id, Assert.Single((await _api.GetScheduleAsync("by-hand")).Running));

        using var worker = await WorkerAsync("by-hand");
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess);
        var second = await _api.TriggerAsync("by-hand", "b");

        var request = new ListJobsRequest { Filter = new JobFilter { Schedule = "by-hand" } };
        var runs = new List<Job>();
        do
        {
            var page = await _api.ListAsync(request);
            runs.AddRange(page.Jobs);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        Assert.Equal([first.Id, second.Id], runs.Select(static job => job.Spec.Id).Order());
        Assert.Equal(2, runs.DistinctBy(static job => job.ExecutionId).Count());
    }

    [Fact]
    public async Task A_restored_schedule_lists_the_run_that_finished_while_it_was_deleted()
    {
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily("restored", queue: "restored") });
        var before = await _api.TriggerAsync("restored", "a");
        await _api.CancelAsync(before.Id);
        var during = await _api.TriggerAsync("restored", "b");
        using var worker = await WorkerAsync("restored");
        var leases = await worker.LeasesAsync();

        var deleted = Assert.Single((await _api.DeleteAsync("restored")).Results).Changed;
        await worker.AckAsync(leases, AckKind.AckSuccess);
        Assert.Null(Assert.Single(await _api.UndoAsync(deleted.Change)).Error);
        var after = await _api.TriggerAsync("restored", "c");
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess);

        var runs = (await _api.ListAsync(new ListJobsRequest { Filter = new() { Schedule = "restored" } })).Jobs;
        Assert.Equal([after.Id, during.Id, before.Id], runs.Select(static job => job.Spec.Id));
    }

    [Fact]
    public async Task A_backfill_respects_its_max_concurrency()
    {
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily("wide", queue: "wide") });

        var name = await _api.BackfillAsync("wide", "a", Day(1), Day(9), maxConcurrency: 3);

        await Eventually.HoldsAsync(
            async () => await _api.GetScheduleAsync(name) is { Running.Count: 3, Waiting: 5 }, "three runs are active");
        var rejection = await Rejection.OfAsync(_api.BackfillAsync("wide", "b", Day(1), Day(9), maxConcurrency: 1_001));
        Assert.Equal("max_concurrency", rejection.Field);
    }

    [Fact]
    public async Task A_backfill_before_the_start_of_its_schedule_is_rejected()
    {
        var schedule = Daily("begun", queue: "past");
        schedule.Times.Start = Timestamp.FromDateTime(Day(5));
        await _api.PutOneAsync(new PutSchedule { Schedule = schedule });

        var rejection = await Rejection.OfAsync(_api.BackfillAsync("begun", "a", Day(1), Day(3)));

        Assert.Equal("to", rejection.Field);
    }

    [Fact]
    public async Task A_backfill_retried_after_it_finished_starts_no_runs()
    {
        await _api.PutOneAsync(new PutSchedule { Schedule = Daily("past", queue: "past") });
        using var worker = await WorkerAsync("past");
        var name = await _api.BackfillAsync("past", "a", Day(1), Day(3));
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess);
        await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess);
        await Eventually.HoldsAsync(
            async () => (await _api.GetScheduleAsync(name)).State == ScheduleState.Completed, "the backfill is done");

        Assert.Equal(name, await _api.BackfillAsync("past", "a", Day(1), Day(3)));

        var done = await _api.GetScheduleAsync(name);
        Assert.Equal((ScheduleState.Completed, 2), (done.State, done.Totals.Sum(total => total.Count)));
        var rejection = await Rejection.OfAsync(_api.BackfillAsync("past", "a", Day(1), Day(4)));
        Assert.Equal("JOB_ID_REUSED", rejection.Reason);
    }

    [Fact]
    public async Task Large_schedules_are_listed_in_pages_that_fit_any_client()
    {
        await _api.PutAsync(new PutNamespaceRequest { Name = "large" });
        var names = Enumerable.Range(0, 100).Select(static i => $"large-{i:00}").ToArray();
        foreach (var some in names.Chunk(50))
        {
            var puts = some.Select(static name => new PutSchedule { Schedule = Daily(name) }).ToArray();
            Array.ForEach(puts, static put => put.Schedule.Job.Payload = ByteString.CopyFrom(new byte[64 << 10]));
            Assert.All(await _api.PutManyAsync("large", puts), static result => Assert.Null(result.Error));
        }

        var listed = new List<string>();
        var token = "";
        do
        {
            var page = await _api.ListSchedulesAsync("large", token);
            Assert.InRange(page.CalculateSize(), 0, 4 << 20);
            listed.AddRange(page.Schedules.Select(static schedule => schedule.Spec.Name));
            token = page.NextPageToken;
        }
        while (token.Length > 0);

        Assert.Equal(names, listed.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_error_for_a_missing_namespace_contains_its_name()
    {
        var put = new PutSchedule { Schedule = Daily("a") };
        Assert.Equal("nowhere", await MissingAsync(_api.PutOneAsync(put, "nowhere")));
        Assert.Equal("nowhere", await MissingAsync(_api.PauseAsync("nowhere", "a")));
        Assert.Equal("nowhere", await MissingAsync(_api.MoveAsync("nowhere", "a", "queue")));

        static async Task<string> MissingAsync<T>(Task<T> call) => (await Rejection.OfAsync(call)).Facts["namespace"];
    }

    private static DateTime Day(int day) => new(2026, 1, day, 12, 0, 0, DateTimeKind.Utc);

    private async Task<TestWorker> WorkerAsync(string queue)
    {
        var worker = await TestWorker.OpenAsync(shared.Node, new Hello { Queues = { queue } });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        return worker;
    }

    private static ScheduleSpec Daily(string name, string queue = "reports") => new()
    {
        Name = name,
        Times = new ScheduleTimes { Cron = { DistantCron.Daily }, TimeZone = "Europe/Berlin" },
        Job = new JobSpec { Type = "report", Queue = queue },
    };
}
