using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.V1;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>
/// A conformance driver in its workload mode: a client and a worker. tests/conformance/DESIGN.md has the protocol.
/// </summary>
/// <param name="recorderOf">Returns the receiver of the lines that a new process prints about its handlers.</param>
internal sealed class DriverClient(
    string name, string[] command, string directory, string endpoints, Func<WorkerProcess, Action<string>> recorderOf)
    : IClient, IOutboxClient, IWorkerProgram, IDisposable
{
    // The workload moves on after this time. The call may still take effect.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<int, TaskCompletionSource<JsonNode>> _pending = [];
    private WorkerProcess? _worker;
    private int _lives;
    private int _requests;

    public string Name => name;

    public required int Slots { get; init; }

    public required int JobsToSplit { get; init; }

    public RunningProgram? Process { get; private set; }

    public void Start()
    {
        Process?.Dispose();
        var worker = _worker = new WorkerProcess($"{name}-{++_lives}", Slots);
        var takeLine = recorderOf(worker);
        Process = RunningProgram.WithLines(
            command[0], [.. command[1..], "--workload", worker.Name], endpoints, directory,
            line => Read(takeLine, line));
    }

    public async Task WaitUntilReadyAsync() =>
        _ = await SendAsync(new JsonObject { ["op"] = "open", ["name"] = "ready" }, StartTimeout)
            ?? throw new InvalidOperationException($"The driver {name} did not start. {Process!.Text}");

    public Task KillAsync()
    {
        _worker!.HasExited = true;
        return Process!.KillAsync();
    }

    /// <summary>Ends the process after the final reads. Its worker counts as having survived.</summary>
    public Task FreezeHistoryAsync() => Process!.HasExited
        ? throw new InvalidOperationException($"The driver {name} exited by itself. {Process.Text}")
        : Process.KillAsync();

    public bool Supports(string method) => method is "SubmitJobs" or "CancelJobs" or "CancelByUniqueKey";

    public async Task<Reply> CallAsync(string method, IMessage request)
    {
        var response = await SendAsync(request switch
        {
            SubmitJobsRequest submit => new JsonObject
            {
                ["op"] = "submitSpecs",
                ["specs"] = new JsonArray([.. submit.Jobs.Select(NodeOf)]),
            },
            CancelJobsRequest cancel =>
                new() { ["op"] = "cancelById", ["id"] = cancel.Ids[0], ["force"] = cancel.Force },
            _ => new() { ["op"] = "cancelByKey", ["name"] = ((CancelByUniqueKeyRequest)request).UniqueKey },
        }, CallTimeout);
        return response is null || response["rejected"] is not null ? default
            : response["results"] is not JsonArray results ? new Reply(new Empty())
            : new Reply(new SubmitJobsResponse
            {
                Results = { results.Select(static each => SubmitResults.Parse($"{each}")) },
            });
    }

    public async Task<bool> WriteAsync(OutboxStep[] steps, bool commits) => await SendAsync(
        new JsonObject
        {
            ["op"] = "transact",
            ["commits"] = commits,
            ["steps"] = new JsonArray([.. steps.Select(static step => new JsonObject
            {
                ["spec"] = step.Job is null ? null : NodeOf(step.Job),
                ["uniqueKey"] = step.UniqueKey,
                ["schedule"] = step.Schedule,
            })]),
        },
        CallTimeout) is not null;

    public async Task<bool> IsDrainedAsync() =>
        (int?)(await SendAsync(new JsonObject { ["op"] = "countOutbox" }, CallTimeout))?["rows"] == 0;

    public void Dispose() => Process?.Dispose();

    private static JsonNode? NodeOf(JobSpec job) => JsonNode.Parse(SdkClient.JsonOf(job));

    // Returns null if the driver does not respond.
    private async Task<JsonNode?> SendAsync(JsonObject request, TimeSpan timeout)
    {
        var (number, process) = (++_requests, Process!);
        var response = _pending[number] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        request["number"] = number;
        try
        {
            // The pipe of a suspended process can be full.
            await Task.Run(() => process.WriteLine(request.ToJsonString())).WaitAsync(timeout);
            var result = await response.Task.WaitAsync(timeout);
            return result["exception"] is { } error
                ? throw new InvalidDataException($"{name} failed: {error}")
                : result;
        }
        catch (Exception error) when (error is TimeoutException or IOException or InvalidOperationException)
        {
            return null;
        }
    }

    private void Read(Action<string> takeLine, string line)
    {
        if (line.Split(' ', 2) is [['#', .. var number], var response])
        {
            _pending[int.Parse(number, CultureInfo.InvariantCulture)].SetResult(JsonNode.Parse(response)!);
        }
        else
        {
            takeLine(line);
        }
    }
}
