using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Tests the clients in clients/ while the leader is killed.</summary>
public sealed class ClientTests : ClientCluster
{
    private const int Jobs = 60;

    private const string PythonApp = """
        from schedclient import Sched, current_job
        sched = Sched()
        @sched.job(queue="python")
        def note(number):
            with open("runs", "a") as file: file.write(f"{number}\n")
            current_job().print("noted", number)
            return number
        """;

    private const string NodeApp = """
        import { appendFileSync } from "node:fs";
        import { Sched } from "schedclient";
        export const sched = new Sched();
        export const note = sched.job("note", { queue: "node" }, ({ number }, job) => {
          job.print("noted", number);
          appendFileSync("runs", `${number}\n`);
          return number;
        });
        """;

    [Fact]
    public Task The_Python_client_loses_and_duplicates_no_jobs() => RunAsync(
        "python3", "python", "app.py", PythonApp,
        ["-m", "schedclient", "work", "app:sched"],
        ["-c", $"import app\nfor i in range({Jobs}): print(app.note.submit(i).id, flush=True)"]);

    [Fact]
    public Task The_Node_client_loses_and_duplicates_no_jobs() => RunAsync(
        "node", "node", "app.mjs", NodeApp,
        [Programs.NodePackage.Cli, "app.mjs"],
        [
            "--input-type=module", "-e",
            $$"""
            import { note } from "./app.mjs";
            for (let i = 0; i < {{Jobs}}; i++) console.log((await note.submit({ number: i })).id);
            """,
        ]);

    private async Task RunAsync(
        string program, string client, string name, string app, string[] work, string[] submit)
    {
        Install(client);
        await File.WriteAllTextAsync(Path.Combine(Dir, name), app, Stop);
        using var worker = Start(program, work);
        await worker.WaitForOutputAsync("Ctrl-C");
        using var submits = Start(program, submit);
        await submits.WaitForOutputAsync("\n");
        var killed = await Cluster.LeaderAsync();
        killed.Process.Kill();
        var end = await submits.EndAsync();
        Assert.True(end.ExitCode == 0, end.Error);
        killed.Start(Cluster.Members);

        var leader = await Cluster.LeaderAsync();
        var ids = end.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Jobs, ids.Distinct().Count());
        var repeated = 0;
        foreach (var id in ids)
        {
            Job job = new();
            await Raft.Eventually.HoldsAsync(
                async () => (job = await leader.Api.GetAsync(id)).State == JobState.Succeeded,
                $"job {id} has succeeded");
            repeated += job.MayHaveRunTwice ? 1 : 0;
        }

        Assert.Matches("^noted \\d+\n$", await leader.Api.GetOutputAsync(ids[^1]));
        var runs = await File.ReadAllLinesAsync(Path.Combine(Dir, "runs"), Stop);
        Assert.Equal(Jobs, runs.Distinct().Count());
        Assert.InRange(runs.Length, Jobs, Jobs + repeated);
        worker.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await worker.EndAsync()).ExitCode);
    }
}
