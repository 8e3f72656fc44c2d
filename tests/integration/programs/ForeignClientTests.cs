using System.ComponentModel;
using System.Text.Json;
using System.Text.RegularExpressions;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// The sample in docs/samples/node: a standard gRPC client in another language that uses only Sched's .proto files.
/// </summary>
public sealed class ForeignClientTests(OneNode node) : IClassFixture<OneNode>
{
    // A delay in seconds that is long enough for the submitting process to exit before the job starts.
    private const string SoonSeconds = "2";

    private static readonly string Dir = Programs.InstalledNodeSample;
    private static readonly string Packages = Path.Combine(Dir, "node_modules", ".package-lock.json");

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_client_in_Node_submits_leases_keeps_alive_and_acknowledges()
    {
        await RequireNodeAsync();
        using var worker = Start("worker.mjs", "foreign", "3");
        var ids = new[]
        {
            await SubmitAsync("greet", "first"),
            await SubmitAsync("greet", "second", "1"),

            // This job runs longer than the session TTL.
            await SubmitAsync("slow", "third"),
        };

        var end = await worker.EndAsync();

        Assert.True(end.ExitCode == 0, end.Error);
        Assert.DoesNotContain("rejected", end.Out, StringComparison.Ordinal);
        foreach (var (id, payload) in ids.Zip(["first", "second", "third"]))
        {
            Assert.Matches($"start {id} attempt 1 token [1-9][0-9]* {payload}\n", end.Out);
            Assert.Contains($"acked {id}\n", end.Out, StringComparison.Ordinal);
            Assert.Equal(0, (await node.RunAsync("job", "get", id, "--wait", "--timeout", "10s")).ExitCode);
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_worker_in_Node_stops_a_job_that_is_cancelled()
    {
        await RequireNodeAsync();
        using var worker = Start("worker.mjs", "cancelled", "1");
        var id = await SubmitAsync("long", "", SoonSeconds, queue: "cancelled");
        await worker.WaitForOutputAsync($"start {id}");

        Assert.Equal(0, (await node.RunAsync("job", "cancel", id)).ExitCode);
        await worker.WaitForOutputAsync($"failed {id}: CANCELLING");
        await worker.WaitForOutputAsync($"acked {id}");
        Assert.Equal(11, (await node.RunAsync("job", "get", id, "--wait", "--timeout", "10s")).ExitCode);
    }

    [Fact]
    public async Task A_worker_in_Node_resumes_its_session_when_its_stream_breaks()
    {
        await RequireNodeAsync();
        using var worker = Start("worker.mjs", "resumed", "1");
        var id = await SubmitAsync("slow", "", SoonSeconds, queue: "resumed");
        await worker.WaitForOutputAsync($"start {id}");

        worker.Signal(UnixSignal.User2);
        await worker.WaitForOutputAsync("goes on");
        var end = await worker.EndAsync();

        Assert.Single(Regex.Matches(end.Out, $"start {id}"));
        Assert.Contains($"acked {id}\n", end.Out, StringComparison.Ordinal);
        Assert.Equal(("SUCCEEDED", 1), await EndOfAsync(id));
    }

    [Fact]
    public async Task A_suspended_worker_in_Node_learns_that_it_has_lost_its_job()
    {
        await RequireNodeAsync();
        using var still = Start("worker.mjs", "fenced", "1");
        var id = await SubmitAsync("slow", "", SoonSeconds, queue: "fenced");
        await still.WaitForOutputAsync($"start {id}");
        still.Signal(UnixSignal.Stop);

        // The second worker's attempt number may be 1 or 2, depending on whether the cluster learned that the first
        // worker had started the job.
        using var other = Start("worker.mjs", "fenced", "1");
        await other.WaitForOutputAsync($"start {id}");
        still.Signal(UnixSignal.Continue);

        Assert.Matches($"rejected {id} token [1-9][0-9]*: LEASE_LOST\n", (await still.EndAsync()).Out);
        var (state, attempts) = await EndOfAsync(id);
        var end = await other.EndAsync();
        Assert.Contains($"start {id} attempt {attempts} ", end.Out, StringComparison.Ordinal);
        Assert.Contains($"acked {id}\n", end.Out, StringComparison.Ordinal);
        Assert.Equal("SUCCEEDED", state);
    }

    private async Task<(string? State, int Attempts)> EndOfAsync(string id)
    {
        using var job = JsonDocument.Parse((await node.RunAsync("job", "get", id, "--wait", "-o", "json")).Out);
        return (job.RootElement.GetProperty("state").GetString(), job.RootElement.GetProperty("attempts").GetInt32());
    }

    private async Task<string> SubmitAsync(
        string type, string payload, string delaySeconds = "0", string queue = "foreign")
    {
        using var submit = Start("submit.mjs", type, queue, payload, delaySeconds);
        var end = await submit.EndAsync();
        Assert.True(end.ExitCode == 0, end.Error);
        return end.Out.Trim();
    }

    private RunningProgram Start(params string[] arguments) =>
        new("node", arguments, node.Endpoint, Dir);

    // Installs the sample's npm packages once, from its lock file. Skips the test if there is no network.
    private static async Task RequireNodeAsync()
    {
        Directory.CreateDirectory(Dir);
        foreach (var file in Directory.EnumerateFiles(Programs.NodeSample))
        {
            File.Copy(file, Path.Combine(Dir, Path.GetFileName(file)), overwrite: true);
        }

        if (!await SucceedsAsync("node", "--version"))
        {
            Assert.Skip("There is no 'node' on the PATH.");
        }

        if (!File.Exists(Packages)
            && !await SucceedsAsync("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--fetch-retries=0"))
        {
            Assert.Skip("'npm ci' in docs/samples/node could not install the packages of the lock file.");
        }
    }

    private static async Task<bool> SucceedsAsync(string program, params string[] arguments)
    {
        try
        {
            using var running = new RunningProgram(program, arguments, directory: Dir);
            return (await running.EndAsync()).ExitCode == 0;
        }
        catch (Exception error) when (error is Win32Exception or OperationCanceledException)
        {
            return false;
        }
    }
}
