using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Python and Node handlers that block their whole process or return unusual values.</summary>
public sealed class FunctionTests : ClientCluster
{
    // How long a handler blocks. It exceeds the time until an unresponsive worker's job runs again: the 50 s heartbeat
    // timeout plus a retry delay of about 10 s.
    private static readonly TimeSpan Busy = TimeSpan.FromSeconds(80);
    private static readonly TimeSpan ElsewhereWithin = TimeSpan.FromSeconds(75);

    // The jobs' run timeout. The cluster revokes a lease after twice this duration.
    private static readonly Duration Limit = Duration.FromTimeSpan(TimeSpan.FromSeconds(10));

    // The Python worker. It blocks by calling sleep() through ctypes.PyDLL, which holds the GIL like a long regex match
    // but uses no CPU.
    private static readonly string PythonApp = $$"""
        import ctypes, decimal, os, sys
        from schedclient import Sched
        sched = Sched()
        @sched.job(queue="python")
        def busy(name):
            with open("runs", "a") as file: file.write(f"python-{name} {os.getpid()}\n")
            ctypes.PyDLL(None).sleep({{Busy.TotalSeconds}})
        @sched.job(queue="python")
        def odd(name):
            cycle = []
            cycle.append(cycle)
            if name == "exit": sys.exit()
            return {"decimal": decimal.Decimal("12.50"), "set": {1, 2}, "cycle": cycle}[name]
        @sched.job(queue="python")
        def echo(name):
            return {"name": name[:2000]}
        """;

    private static readonly string NodeApp = $$"""
        import { appendFileSync } from "node:fs";
        import { Sched } from "schedclient";
        export const sched = new Sched();
        sched.job("busy", { queue: "node" }, ({ name }) => {
          appendFileSync("runs", `node-${name} ${process.pid}\n`);
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, {{Busy.TotalMilliseconds}});
        });
        """;

    private static readonly Client Python = new(
        "python", "app.py", PythonApp, "python3", ["-m", "schedclient", "work", "app:sched", "--slots", "1"]);

    private static readonly Client Node = new(
        "node", "app.mjs", NodeApp, "node", [Programs.NodePackage.Cli, "app.mjs", "--slots", "1"]);

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_blocking_handler_runs_once_and_is_retried_elsewhere_if_its_worker_is_killed()
    {
        await InstallAsync();
        await Task.WhenAll(KeepBusyAsync(Python), KeepBusyAsync(Node));
    }

    [Fact]
    public async Task A_job_succeeds_even_if_its_result_is_not_JSON()
    {
        await InstallAsync();
        await ReturnAsync(Python, "decimal", "set", "cycle", "exit");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Payloads_and_results_are_UTF8_without_escapes()
    {
        await InstallAsync();
        await EchoAsync(Python, "-c", """
            from app import sched
            sched.submit("echo", {"name": "\u044f" * 20000}, id="python", queue="python")
            """);
    }

    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData("python3", 2, "-c", """
        import datetime
        from schedclient import Sched
        now = datetime.datetime.now()
        for payload, due in ({"when": now}, None), ({}, now):
            try: Sched().submit("t", payload, due=due)
            except (TypeError, ValueError) as error: print(error)
        """)]
    public async Task A_time_that_would_be_misinterpreted_is_rejected(
        string program, int rejections, params string[] arguments)
    {
        await InstallAsync();
        using var submits = Start(program, arguments);
        var end = await submits.EndAsync();

        Assert.True(end.ExitCode == 0, end.Error);
        Assert.Equal(rejections, end.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        var leader = await Cluster.LeaderAsync();
        Assert.Empty((await leader.Api.ListAsync(new ListJobsRequest())).Jobs);
    }

    private async Task KeepBusyAsync(Client client)
    {
        var leader = await Cluster.LeaderAsync();
        RunningProgram[] workers = [.. Enumerable.Range(0, 5).Select(_ => Start(client.Program, client.Work))];
        try
        {
            var patient = await SubmitAsync(leader, client, "busy", "patient");
            var killed = await SubmitAsync(leader, client, "busy", "killed");
            var limited = await SubmitAsync(leader, client, "busy", "limited", Limit);
            await Raft.Eventually.Holds(() => RunsOf(patient).Length + RunsOf(killed).Length == 2, "both run");
            workers.Single(worker => worker.Id == RunsOf(killed)[0]).Kill();
            var killedAt = TimeProvider.System.GetTimestamp();

            await Raft.Eventually.Holds(() => RunsOf(limited).Length == 2, "the one that hangs runs elsewhere");
            await Raft.Eventually.Holds(() => RunsOf(killed).Length == 2, "the one of the killed worker does, too");
            Assert.InRange(TimeProvider.System.GetElapsedTime(killedAt), TimeSpan.Zero, ElsewhereWithin);
            await Raft.Eventually.HoldsAsync(
                async () => (await leader.Api.GetAsync(patient)).State == JobState.Succeeded, "the long one succeeds");
            Assert.Single(RunsOf(patient));
        }
        finally
        {
            Array.ForEach(workers, static worker => worker.Dispose());
        }
    }

    private async Task ReturnAsync(Client client, params string[] names)
    {
        var leader = await Cluster.LeaderAsync();
        using var worker = Start(client.Program, client.Work);
        foreach (var name in names)
        {
            var id = await SubmitAsync(leader, client, "odd", name);
            Job job = new();
            await Raft.Eventually.HoldsAsync(
                async () => (job = await leader.Api.GetAsync(id)).State is JobState.Succeeded or JobState.Dead,
                "the job ends");

            // The stored result is empty only for the functions that return nothing. The others return a value that
            // cannot be stored, so the client stores an explanation instead.
            var isKept = job.Result.ToStringUtf8() is "" or "null";
            Assert.Equal(
                (JobState.Succeeded, 1, name is "exit"), (job.State, job.Attempts, isKept));
        }
    }

    private async Task EchoAsync(Client client, params string[] submit)
    {
        using var submitter = Start(client.Program, submit);
        var end = await submitter.EndAsync();
        Assert.True(end.ExitCode == 0, end.Error);

        var leader = await Cluster.LeaderAsync();
        using var worker = Start(client.Program, client.Work);
        Job job = new();
        await Raft.Eventually.HoldsAsync(
            async () => (job = await leader.Api.GetAsync(client.Name)).State == JobState.Succeeded, "the job succeeds");
        Assert.Equal(2_000, job.Result.ToStringUtf8().Count(static letter => letter == 'я'));
    }

    private async Task InstallAsync()
    {
        foreach (var client in (Client[])[Python, Node])
        {
            Install(client.Name);
            await File.WriteAllTextAsync(Path.Combine(Dir, client.File), client.App, Stop);
        }
    }

    private static async Task<string> SubmitAsync(
        ScheddNode leader, Client client, string type, string name, Duration? runTimeout = null) =>
        (await leader.Api.SubmitAsync(new JobSpec
        {
            Id = $"{client.Name}-{name}",
            Type = type,
            Queue = client.Name,
            Payload = ByteString.CopyFromUtf8($$"""{"name": "{{name}}"}"""),
            ContentType = "application/json",
            RunTimeout = runTimeout,
        })).Id;

    /// <summary>The IDs of the processes that have run this job.</summary>
    private int[] RunsOf(string job)
    {
        var runs = Path.Combine(Dir, "runs");
        return !File.Exists(runs) ? [] :
        [
            .. File.ReadAllLines(runs).Where(line => line.StartsWith(job, StringComparison.Ordinal))
                .Select(static line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)),
        ];
    }

    private sealed record Client(string Name, string File, string App, string Program, string[] Work);
}
