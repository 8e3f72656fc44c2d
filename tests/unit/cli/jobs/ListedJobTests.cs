using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>job submit --from</c> accepts the output of <c>job list</c>, including payloads and options.</summary>
public sealed class ListedJobTests
{
    private static readonly JobSpec Full = new()
    {
        Id = "a",
        Type = "bill",
        Queue = "q",
        Key = "k",
        Priority = 5,
        Due = new DateTimeOffset(2031, 7, 1, 6, 0, 0, TimeSpan.Zero).ToTimestamp(),
        Payload = ByteString.CopyFrom(0, 255),
        ContentType = "application/x",
        Runbook = "https://example.org",
        Headers = { ["h"] = "v" },
        Labels = { ["l"] = "w" },
        StartDeadline = Duration.FromTimeSpan(TimeSpan.FromHours(1)),
        RunTimeout = Duration.FromTimeSpan(TimeSpan.FromMinutes(3)),
        Retry = new RetryPolicy
        {
            MaxAttempts = 9,
            Delays = { Duration.FromTimeSpan(TimeSpan.FromSeconds(1.5)) },
            MaxAge = Duration.FromTimeSpan(TimeSpan.FromDays(2)),
        },
        OnSuccess = new JobSpec { Type = "next", Queue = "r", Payload = ByteString.CopyFromUtf8("x") },
        OnDead = new JobSpec { Type = "tell" },
        Unique = new UniqueKey
        {
            Key = "u",
            Scope = UniqueScope.WhilePending,
            OnConflict = UniqueConflict.Latest,
        },
    };

    private static readonly JobSpec Plain = new()
    {
        Id = "b",
        Type = "t",
        Queue = "default",
        Priority = 3,
        Due = Full.Due,
        Delivery = Delivery.AtMostOnce,
    };

    [Fact]
    public async Task A_listed_job_is_resubmitted_unchanged()
    {
        var submitted = await SubmitAsync(await ListAsync(), "job submit --from -");

        Assert.Equal([Full, Plain], submitted);
    }

    [Fact]
    public async Task Jobs_whose_ids_are_taken_get_new_ones()
    {
        var submitted = await SubmitAsync(await ListAsync(), "job submit --from - --new-ids", JobState.Cancelled);

        Assert.Equal(["again-a", "again-b"], submitted.Select(static job => job.Id));
    }

    [Theory]
    [InlineData("", "again-a")]
    [InlineData(" --allow-duplicate-run", "again-a again-b")]
    public async Task A_forgotten_at_most_once_job_needs_permission_to_run_again(string option, string ids)
    {
        var submitted = await SubmitAsync(await ListAsync(), $"job submit --from - --new-ids{option}", present: null);

        Assert.Equal(ids.Split(' '), submitted.Select(static job => job.Id));
    }

    [Fact]
    public async Task Jobs_that_have_succeeded_since_the_backup_do_not_run_again()
    {
        var submitted = await SubmitAsync(await ListAsync(), "job submit --from - --new-ids", JobState.Succeeded);

        Assert.Empty(submitted);
    }

    [Fact]
    public async Task A_job_that_an_undo_can_restore_gets_no_copy()
    {
        var terminal = new Terminal { Input = (await ListAsync()).Split('\n')[0] };
        terminal.Cluster.Serve = static call => call.Method switch
        {
            "GetJob" => new Job { Spec = Full, State = JobState.Cancelled, Undoable = true },
            "ListJobs" => new ListJobsResponse(),
            "ListQueues" => (object)new ListQueuesResponse(),
            _ => throw new InvalidOperationException(call.Method),
        };

        Assert.Equal(0, await terminal.RunAsync("job submit --from - --new-ids -o json"));

        var report = JsonNode.Parse(terminal.Out)!;
        Assert.Equal(("skipped", "UNDOABLE"), ((string?)report["outcome"], (string?)report["reason"]));
        MessageAssert.Mentions((string)report["message"]!, "bulk undo");
    }

    [Fact]
    public async Task A_job_whose_start_deadline_has_passed_gets_no_copy()
    {
        var terminal = await OpenAfterStartDeadlineAsync();

        var submitted = await SubmitAsync(terminal, "job submit --from - --new-ids -o json", present: null, code: 1);

        Assert.Empty(submitted);
        var report = JsonNode.Parse(terminal.Out)!;
        Assert.Equal(("rejected", "START_DEADLINE_PASSED"), ((string?)report["outcome"], (string?)report["reason"]));
        MessageAssert.Mentions((string)report["message"]!, "start_deadline");
    }

