using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// Triggers ten alerts simultaneously on three real nodes. <c>schedctl status</c> must list each alert once, suggest a
/// command that works, and remove the alert when its cause is fixed.
/// </summary>
public sealed class AlertEndToEndTests : IAsyncLifetime
{
    private const string Shop = "shop";
    private const string Clock = "SCHED_TEST_CLOCK";
    private const int WillNotRun = 6;

    private static readonly string[] InShop =
    [
        "JOBS_FAILING shop export", "NAMESPACE_FULL small", "QUEUE_FAILING shop mail",
        "QUEUE_WITHOUT_WORKERS shop images", "SCHEDULE_LATE shop backup", "SCHEDULE_LATE shop bills",
        "NO_HANDLER shop unknown", "WORKER_QUARANTINED shop broken",
    ];

    private static readonly RetryPolicy Often = new() { MaxAttempts = 500, Delays = [TimeSpan.FromSeconds(3)] };

    private readonly ScheddCluster _cluster = new(3);
    private readonly TaskCompletionSource _fixed = new();
    private readonly Dictionary<string, int> _begun = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _workers = [];
    private HashSet<string> _open = [];
    private SchedClient _client = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string[] Endpoints => [.. _cluster.Nodes.Select(static node => $"http://{node.Address}")];

    public async ValueTask InitializeAsync()
    {
        foreach (var node in _cluster.Nodes)
        {
            node.InjectFault(Clock, $"{node.Directory}.clock");
            SetClock(node, seconds: 0);
            node.Start([.. _cluster.Members, "--bootstrap"]);
        }

        await _cluster.LeadAsync("n1");
        _client = new SchedClient(new SchedClientOptions { Endpoints = Endpoints, Namespace = Shop });
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_workers);
        _client.Dispose();
        _cluster.Dispose();
        _stopping.Dispose();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_alert_fires_once_with_a_working_command_and_resolves_automatically()
    {
        await BreakAsync();
        SetClock(_cluster[2], seconds: 100);
        var alerts = await TellsAsync([.. InShop, "CLOCK_SKEW n3"]);
        foreach (var alert in alerts)
        {
            Assert.NotEmpty(alert.GetProperty("message").GetString()!);
            await RunAsync(alert.GetProperty("command").GetString()!);
        }

        await MendAsync();
        SetClock(_cluster[2], seconds: 0);
        await TellsAsync([]);

        _cluster[2].Process.Kill();
        await TellsAsync(["MEMBER_UNREACHABLE n3"]);
        Directory.Delete(_cluster[2].Directory, recursive: true);
        _cluster[2].Start(_cluster.Members);
        alerts = await TellsAsync(["MEMBER_DATA_LOST n3"]);
        await RunAsync(alerts[0].GetProperty("command").GetString()!);
        await TellsAsync([]);

        Assert.Equal(
            [.. InShop, "CLOCK_SKEW n3", "MEMBER_UNREACHABLE n3", "MEMBER_DATA_LOST n3"],
            _begun.Keys.ToHashSet());

        // Each alert must have fired exactly once, except that on a busy machine n3 can become unreachable twice.
        Assert.All(_begun, static firingAlert => Assert.InRange(
            firingAlert.Value, 1, firingAlert.Key == "MEMBER_UNREACHABLE n3" ? 2 : 1));
    }

    private async Task BreakAsync()
    {
        await _client.PutNamespaceAsync(Shop);
        await _client.PutNamespaceAsync("small", new V1.NamespaceLimits { Jobs = 1 });
        Work("mail", "mailer", static _ => "Connection refused");
        Work("typed", "typed", static _ => null, "known");
        Work("backups", "backups", static _ => null);
        Work("office", "office", static type => type == "fine" ? null : "No such table");
        Work("two", "healthy", static _ => null);
        Work("two", "broken", static _ => "No space left on device");
        await SubmitAsync(8, "order-mail", "mail");
        await SubmitAsync(5, "resize", "images");
        await SubmitAsync(1, "unknown", "typed");
        await SubmitAsync(6, "export", "office");
        await PutAsync("backup", "backups", every: 10, lateAfter: 10);
        await PutAsync("bills", "office", every: 10, lateAfter: 10);
        await PutAsync("fine", "office", every: 1, lateAfter: 300);
        await PutAsync("two", "two", every: 1, lateAfter: 300);
        using var small = new SchedClient(new SchedClientOptions { Endpoints = Endpoints, Namespace = "small" });
        await small.SubmitAsync(new JobRequest { Type = "t", Delay = TimeSpan.FromHours(1) }, Cancelled);
    }

