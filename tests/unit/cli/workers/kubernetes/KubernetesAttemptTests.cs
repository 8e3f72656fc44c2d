using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Sched.Cli.Workers;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>How the leases of one execution create, adopt, replace and delete its Kubernetes Job.</summary>
public sealed class KubernetesAttemptTests : IDisposable
{
    private const string Pod = """ "template": {"spec": {"containers": [{"name": "main"}]} } """;

    private readonly FakeKubernetesServer _server = new();
    private readonly FakeTimeProvider _time = new();
    private readonly KubernetesApi _api;
    private string _spec = Pod;
    private long _sequenceNumber = 1;
    private int _attempt = 1;
    private Action<StopReason> _stop = static _ => { };

    public KubernetesAttemptTests() => _api = new KubernetesApi(new Uri("http://kubernetes"), _server);

    private long Token => new KubernetesJob(_server.Job).FencingToken!.Value;

    private int Ttl => (int)_server.Job["spec"]![JobTemplate.TtlKey]!;

    [Theory]
    [InlineData(StopReason.WorkerStopping)]
    [InlineData(StopReason.LeaseLost)]
    public async Task The_next_lease_adopts_a_running_Job(StopReason reason)
    {
        await LeaveRunningAsync(reason);
        Assert.Equal(JobResultKind.Success, (await RunAsync(2, "pods", () => Finish("Complete"))).Kind);
        Assert.Equal(["create", "patch", "patch"], _server.Writes);
        Assert.Equal(2, Token);
    }

    [Fact]
    public async Task A_succeeded_Job_outlives_its_TTL_until_an_hour_after_it_is_reported()
    {
        _spec = $"\"ttlSecondsAfterFinished\": 0, {Pod}";
        await LeaveRunningAsync();
        Finish("Complete");
        Assert.Equal(7 * 24 * 3_600, Ttl);

        _time.Advance(TimeSpan.FromHours(5));
        Assert.Equal(JobResultKind.Success, (await RunAsync(2)).Kind);
        Assert.Equal(6 * 3_600, Ttl);
        Assert.Single(_server.Writes, "create");
    }

    [Fact]
    public async Task A_failed_Job_is_replaced_after_it_is_gone()
    {
        Assert.Equal(JobResultKind.Retry, (await RunAsync(1, "pods", () => Finish("Failed"))).Kind);
        Assert.Equal(0, (int)_server.Job["spec"]!["backoffLimit"]!);
        _server.Writes.Clear();

        _attempt = 2;
        Assert.Equal(JobResultKind.Success, (await RunAsync(2, "pods", () => Finish("Complete"))).Kind);
        Assert.Equal(["patch", "delete", "create", "patch"], _server.Writes);
    }

    [Fact]
    public async Task A_Job_that_has_used_its_own_retries_is_not_retried()
    {
        _spec = $"\"backoffLimit\": 2, {Pod}";
        Assert.Equal(JobResultKind.Fail, (await RunAsync(1, "pods", () => Finish("Failed"))).Kind);
        Assert.Equal(2, (int)_server.Job["spec"]!["backoffLimit"]!);
    }

    [Theory]
    [InlineData("", "BackoffLimitExceeded", JobResultKind.Retry)]
    [InlineData("", "PodFailurePolicy", JobResultKind.Fail)]
    [InlineData("\"backoffLimit\": 0, ", "BackoffLimitExceeded", JobResultKind.Fail)]
    public async Task A_failure_without_a_worker_is_reported_before_the_Job_is_replaced(
        string fields, string reason, JobResultKind expected)
    {
        _spec = fields + Pod;
        await LeaveRunningAsync();
        Finish("Failed", reason);
        Assert.Equal(expected, (await RunAsync(2)).Kind);
        Assert.Equal(["create", "patch", "patch"], _server.Writes);

        Assert.Equal(JobResultKind.Success, (await RunAsync(3, "pods", () => Finish("Complete"))).Kind);
    }

    [Fact]
    public async Task A_permanent_failure_whose_report_was_lost_is_reported_again()
    {
        _spec = $"\"backoffLimit\": 0, {Pod}";
        await RunAsync(1, "pods", () => Finish("Failed"));
        _attempt = 2;
        Assert.Equal(JobResultKind.Fail, (await RunAsync(2)).Kind);
        Assert.Single(_server.Writes, "create");
    }

