using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Tests each command's requests, output and exit code.</summary>
public sealed class CommandTests
{
    private readonly List<JobSpec> _submitted = [];

    [Fact]
    public async Task Submitting_one_job_sends_its_options_and_prints_its_id()
    {
        var terminal = NewTerminal();
        Assert.Equal(0, await terminal.RunAsync(
            "job submit -t mail -q outbox --id a --key k --due +5m -p 1 --payload hello --header h=v --label l=w"));

        var job = Assert.Single(_submitted);
        Assert.Equal(("mail", "outbox", "a", "k", 1), (job.Type, job.Queue, job.Id, job.Key, job.Priority));
        Assert.Equal(("hello", 300), (job.Payload.ToStringUtf8(), job.Delay.Seconds));
        Assert.Equal(("v", "w"), (job.Headers["h"], job.Labels["l"]));
        Assert.Contains("id         a", terminal.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endpoints_come_from_the_environment_unless_given()
    {
        var terminal = NewTerminal();
        terminal.Variables["SCHED_ENDPOINTS"] = "http://one:1, two:2";
        await terminal.RunAsync("job submit -t t");
        await terminal.RunAsync("job submit -t t --endpoint http://three:3");
        Assert.Equal(["http://one:1", "http://three:3"], terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task The_endpoint_option_takes_the_list_of_the_variable()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = Accept;

        Assert.Equal(0, await terminal.RunAsync("job", "submit", "-t", "t", "-e", "http://one:1, http://two:2,"));
        Assert.Equal(2, await terminal.RunAsync("job submit -t t --endpoint ,"));
        Assert.Equal(["http://one:1"], terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task Root_uses_the_local_node_unless_an_endpoint_or_token_is_set()
    {
        var terminal = new Terminal { OwnNode = "/node/admin.sock" };
        terminal.Cluster.Serve = Accept;
        await terminal.RunAsync("job submit -t t");
        await terminal.RunAsync("job submit -t t --endpoint http://three:3");
        terminal.Variables["SCHED_TOKEN"] = "secret";
        await terminal.RunAsync("job submit -t t");
        Assert.Equal(
            ["unix:/node/admin.sock", "http://three:3", "http://127.0.0.1:7070"], terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task Many_jobs_come_from_a_pipe_and_are_counted()
    {
        var terminal = NewTerminal("""
            {"type":"t","id":"a"}

            {"type":"t","id":"b"}
            """);
        Assert.Equal(0, await terminal.RunAsync("job submit --from - -o json"));
        Assert.Equal(["a", "b"], _submitted.Select(job => job.Id));
        Assert.Equal(2, terminal.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.Equal(
            """
            {"submitted":2,"duplicates":0,"skipped":0,"rejected":0,"unknown":0,"resume_from_line":null,"complete":true}
            """,
            terminal.Error.Trim());
    }

    [Theory]
    [InlineData("""{"type":"t","key":"k"}""")]
    [InlineData("""{"type":"t"}""")]
    public async Task No_more_lines_are_sent_after_a_quota_rejects_a_job(string job)
    {
        var terminal = NewTerminal(string.Join('\n', Enumerable.Repeat(job, 4_001)));
        terminal.Cluster.Serve =
            static _ => throw FakeCluster.Error(StatusCode.ResourceExhausted, "QUOTA_EXCEEDED");

        Assert.Equal(Sched.Cli.ExitCodes.Rejected, await terminal.RunAsync("job submit --from - -o json"));

        Assert.InRange(terminal.Cluster.Endpoints.Count, 1, job.Contains("key", StringComparison.Ordinal) ? 1 : 2);
        using var summary = JsonDocument.Parse(terminal.Error);
        Assert.Equal(1, summary.RootElement.GetProperty("resume_from_line").GetInt32());
    }

    [Fact]
    public async Task A_mistake_in_the_last_line_of_a_file_is_found_before_anything_is_sent()
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                file, "{\"type\":\"t\"}\n{\"type\":\"t\",\"priority\":\"x\"}\n", TestContext.Current.CancellationToken);
            var terminal = NewTerminal();
            Assert.Equal(2, await terminal.RunAsync("job", "submit", "--from", file));
            MessageAssert.Mentions(terminal.Error, $"{file}|2|\"priority\"");
            Assert.Empty(_submitted);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_rejected_line_is_reported_with_exit_code_1_and_the_rest_are_submitted()
    {
        var terminal = NewTerminal("{\"type\":\"t\",\"id\":\"a\"}\n{\"type\":\"t\",\"id\":\"bad\"}\n");
        Assert.Equal(1, await terminal.RunAsync("job submit --from -"));
        MessageAssert.Mentions(terminal.Error, "2|'bad'|JOB_ID_REUSED: taken");
        MessageAssert.Mentions(terminal.Error.TrimEnd().Split('\n')[^1], "1 job");
    }

    [Fact]
    public async Task An_error_names_the_options_and_not_a_position_in_the_request()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = _ => new SubmitJobsResponse
        {
            Results =
            {
                new SubmitResult
                {
                    Error = new ItemError
                    {
                        Code = 3,
                        Reason = "INVALID_FIELD",
                        Message = "jobs[0].id: it is too long.",
                        Fields =
                        {
                            new V1.FieldViolation { Path = "jobs[0].id", Description = "it is too long." },
                            new V1.FieldViolation { Path = "jobs[0].type", Description = "it is empty." },
                        },
                    },
                },
            },
        };
        Assert.Equal(1, await terminal.RunAsync("job submit -t t"));
        Assert.Equal(
            ["INVALID_FIELD:", "  id: it is too long.", "  type: it is empty."],
            terminal.Error.TrimEnd().Split(Environment.NewLine));
    }

    [Fact]
    public async Task A_cluster_without_a_leader_gives_exit_code_4()
    {
        var terminal = new Terminal { Timeout = TimeSpan.FromSeconds(2) };
        terminal.Cluster.Serve = _ => throw FakeCluster.Error(StatusCode.Unavailable, "NO_LEADER");
        Assert.Equal(4, await terminal.RunAsync("cluster status"));
        Assert.StartsWith("NO_LEADER: ", terminal.Error, StringComparison.Ordinal);
        MessageAssert.Mentions(terminal.Error, "2 s");
    }

    [Fact]
    public async Task A_rejection_exits_with_1_and_shows_its_metadata()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = _ => throw FakeCluster.Error(StatusCode.NotFound, "JOB_NOT_FOUND", ("id", "a"));
        Assert.Equal(1, await terminal.RunAsync("job get a"));
        Golden.Check(terminal.Error.Trim(), "JOB_NOT_FOUND: |[id: a]");
    }

    [Fact]
    public async Task A_job_is_shown_as_text_or_as_json()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = call => NewJob(call.Request<GetJobRequest>().Id);
        Assert.Equal(0, await terminal.RunAsync("job get a"));
        Assert.Contains("state          SUCCEEDED", terminal.Out, StringComparison.Ordinal);
        Assert.Equal(0, await terminal.RunAsync("job get a -o json"));
        using var json = JsonDocument.Parse(terminal.Out);
        Assert.Equal("SUCCEEDED", json.RootElement.GetProperty("state").GetString());
        Assert.Equal("77", json.RootElement.GetProperty("fencing_token").GetString());
        Assert.Equal("/wA=", json.RootElement.GetProperty("payload_base64").GetString());
    }

    [Fact]
    public async Task Cancel_results_are_printed_by_id_and_a_rejection_exits_with_1()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = call => new CancelJobsResponse
        {
            Results =
            {
                new CancelResult
                {
                    Cancelled = new CancelledJob { Id = "a", State = JobState.Leased, Cancelling = true },
                },
                new CancelResult
                {
                    Error = new ItemError { Code = 5, Reason = "JOB_NOT_FOUND", Message = "no such job" },
                },
            },
        };
        Assert.Equal(1, await terminal.RunAsync("job cancel a b"));
        Golden.Check(terminal.Out);
        Assert.Contains("JOB_NOT_FOUND: no such job", terminal.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_other_options_of_a_job_are_sent()
    {
        var terminal = NewTerminal();
        Assert.Equal(0, await terminal.RunAsync(
            "job submit -t bill --delivery at-most-once --start-deadline 1h --run-timeout 2m --retry-delays 1s,1m "
            + "--max-age 1d "
            + "--on-success ship --on-dead {\"type\":\"tell\",\"queue\":\"q\"} --unique-key order-17 "
            + "--unique-conflict return-existing"));
        var job = Assert.Single(_submitted);
        Assert.Equal(
            (Delivery.AtMostOnce, 3_600, 120), (job.Delivery, job.StartDeadline.Seconds, job.RunTimeout.Seconds));
        Assert.Equal((0, 2, 86_400), (job.Retry.MaxAttempts, job.Retry.Delays.Count, job.Retry.MaxAge.Seconds));
        Assert.Equal(("ship", "tell", "q"), (job.OnSuccess.Type, job.OnDead.Type, job.OnDead.Queue));
        Assert.Equal(
            ("order-17", UniqueScope.WhileActive, UniqueConflict.ReturnExisting),
            (job.Unique.Key, job.Unique.Scope, job.Unique.OnConflict));
    }

    [Fact]
    public async Task Change_results_are_printed_by_id_and_a_rejection_exits_with_1()
    {
        var terminal = new Terminal();
        List<string> said = [];
        terminal.Cluster.Serve = call =>
        {
            said.Add(call.Method switch
            {
                "RequeueJobs" => $"{call.Request<RequeueJobsRequest>().AllowDuplicateRun}",
                "RescheduleJobs" => $"{call.Request<RescheduleJobsRequest>().Delay.Seconds}",
                _ => call.Request<MoveJobsRequest>().Queue,
            });
            return new ChangeJobsResponse
            {
                Results =
                {
                    new ChangeResult { Changed = new ChangedJob { Id = "a", State = JobState.Ready } },
                    new ChangeResult
                    {
                        Error =
                            new ItemError { Code = 9, Reason = "INVALID_STATE", Message = "a worker is running it" },
                    },
                },
            };
        };
        Assert.Equal(1, await terminal.RunAsync("job requeue a b --allow-duplicate-run"));
        Assert.Matches("a +READY\n", terminal.Out);
        Assert.Matches("b +INVALID_STATE: a worker is running it\n", terminal.Out);
        Assert.Equal(1, await terminal.RunAsync("job reschedule a b --due +5m"));
        Assert.Equal(1, await terminal.RunAsync("job move a b --to slow"));
        Assert.Equal(["True", "300", "slow"], said);
    }

    [Fact]
    public async Task A_job_shows_its_worker_its_progress_and_its_attempts()
    {
        var terminal = new Terminal();
        var job = NewJob("a");
        job.Worker = "host/7";
        job.Progress = new JobProgress { Percent = 40, Note = "half" };
        job.History.Add(new Attempt
        {
            LeasedAt = Timestamp.FromDateTimeOffset(DateTimeOffset.UnixEpoch),
            FinishedAt = Timestamp.FromDateTimeOffset(DateTimeOffset.UnixEpoch.AddSeconds(90)),
            Outcome = AttemptOutcome.WorkerLostBeforeStart,
            Worker = "host/6",
            Error = "gone",
        });
        terminal.Cluster.Serve = _ => job;
        Assert.Equal(0, await terminal.RunAsync("job get a"));
        Assert.Contains("worker         host/7", terminal.Out, StringComparison.Ordinal);
        Assert.Contains("progress       40 % half", terminal.Out, StringComparison.Ordinal);
        Assert.Matches(@"1970-01-01T00:00:00.000Z +1m30s +WORKER_LOST_BEFORE_START +host/6 +gone\n", terminal.Out);
        Assert.Equal(0, await terminal.RunAsync("job get a -o json"));
        using var json = JsonDocument.Parse(terminal.Out);
        Assert.Equal(40, json.RootElement.GetProperty("progress").GetProperty("percent").GetInt32());
        Assert.Equal(
            "WORKER_LOST_BEFORE_START", json.RootElement.GetProperty("history")[0].GetProperty("outcome").GetString());
    }

    [Fact]
    public async Task A_queue_has_limits_and_may_be_paused()
    {
        var terminal = new Terminal { Width = 120 };
        PutQueueRequest? put = null;
        List<string> methods = [];
        terminal.Cluster.Serve = call =>
        {
            methods.Add(call.Method);
            put = call.Method == "PutQueue" ? call.Request<PutQueueRequest>() : put;
            return call.Method != "ListQueues" ? new PutQueueResponse { Revision = 3 } : new ListQueuesResponse
            {
                Queues =
                {
                    new Queue
                    {
                        Name = "sms", Limits = put?.Limits, Paused = true, Unknown = 2, Throttled = 5,
                        Pauses = { new Pause { Source = V1.PauseSource.Operator } },
                    },
                },
            };
        };
        Assert.Equal(0, await terminal.RunAsync(
            "queue put sms --run-timeout 5m --max-concurrency 50 --rate 100/s --burst 20 --key-max-concurrency 1 "
            + "--key-rate 5/10m"));
        Assert.Equal(
            (300, 50, 1), (put!.RunTimeout.Seconds, put.Limits.MaxConcurrency, put.Limits.MaxConcurrencyPerKey));
        Assert.Equal((100, 1, 20), (put.Limits.Rate.Count, put.Limits.Rate.Period.Seconds, put.Limits.Rate.Burst));
        Assert.Equal((5, 600), (put.Limits.KeyRate.Count, put.Limits.KeyRate.Period.Seconds));
        Assert.Null(put.Retry);
        Assert.Equal(0, await terminal.RunAsync("queue pause sms"));
        Assert.Equal(0, await terminal.RunAsync("queue list"));
        Golden.Check(terminal.Out, "2|5");
        Assert.Equal(0, await terminal.RunAsync("queue list -o json"));
        using var json = JsonDocument.Parse(terminal.Out);
        var rate = json.RootElement.GetProperty("limits").GetProperty("key_rate");
        Assert.Equal("10m", rate.GetProperty("period").GetString());
        Assert.Equal(0, await terminal.RunAsync("queue resume sms"));

        Assert.Equal(0, await terminal.RunAsync("queue put sms --max-concurrency 2 --reset"));
        Assert.Null(put.Limits.Rate);
        Assert.True(put.ResetDeclaredLimits);
        Assert.Equal(["PutQueue", "PauseQueue", "ListQueues", "ListQueues", "ResumeQueue", "PutQueue"], methods);
    }

    [Fact]
    public async Task Every_minute_schedules_can_be_given_jitter()
    {
        var terminal = new Terminal();
        List<ScheduleSpec> put = [];
        terminal.Cluster.Serve = call =>
        {
            if (call.Method == "GetSchedule")
            {
                throw FakeCluster.Error(StatusCode.PermissionDenied, "PERMISSION_DENIED");
            }

            put.AddRange(call.Request<PutSchedulesRequest>().Schedules.Select(static each => each.Schedule));
            var created = new ScheduleResult { Changed = new ChangedSchedule { Created = true } };
            return new ChangeSchedulesResponse { Results = { created } };
        };
        await terminal.RunAsync("schedule put customer-17 --every 1m --type sync --jitter 50s");
        Assert.Equal(50, Assert.Single(put).Policy.Jitter.Seconds);
    }

    [Fact]
    public async Task Queues_namespaces_and_the_cluster_are_set_up_and_shown()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = Administer;
        Assert.Equal(
            0,
            await terminal.RunAsync(
                "namespace put billing --create-queues false --min-schedule-interval 1m --max-jobs 2M --max-bytes 10GB "
                + "--max-submits none"));
        Assert.Equal(0, await terminal.RunAsync("queue put mail -n billing --max-attempts 9 --backoff 2s"));
        Assert.Equal(0, await terminal.RunAsync("queue list -n billing"));
        Assert.Contains("SCHEDULED", terminal.Out, StringComparison.Ordinal);
        Assert.Equal(0, await terminal.RunAsync("cluster status"));
        Assert.Contains("leader", terminal.Out, StringComparison.Ordinal);
        Assert.Contains("n1", terminal.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_status_of_three_nodes_fits_80_columns_without_truncating_numbers()
    {
        var terminal = new Terminal { Width = 80 };
        terminal.Cluster.Serve = _ => new Cluster
        {
            Name = "sched",
            Leader = "n1",
            Members =
            {
                NewMember("n1", 1_234_567), NewMember("n2", 1_234_500), new Member { Name = "n3-the-other-room" },
            },
        };
        Assert.Equal(0, await terminal.RunAsync("cluster status"));
        var lines = terminal.Out.Split('\n');
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 80));
        Assert.Matches(@"leader +1234567 +0 +345678 +46M +117G +45% +\+1ms\n", terminal.Out);
        Assert.Matches(@"follower +1234500 +67 +345678 +46M +117G +45% +\+1ms\n", terminal.Out);
        Assert.Single(lines, line => line.Contains("UNREACHABLE", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_forecast_shows_each_hour_with_a_bar_and_its_busiest_minute()
    {
        var terminal = new Terminal { Width = 80 };
        terminal.Cluster.Serve = call =>
        {
            if (call.Method == "GetScheduleTimeline")
            {
                return new ScheduleTimeline();
            }

            var due = new long[call.Request<GetForecastRequest>().Minutes];
            (due[59], due[60], due[90]) = (1, 50, 100);
            return new Forecast { From = new Timestamp { Seconds = 1_800_000_000 }, Due = { due } };
        };
        Assert.Equal(0, await terminal.RunAsync("forecast --hours 3"));
        Assert.Matches(@"\n2027-01-15 08:00Z +1  2027-01-15 08:59Z  1 +#\n", terminal.Out);
        Assert.Matches(@"\n2027-01-15 09:00Z +150  2027-01-15 09:30Z  100 +#{30}\n", terminal.Out);
        Assert.Matches(@"\n2027-01-15 10:00Z +0\n", terminal.Out);
        Assert.All(terminal.Out.Split('\n'), line => Assert.InRange(line.Length, 0, 80));
    }

    [Fact]
    public async Task A_forecast_shows_when_the_last_job_of_a_spike_starts()
    {
        var terminal = new Terminal { Width = 80 };
        var run = new TimelineRun
        {
            Schedule = "backup",
            Due = new Timestamp { Seconds = 1_800_003_600 },
            Start = new Timestamp { Seconds = 1_800_004_260 },
            End = new Timestamp { Seconds = 1_800_004_860 },
            Text = "backup will wait 11m for export.",
        };
        terminal.Cluster.Serve = call =>
            call.Method == "GetScheduleTimeline" ? new ScheduleTimeline { Runs = { run } } : new Forecast
            {
                From = new Timestamp { Seconds = 1_800_000_000 },
                Due = { new long[60] },
                Spikes =
            {
                new Spike
                {
                    Namespace = "default",
                    Queue = "db",
                    Jobs = 4_000,
                    Due = new Timestamp { Seconds = 1_800_003_600 },
                    LastStart = new Timestamp { Seconds = 1_800_003_900 },
                },
                new Spike
                {
                    Namespace = "default",
                    Queue = "cold",
                    LastStart = new Timestamp { Seconds = 1_800_003_900 },
                    Due = new Timestamp { Seconds = 1_800_003_600 },
                    LimitedByDisk = true,
                },
            },
            };
        Assert.Equal(0, await terminal.RunAsync("forecast --hours 1"));
        Assert.Matches(@"\n2027-01-15 09:00Z +default/db +4000 +2027-01-15 09:05Z\n", terminal.Out);
        Assert.Matches(@"default/cold .* 09:05Z .*disk", terminal.Out);
        Assert.Matches(@"\n2027-01-15 09:00Z +backup +2027-01-15 09:11Z +10m +backup will wait 11m", terminal.Out);
    }

    [Fact]
    public async Task A_schedule_shows_that_its_last_run_was_skipped()
    {
        var terminal = new Terminal();
        var occurrence = new Timestamp { Seconds = 1_800_000_000 };
        terminal.Cluster.Serve = call =>
        {
            Assert.Equal("back", call.Request<ListSchedulesRequest>().Contains);
            return new ListSchedulesResponse
            {
                Schedules =
                {
                    new Schedule
                    {
                        Spec = new ScheduleSpec
                        {
                            Name = "backup",
                            Times = new ScheduleTimes(),
                            Job = new JobSpec(),
                            Policy = new SchedulePolicy(),
                        },
                        State = ScheduleState.Active,
                        Description = "every 2 seconds",
                        Running = { "r" },
                        RecentRuns =
                        {
                            new OccurrenceRecord
                            {
                                Outcome = OccurrenceOutcome.SkippedOverlap, First = occurrence, Last = occurrence,
                                Count = 14,
                            },
                        },
                    },
                },
            };
        };
        Assert.Equal(0, await terminal.RunAsync("schedule list back"));
        Golden.Check(terminal.Out, "backup|SKIPPED");
    }

    [Fact]
    public async Task The_history_of_a_queue_has_a_line_for_each_hour_with_work()
    {
        var terminal = new Terminal { Width = 80 };
        terminal.Cluster.Serve = call =>
        {
            var request = call.Request<GetStatsRequest>();
            Assert.Equal(("mail", 3_600), (request.Queue, request.Period.Seconds));
            var delay = new DurationStats { Mean = new Duration { Nanos = 12_000_000 } };
            return new GetStatsResponse
            {
                From = new Timestamp { Seconds = 1_800_000_000 },
                Periods = { new JobStats(), new JobStats { Started = 3, FailedAttempts = 2, Delay = delay } },
            };
        };
        Assert.Equal(0, await terminal.RunAsync("queue stats mail"));
        Assert.Matches(@"RUN TIME\n2027-01-15 09:00Z +3 +0 +2 +0 +0  12ms\n", terminal.Out);
        Assert.All(terminal.Out.Split('\n'), line => Assert.InRange(line.Length, 0, 80));
    }

    [Fact]
    public async Task The_status_of_a_cluster_without_a_leader_is_shown_with_exit_code_4()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = _ => new Cluster { Members = { NewMember("n1", 7) } };
        Assert.Equal(4, await terminal.RunAsync("cluster status"));
        Golden.Check(terminal.Out);
        Assert.Contains("follower", terminal.Out, StringComparison.Ordinal);
    }

    private static Member NewMember(string name, long applied) => new()
    {
        Name = name,
        NodeId = name,
        ApiAddress = "192.168.100.101:7070",
        IsReachable = true,
        IsLeader = name == "n1" && applied > 7,
        CommitIndex = applied,
        AppliedIndex = applied,
        RetainedEntries = 345_678,
        LogBytes = 48_000_000,
        DiskFreeBytes = 126_000_000_000,
        MemoryBytes = 900_000_000,
        MemoryLimitBytes = 2_000_000_000,
        ClockOffsetMs = 1,
    };

    private static object Administer(FakeCall call)
    {
        switch (call.Method)
        {
            case "PutNamespace":
                Assert.False(call.Request<PutNamespaceRequest>().CreateQueues);
                Assert.Equal(60, call.Request<PutNamespaceRequest>().MinScheduleInterval.Seconds);
                Assert.Equal(
                    new NamespaceLimits { Jobs = 2_000_000, Bytes = 10_000_000_000, Submits = long.MaxValue },
                    call.Request<PutNamespaceRequest>().Limits);
                return new PutNamespaceResponse { Revision = 1 };
            case "PutQueue":
                var queue = call.Request<PutQueueRequest>();
                Assert.Equal(("billing", "mail", 9), (queue.Namespace, queue.Name, queue.Retry.MaxAttempts));
                Assert.Equal((2, null), (queue.Retry.Backoff.Seconds, queue.Retry.BackoffMax));
                return new PutQueueResponse { Revision = 2 };
            case "ListQueues":
                return new ListQueuesResponse { Queues = { new Queue { Name = "mail", Ready = 3 } } };
            default:
                return new Cluster
                {
                    Name = "c",
                    Leader = "n1",
                    Members = { new Member { Name = "n1", IsLeader = true } },
                };
        }
    }

    private static Job NewJob(string id) => new()
    {
        Spec = new JobSpec { Id = id, Type = "t", Queue = "q", Payload = ByteString.CopyFrom(255, 0) },
        State = JobState.Succeeded,
        DueAt = Timestamp.FromDateTimeOffset(DateTimeOffset.UnixEpoch),
        FencingToken = 77,
    };

    private Terminal NewTerminal(string input = "")
    {
        var terminal = new Terminal { Input = input };
        terminal.Cluster.Serve = Accept;
        return terminal;
    }

    private SubmitJobsResponse Accept(FakeCall call)
    {
        var response = new SubmitJobsResponse();
        foreach (var job in call.Request<SubmitJobsRequest>().Jobs)
        {
            _submitted.Add(job);
            response.Results.Add(job.Id == "bad"
                ? new SubmitResult { Error = new ItemError { Code = 6, Reason = "JOB_ID_REUSED", Message = "taken" } }
                : new SubmitResult { Submitted = new SubmitJobResponse { Id = job.Id } });
        }

        return response;
    }
}
