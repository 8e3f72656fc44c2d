using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// Copies the logs of a Kubernetes Job's containers to the attempt's output, and records why pods wait or fail. Its own
/// failures never change the attempt's outcome.
/// </summary>
internal sealed class PodFollower(KubernetesApi api, JobContext lease, TimeProvider time) : IAsyncDisposable
{
    // Each open log is a connection from the API server to a kubelet. Further containers wait for their turn.
    private const int MaxOpenLogs = 16;
    private const int MaxNotices = 100;

    // Leaves room for the first line within the limit of a job's error.
    private const int ErrorTailBytes = 4_096;

    // An unreachable kubelet must not delay the outcome for longer than this.
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromSeconds(10);

    private static readonly string[] StatusLists = ["initContainerStatuses", "containerStatuses"];

    private readonly CancellationTokenSource _closed = new();
    private readonly Dictionary<string, ContainerLog> _logs = [];
    private readonly OutputTail _tail = new();

    // Protects the output, _notices and _lastSource, because logs are read concurrently.
    private readonly Lock _outputLock = new();
    private readonly HashSet<string> _notices = [];
    private string _lastSource = "";

    // It is recorded at each poll, because Kubernetes deletes the pod of a failed Job with restartPolicy OnFailure.
    private string _exitStatus = "";

    /// <summary>Reads the pods, and opens the logs that have more to read.</summary>
    public async Task PollAsync(KubernetesJob job, CancellationToken token)
    {
        try
        {
            var pods = (await api.ListPodsAsync(job, token)).OfType<JsonNode>();
            foreach (var pod in pods.OrderBy(static pod => (DateTimeOffset?)pod["metadata"]!["creationTimestamp"]))
            {
                Inspect(job.Namespace, (string)pod["metadata"]!["name"]!, pod["status"]);
            }
        }
        catch (KubernetesApiException error)
        {
            Notice($"Cannot list the pods: {error.Message}");
        }
    }

    /// <summary>Reads the rest of the logs of a finished Job.</summary>
    public async Task FinishAsync(KubernetesJob job, CancellationToken token)
    {
        using var timeout = new CancellationTokenSource(FinishTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timeout.Token);
        try
        {
            // A log that was opened while its container ran may have been cut off, so it takes another pass.
            int completeBefore;
            do
            {
                await WhenReadAsync().WaitAsync(either.Token);
                completeBefore = _logs.Values.Count(static log => log.IsComplete);
                await PollAsync(job, either.Token);
                await WhenReadAsync().WaitAsync(either.Token);
            }
            while (_logs.Values.Count(static log => log.IsComplete) is var complete
                && complete > completeBefore && complete < _logs.Count);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            Notice($"The log may be incomplete: it did not end within {TimeText.Show(FinishTimeout)}.");
        }
    }

    /// <summary>Builds a failed job's error: the last exit status, the failure and the end of the log.</summary>
    public string Explain(string failure) => $"{_exitStatus}{failure}\n{_tail.ToText(ErrorTailBytes)}".TrimEnd();

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await WhenReadAsync();
        _closed.Dispose();
    }

    private static IEnumerable<JsonNode> Items(JsonNode? list) => (list as JsonArray)?.OfType<JsonNode>() ?? [];

    private Task WhenReadAsync() => Task.WhenAll(_logs.Values.Select(static log => log.Reading));

    private void Inspect(string space, string pod, JsonNode? status)
    {
        var unscheduled = Items(status?["conditions"]).FirstOrDefault(static condition =>
            (string?)condition["type"] == "PodScheduled" && (string?)condition["status"] == "False");
        if ((unscheduled ?? status) is { } cause && cause["message"] is { } message)
        {
            Notice($"Pod {pod}: {cause["reason"]}: {message}");
        }

        foreach (var container in StatusLists.SelectMany(list => Items(status?[list])))
        {
            InspectContainer(space, pod, container);
        }
    }

    private void InspectContainer(string space, string pod, JsonNode status)
    {
        var name = (string)status["name"]!;
        var source = $"{pod}/{name}";
        if (status["state"]?["waiting"] is { } waiting && waiting["message"] is { } message)
        {
            Notice($"Container {source}: {waiting["reason"]}: {message}");
        }

        var isRunning = status["state"]?["running"] is not null;
        var exit = status["state"]?["terminated"] ?? status["lastState"]?["terminated"];
        if ((int?)exit?["exitCode"] is { } code and not 0)
        {
            _exitStatus = $"Exit code {code} ({exit!["reason"]}) in container '{name}'. ";
        }

        if (!isRunning && exit is null)
        {
            return;
        }

        if (!_logs.TryGetValue(source, out var log))
        {
            _logs[source] = log = new ContainerLog(api, space, pod, name, line => Print(source, line.Span), Notice);
        }

        if (_logs.Values.Count(static each => !each.Reading.IsCompleted) < MaxOpenLogs)
        {
            log.Resume((int?)status["restartCount"] ?? 0, isRunning, _closed.Token);
        }
    }

    private void Print(string source, ReadOnlySpan<byte> line)
    {
        lock (_outputLock)
        {
            if (source != _lastSource)
            {
                _lastSource = source;
                lease.Print($"==> {source} <==");
            }

            lease.Print(line);
            _tail.Add(line);
        }
    }

    private void Notice(string text)
    {
        lock (_outputLock)
        {
            if (_notices.Count < MaxNotices && _notices.Add(text))
            {
                lease.Print(text);
            }
        }
    }
}