    [Fact]
    public async Task A_failure_is_marked_as_reported_despite_a_conflict()
    {
        await LeaveRunningAsync();
        Finish("Failed");
        await RunAsync(2, "pods", () => _server.Change(static _ => { }));
        Assert.True(new KubernetesJob(_server.Job).IsReported);
    }

    // A restored cluster may give another payload the same sequence number.
    [Theory]
    [InlineData("Complete", 2, "")]
    [InlineData("Complete", 1, "\"parallelism\": 1, ")]
    [InlineData("Failed", 2, "")]
    [InlineData("Suspended", 2, "")]
    public async Task A_job_that_reuses_an_ID_replaces_the_earlier_Job(string condition, long number, string fields)
    {
        await LeaveRunningAsync();
        Finish(condition);
        (_sequenceNumber, _spec) = (number, fields + Pod);
        Assert.Equal(JobResultKind.Success, (await RunAsync(2, "pods", () => Finish("Complete"))).Kind);
        Assert.Equal(["create", "patch", "delete", "create", "patch"], _server.Writes);
    }

    [Fact]
    public async Task A_cancelled_job_does_not_report_the_success_of_an_earlier_job_with_its_ID()
    {
        await RunAsync(1, "pods", () => Finish("Complete"));
        _sequenceNumber = 2;
        Assert.Equal(JobResultKind.Retry, (await RunAsync(2, "get", () => _stop(StopReason.Cancelled))).Kind);
    }

    [Fact]
    public async Task A_cancellation_waits_for_the_create_request()
    {
        await RunAsync(1, "create", () => _stop(StopReason.Cancelled));
        Assert.Equal(["create", "delete"], _server.Writes);
    }

    [Fact]
    public async Task A_cancellation_deletes_a_Job_that_appears_after_its_create_request_failed()
    {
        _server.LosesResponseOf = "create";
        await RunAsync(1, "create", () =>
        {
            _stop(StopReason.Cancelled);
            Once("get", () =>
            {
                var (name, job) = _server.Jobs.Single();
                _server.Jobs.Clear();
                Once("get", () => _server.Jobs[name] = job);
            });
        });
        Assert.Equal(["create", "delete"], _server.Writes);
    }

    [Theory]
    [InlineData("Suspended")]
    [InlineData("Failed")]
    [InlineData("Complete")]
    public async Task A_stale_lease_changes_nothing(string condition)
    {
        await LeaveRunningAsync();
        SetToken(10);
        Finish(condition);
        Assert.Equal(JobResultKind.Retry, (await RunAsync(9)).Kind);
        Assert.Equal(["create"], _server.Writes);
    }

    [Fact]
    public async Task An_adoption_does_not_lower_a_token_that_rose_after_the_read()
    {
        await LeaveRunningAsync();
        Assert.Equal(JobResultKind.Retry, (await RunAsync(2, "patch", () => SetToken(3))).Kind);
        Assert.Equal(3, Token);
    }

    [Fact]
    public async Task A_lease_that_loses_the_race_to_create_adopts_the_other_Job()
    {
        await LeaveRunningAsync();
        Finish("Complete");
        var (name, job) = _server.Jobs.Single();
        _server.Jobs.Clear();
        Assert.Equal(JobResultKind.Success, (await RunAsync(2, "create", () => _server.Jobs[name] = job)).Kind);
        Assert.Single(_server.Writes, "create");
    }

    [Theory]
    [InlineData(StopReason.Cancelled)]
    [InlineData(StopReason.RunTimeout)]
    public async Task A_cancellation_or_timeout_deletes_the_Job(StopReason reason)
    {
        Assert.Equal(JobResultKind.Retry, (await RunAsync(1, "pods", () => _stop(reason))).Kind);
        Assert.Equal(["create", "delete"], _server.Writes);
        Assert.Empty(_server.Jobs);
    }

    [Theory]
    [InlineData(true, JobResultKind.Retry)]
    [InlineData(false, JobResultKind.Success)]
    public async Task A_Job_that_is_adopted_or_succeeds_just_before_its_deletion_stays(
        bool isAdopted, JobResultKind expected)
    {
        Action change = isAdopted ? () => SetToken(2) : () => Finish("Complete");
        var result = await RunAsync(1, "pods", () =>
        {
            _stop(StopReason.Cancelled);
            Once("delete", change);
        });
        Assert.Equal(expected, result.Kind);
        Assert.Equal(["create"], _server.Writes);
    }