    [Fact]
    public async Task A_start_deadline_does_not_reject_a_job_whose_copy_exists()
    {
        var terminal = await OpenAfterStartDeadlineAsync();

        Assert.Single(await SubmitAsync(terminal, "job submit --from - --new-ids", JobState.Cancelled, code: 0));
    }

    [Fact]
    public async Task Jobs_that_had_finished_in_the_backup_do_not_run_again()
    {
        var lines = (await ListAsync()).Replace("SCHEDULED", "SUCCEEDED", StringComparison.Ordinal);

        Assert.Empty(await SubmitAsync(lines, "job submit --from - --new-ids", JobState.Cancelled));
    }

    [Theory]
    [InlineData("namespace", "\"shop\"", "--namespace")]
    [InlineData("deleted", "true", "")]
    [InlineData("redacted", "true", "")]
    public async Task A_job_that_cannot_be_resubmitted_unchanged_is_rejected(string field, string value, string data)
    {
        var line = JsonNode.Parse((await ListAsync()).Split('\n')[0])!;
        line[field] = JsonNode.Parse(value);
        var terminal = new Terminal { Input = line.ToJsonString() };

        Assert.Equal(2, await terminal.RunAsync("job submit --from -"));

        Golden.Check(terminal.Error, data);
    }

    [Theory]
    [InlineData("", 1, "b")]
    [InlineData(" --new-ids --allow-duplicate-run", 0, "again-b")]
    public async Task A_listed_child_is_not_submitted_as_an_independent_job(string options, int code, string id)
    {
        var lines = await ListAsync(new ChildOrigin { Parent = "b", Group = "ocr" });
        var terminal = new Terminal { Input = lines };

        var submitted = await SubmitAsync(terminal, $"job submit --from - -o json{options}", JobState.Cancelled, code);

        Assert.Equal(id, Assert.Single(submitted).Id);
        var report = JsonNode.Parse(terminal.Out.Split('\n')[0])!;
        Assert.Equal(("a", "IS_CHILD"), ((string?)report["id"], (string?)report["reason"]));
        Golden.Check((string)report["message"]!, "'b'|child_of");
    }

    private static async Task<string> ListAsync(ChildOrigin? originOfFirst = null)
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = _ => new ListJobsResponse
        {
            Jobs =
            {
                new[] { Full, Plain }.Select(spec => new Job
                {
                    Namespace = "default", Spec = spec, DueAt = spec.Due, State = JobState.Scheduled,
                    ChildOf = spec == Full ? originOfFirst : null,
                }),
            },
        };
        await terminal.RunAsync("job list -o json");
        return terminal.Out;
    }

    private static async Task<Terminal> OpenAfterStartDeadlineAsync()
    {
        var terminal = new Terminal { Input = (await ListAsync()).Split('\n')[0] };
        terminal.Time.Advance(Full.Due.ToDateTimeOffset().AddHours(1) - terminal.Time.GetUtcNow());
        return terminal;
    }

    private static Task<List<JobSpec>> SubmitAsync(
        string lines, string command, JobState? present = JobState.Scheduled) =>
        SubmitAsync(new Terminal { Input = lines }, command, present, code: 0);

    private static async Task<List<JobSpec>> SubmitAsync(Terminal terminal, string command, JobState? present, int code)
    {
        var submitted = new List<JobSpec>();
        terminal.Cluster.Serve = call =>
        {
            if (call.Method == "GetJob")
            {
                return present is { } state
                    ? new Job { Spec = Plain, State = state }
                    : throw FakeCluster.Error(StatusCode.NotFound, "JOB_NOT_FOUND");
            }

            if (call.Method is "ListQueues" or "ListJobs")
            {
                return call.Method == "ListJobs"
                    ? new ListJobsResponse()
                    : new ListQueuesResponse
                    {
                        Queues = { new Queue { Name = Full.Queue }, new Queue { Name = Plain.Queue } },
                    };
            }

            submitted.AddRange(call.Request<SubmitJobsRequest>().Jobs);
            return new SubmitJobsResponse
            {
                Results =
                {
                    submitted.Select(static job => new SubmitResult
                    {
                        Submitted = new SubmitJobResponse { Id = job.Id, DueAt = job.Due },
                    }),
                },
            };
        };
        Assert.True(await terminal.RunAsync(command) == code, terminal.Error);
        return submitted;
    }
}
