using System.Text.Json;
using System.Text.Json.Serialization;
using Sched.Tests.Integration.Programs;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>A job in a request to a driver. tests/conformance/DESIGN.md lists the types.</summary>
internal sealed record JobOrder(string Type, object Payload)
{
    public string? Id { get; init; }

    /// <summary>The fairness key. Follow-ups inherit it, so a test uses it to find all its jobs.</summary>
    public string? Key { get; init; }

    public string? Queue { get; init; }

    /// <summary>Whole seconds, such as <c>60s</c>.</summary>
    public string? Delay { get; init; }

    public JobOrder? OnSuccess { get; init; }
}

/// <summary>A driver's response. Each operation sets only some of the properties.</summary>
internal sealed record DriverResponse
{
    public string Id { get; init; } = "";

    public bool Duplicate { get; init; }

    /// <summary>
    /// For each job of <c>submitMany</c>, its ID or the reason for its rejection. Other requests list names here.
    /// </summary>
    public string[] Results { get; init; } = [];

    public int Value { get; init; }

    public string Client { get; init; } = "";

    public string Trace { get; init; } = "";

    public string State { get; init; } = "";

    public string Error { get; init; } = "";

    public int Succeeded { get; init; }

    public string? Rejected { get; init; }

    public string? Exception { get; init; }
}

/// <summary>A running driver from tests/conformance, whose DESIGN.md describes the protocol.</summary>
internal sealed class Driver : IDisposable
{
    public const string Namespace = "conformance";

    public static readonly string[] Clients = ["dotnet", "python", "node"];

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private int _requests;

    /// <summary>Starts a driver. Skips the test if the client is not installed.</summary>
    public Driver(string client, ConformanceCluster shared, params string[] arguments)
    {
        var cluster = shared.Cluster;
        var directory = Directory.CreateDirectory(cluster.PathOf($"{client}-{Guid.NewGuid()}")).FullName;
        string[] command = [.. shared.CodecCommand, .. Install(client, directory), .. arguments];
        var endpoints = cluster.Nodes.Select(node => $"http://{shared.AddressOf(node, client)}");
        Client = client;
        Process = RunningProgram.WithInput(command[0], command[1..], string.Join(',', endpoints), directory);
    }

    public static string Sources => Path.Combine(Checkout.Root, "tests", "conformance");

    public string Client { get; }

    public RunningProgram Process { get; }

    /// <summary>Sends a request, and fails the test if the cluster rejects it.</summary>
    public async Task<DriverResponse> CallAsync(string operation, object arguments)
    {
        var response = await TryCallAsync(operation, arguments);
        Assert.True(response.Rejected is null, $"The {Client} client's '{operation}' failed: '{response.Rejected}'.");
        return response;
    }

    public async Task<DriverResponse> TryCallAsync(string operation, object arguments)
    {
        var number = Interlocked.Increment(ref _requests);
        var request = JsonSerializer.SerializeToNode(arguments, Json)!;
        (request["number"], request["op"]) = (number, operation);
        Process.WriteLine(request.ToJsonString());
        var response = JsonSerializer.Deserialize<DriverResponse>(
            await Process.WaitForOutputAfterAsync($"#{number} "), Json)!;
        Assert.True(response.Exception is null, response.Exception);
        return response;
    }

    public async Task<string> SubmitAsync(JobOrder job) => (await CallAsync("submit", new { job })).Id;

    public Task<DriverResponse> ResultAsync(string id) => CallAsync("result", new { id });

    public Task OpenGateAsync(string name) => CallAsync("open", new { name });

    public Task WaitForRunAsync(string id) => Process.WaitForOutputAsync($"run {id} ");

    /// <summary>How often this driver has started the job's handler.</summary>
    public int RunsOf(string id) => Process.Text.AsSpan().Count($"run {id} ");

    public void Dispose() => Process.Dispose();

    // Returns the command that starts the driver. A script is copied, because its imports are relative to its location.
    private static string[] Install(string client, string directory)
    {
        switch (client)
        {
            case "python":
                PythonPackage.LinkInto(directory);
                return ["python3", Copy("driver.py", directory)];
            case "node":
                NodePackage.LinkInto(directory);
                Directory.CreateSymbolicLink(
                    Path.Combine(directory, "node_modules", "@opentelemetry"),
                    Path.Combine(Checkout.Root, "clients", "node", "node_modules", "@opentelemetry"));
                return ["node", Copy("driver.mjs", directory)];
            default:
                return [Checkout.Built("ConformanceDriver", "Sched.Tests.ConformanceDriver")];
        }
    }

    private static string Copy(string script, string directory)
    {
        File.Copy(Path.Combine(Sources, script), Path.Combine(directory, script));
        return script;
    }
}