    [Fact]
    public async Task A_cancellation_during_an_outage_gives_up_and_names_the_Job()
    {
        var result = await RunAsync(1, "pods", () =>
        {
            _stop(StopReason.Cancelled);
            _server.Before = _ =>
            {
                _time.Advance(TimeSpan.FromSeconds(15));
                return HttpStatusCode.ServiceUnavailable;
            };
        });
        Assert.Contains($"--namespace default {_server.Jobs.Keys.Single()}", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lease_does_not_create_its_deleted_Job_again()
    {
        Assert.Equal(JobResultKind.Retry, (await RunAsync(1, "pods", _server.Jobs.Clear)).Kind);
        Assert.Equal(["create"], _server.Writes);
    }

    [Fact]
    public async Task A_Job_of_another_execution_is_left_alone()
    {
        await LeaveRunningAsync();
        _server.Change(static job => job["metadata"]!["annotations"] = new JsonObject());
        Assert.Equal(JobResultKind.Retry, (await RunAsync(2)).Kind);
        Assert.Equal(["create"], _server.Writes);
    }

    [Fact]
    public async Task A_lost_response_and_an_outage_neither_repeat_nor_fail_the_Job()
    {
        _server.LosesResponseOf = "create";
        var result = await RunAsync(1, "pods", () =>
        {
            Finish("Complete");
            var failures = 5;
            _server.Before = _ => failures-- > 0 ? HttpStatusCode.ServiceUnavailable : null;
        });
        Assert.Equal(JobResultKind.Success, result.Kind);
        Assert.Single(_server.Writes, "create");
    }

    // An API server that is starting returns 401 or 403 (kubernetes/kubernetes, issues 65785 and 121635). The other
    // responses are a proxy's.
    [Theory]
    [InlineData(HttpStatusCode.Unauthorized)]
    [InlineData(HttpStatusCode.Forbidden)]
    [InlineData(HttpStatusCode.NotFound)]
    [InlineData(HttpStatusCode.BadRequest)]
    [InlineData(HttpStatusCode.Found)]
    [InlineData(HttpStatusCode.OK)]
    public async Task Any_failure_to_read_an_existing_Job_is_an_outage(HttpStatusCode status)
    {
        var result = await RunAsync(1, "pods", () =>
        {
            Finish("Complete");
            FailFor(TimeSpan.FromMinutes(5), "get", status);
        });
        Assert.Equal(JobResultKind.Success, result.Kind);
    }

    [Theory]
    [InlineData("get", 10, JobResultKind.Success)]
    [InlineData("patch", 10, JobResultKind.Success)]
    [InlineData("get", 60, JobResultKind.Retry)]
    [InlineData("patch", 60, JobResultKind.Retry)]
    public async Task Only_a_lasting_denial_fails_an_adoption(string verb, int seconds, JobResultKind expected)
    {
        await LeaveRunningAsync();
        Finish("Complete");
        FailFor(TimeSpan.FromSeconds(seconds), verb, HttpStatusCode.Forbidden);
        Assert.Equal(expected, (await RunAsync(2)).Kind);
    }

    [Fact]
    public async Task A_cancellation_repeats_a_denied_deletion()
    {
        await RunAsync(1, "pods", () =>
        {
            _stop(StopReason.Cancelled);
            FailFor(TimeSpan.FromSeconds(25), "delete", HttpStatusCode.Forbidden);
        });
        Assert.Empty(_server.Jobs);
    }

    [Fact]
    public async Task A_failing_credential_plugin_is_a_denial()
    {
        var plugin = new k8s.KubeConfigModels.ExternalExecution { Command = "no-such-credential-plugin" };
        using var api = new KubernetesApi(new k8s.KubernetesClientConfiguration
        {
            Host = "http://kubernetes.invalid",
            TokenProvider = new k8s.Authentication.ExecTokenProvider(plugin),
        });

        var error = await Assert.ThrowsAsync<KubernetesApiException>(
            () => api.FindJobAsync("default", "a", TestContext.Current.CancellationToken));

        Assert.True(error.IsAccessDenied);
    }

    [Theory]
    [InlineData(HttpStatusCode.UnprocessableEntity, JobResultKind.Fail)]
    [InlineData(HttpStatusCode.Forbidden, JobResultKind.Retry)]
    public async Task Only_an_invalid_Job_fails_permanently(HttpStatusCode status, JobResultKind expected)
    {
        _server.Before = verb => verb == "create" ? status : null;
        Assert.Equal(expected, (await RunAsync(1)).Kind);
    }

    [Fact]
    public async Task A_failure_has_the_exit_code_and_each_log_line_once()
    {
        _server.ContainerState = """{"running": {}}""";
        _server.Log.AddRange(["2026-01-01T00:00:01.100000001Z one", "2026-01-01T00:00:01.200000001Z two"]);
        var result = await RunAsync(1, "log", () => Once("log", () =>
        {
            _server.Log.Add("2026-01-01T00:00:01.300000001Z three");
            _server.ContainerState = """{"terminated": {"exitCode": 137, "reason": "OOMKilled"}}""";
            Finish("Failed");
        }));
        var lines = result.Error.Split('\n');
        Assert.Contains("137 (OOMKilled)", lines[0], StringComparison.Ordinal);
        Assert.Equal(["one", "two", "three"], lines[1..]);
    }

    [Fact]
    public async Task An_unreadable_log_does_not_change_the_outcome()
    {
        _server.ContainerState = """{"terminated": {"exitCode": 0}}""";
        var result = await RunAsync(1, "pods", () =>
        {
            Finish("Complete");
            _server.Before = static verb => verb == "log" ? HttpStatusCode.Forbidden : null;
        });
        Assert.Equal(JobResultKind.Success, result.Kind);
    }

    // The cluster does not require the command role for other content types.
    [Theory]
    [InlineData("application/json", "")]
    [InlineData("Application/vnd.sched.kubernetes-job+json", "")]
    [InlineData(JobTemplate.ContentType, "\"managedBy\": \"other\", ")]
    public async Task A_job_that_is_not_allowed_creates_nothing(string contentType, string fields)
    {
        _spec = fields + Pod;
        Assert.Equal(JobResultKind.UnsupportedType, (await RunAsync(1, contentType: contentType)).Kind);
        Assert.Empty(_server.Writes);
    }

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
    }

    private void Finish(string condition, string reason = "") => _server.Finish(condition, _time.GetUtcNow(), reason);

    private void SetToken(long token) =>
        _server.Change(job => job["metadata"]!["labels"]![KubernetesJob.FencingTokenKey] = $"{token}");

    // Each failed request takes five seconds.
    private void FailFor(TimeSpan duration, string verb, HttpStatusCode status)
    {
        var end = _time.GetUtcNow() + duration;
        _server.Before = each =>
        {
            if (each != verb || _time.GetUtcNow() >= end)
            {
                return null;
            }

            _time.Advance(TimeSpan.FromSeconds(5));
            return status;
        };
    }

    private void Once(string verb, Action action) => _server.Before = each =>
    {
        if (each == verb)
        {
            _server.Before = static _ => null;
            action();
        }

        return null;
    };

    // The SDK releases a job whose handler is cancelled for one of these reasons.
    private Task<OperationCanceledException> LeaveRunningAsync(StopReason reason = StopReason.WorkerStopping) =>
        Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync(1, "pods", () => _stop(reason)));

    // Runs one lease, and calls the action just before its first request with the verb.
    private async Task<JobResult> RunAsync(
        long token, string verb = "", Action? action = null, string contentType = JobTemplate.ContentType)
    {
        var lease = new V1.Lease
        {
            JobSeq = _sequenceNumber,
            Attempt = _attempt,
            Id = "a",
            ExecutionId = "ns/a",
            Type = JobTemplate.Type,
            ContentType = contentType,
            Payload = ByteString.CopyFromUtf8($$"""{"spec": { {{_spec}} } }"""),
        };
        var job = new JobContext(lease, token, "ns", JobTemplate.Queue);
        using var cancelled = new CancellationTokenSource();
        _stop = reason =>
        {
            job.StopReason = reason;
            cancelled.Cancel();
        };
        if (action is not null)
        {
            Once(verb, action);
        }

        var allowed = new KubernetesAllowList(["default"], ["default/default"], allowsPrivileged: false);
        var handler = new KubernetesJobHandler(_api, allowed, _time) { PollInterval = TimeSpan.Zero };
        return await handler.HandleAsync(job, cancelled.Token);
    }
}