    private async Task MendAsync()
    {
        _fixed.SetResult();
        Work("images", "images", static _ => null);
        Work("typed", "typed-2", static _ => null);
        await _client.PutNamespaceAsync("small", new V1.NamespaceLimits { Jobs = 10 });
    }

    private void Work(string queue, string name, Func<string, string?> errorOf, params string[] types)
    {
        var options = new JobWorkerOptions
        {
            Endpoints = Endpoints,
            Namespace = Shop,
            Queues = [queue],
            Name = name,
            Slots = 2,
            Prefetch = 0,
            Logger = NullLogger.Instance,
        };
        async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken stop)
        {
            if (job.Type == "backup")
            {
                await _fixed.Task.WaitAsync(stop);
            }

            var error = _fixed.Task.IsCompleted ? null : errorOf(job.Type);
            return error is null ? JobResult.Success() : JobResult.Retry(error);
        }

        var worker = types.Length == 0 ? new JobWorker(options, HandleAsync) : types.Aggregate(
            new JobWorker(options), (all, type) => all.On(type, HandleAsync));
        _workers.Add(worker.RunAsync(_stopping.Token));
    }

    private async Task PutAsync(string name, string queue, int every, int lateAfter)
    {
        var schedule = new ScheduleRequest
        {
            Name = name,
            Times = ScheduleTimes.Elapsed(TimeSpan.FromSeconds(every)),
            Job = new JobRequest { Type = name, Queue = queue, Retry = Often },
            Policy = new SchedulePolicy
            {
                Overlap = Overlap.AllowAll,
                MaxConcurrency = 9,
                LateAfter = TimeSpan.FromSeconds(lateAfter),
            },
        };
        await _client.Schedules.PutAsync(schedule, Cancelled);
    }

    private async Task SubmitAsync(int count, string type, string queue)
    {
        for (; count > 0; count--)
        {
            await _client.SubmitAsync(new JobRequest { Type = type, Queue = queue, Retry = Often }, Cancelled);
        }
    }

    /// <summary>Waits until the status lists exactly these alerts. Records every alert seen while waiting.</summary>
    private async Task<JsonElement[]> TellsAsync(string[] expected)
    {
        JsonElement[] told = [];
        try
        {
            await Eventually.HoldsAsync(
                async () =>
                {
                    told = await AskAsync();
                    return _open.SetEquals(expected);
                },
                "the status is right");
        }
        catch (TimeoutException)
        {
            Assert.Equal(expected.Order(StringComparer.Ordinal), _open.Order(StringComparer.Ordinal));
        }

        return told;
    }

    private async Task<JsonElement[]> AskAsync()
    {
        using var status = new RunningProgram(
            Checkout.Schedctl, ["status", "-o", "json"], string.Join(',', Endpoints));
        JsonElement[] told = [.. (await status.EndAsync()).Out.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonDocument.Parse(line).RootElement)];
        var open = told.Select(KeyOf).ToHashSet();
        foreach (var key in open.Except(_open))
        {
            _begun[key] = _begun.GetValueOrDefault(key) + 1;
        }

        _open = open;
        return told;
    }

    private static string KeyOf(JsonElement alert)
    {
        return $"{ValueOf("kind")}{ValueOf("namespace")}{ValueOf("object")}".TrimEnd();

        string ValueOf(string field) => alert.TryGetProperty(field, out var value) ? $"{value} " : "";
    }

    private async Task RunAsync(string command)
    {
        // Pass --yes, because bulk operations prompt for confirmation.
        var words = command.Split(' ');
        string[] answer = words.Contains("requeue") || words.Contains("cancel") ? ["--yes"] : [];
        using var program = new RunningProgram(
            Checkout.Schedctl, [.. words[1..], .. answer], string.Join(',', Endpoints));
        var end = await program.EndAsync();
        var isCorrect = end.ExitCode == 0
            || (end.ExitCode == WillNotRun && command.Contains("schedule check", StringComparison.Ordinal));
        Assert.True(isCorrect, $"{command} ended with {end.ExitCode}: {end.Error}");
    }

    private static void SetClock(ScheddNode node, int seconds)
    {
        var file = node.Environment[Clock];
        File.WriteAllText($"{file}.new", seconds.ToString(CultureInfo.InvariantCulture));
        File.Move($"{file}.new", file, overwrite: true);
    }
}
