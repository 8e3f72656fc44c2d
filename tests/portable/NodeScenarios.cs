using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Portable;

/// <summary>The development node and the SDK.</summary>
internal static class NodeScenarios
{
    private static readonly JobRequest Later = new()
    {
        Type = "later",
        Delay = TimeSpan.FromDays(1),
        Payload = Enumerable.Range(0, 60_000).Select(static number => (byte)number).ToArray(),
    };

    public static async Task A_killed_node_restarts_from_its_checkpoint(Workspace workspace)
    {
        var (client, data) = (workspace.Client, Path.Combine(workspace.Root, "data"));
        var node = await workspace.StartNodeAsync("--data-dir", data);
        await workspace.ExpectExitAsync(1, workspace.StartSchedd("--dev", "--data-dir", data));
        var done = await client.SubmitAsync(new JobRequest { Type = "now" });
        await client.Schedules.PutAsync(new ScheduleRequest
        {
            Name = "tick",
            Times = new ScheduleTimes { Cron = ["* * * * * *"], TimeZone = "Europe/Berlin" },
            Job = new JobRequest { Type = "tick" },
        });
        await WorkAsync(workspace, done.Id);
        var (backup, before) = await TruncateLogAsync(workspace, data);
        var after = await client.SubmitAsync(Later);

        node.Kill();
        await node.WaitForExitAsync();
        node = await workspace.StartNodeAsync("--data-dir", data);

        Assert.Equal(JobState.Succeeded, (await client.GetAsync(done.Id)).State);
        await ExpectPayloadAsync(client, before);
        await ExpectPayloadAsync(client, after.Id);
        await client.RescheduleAsync(before, TimeSpan.Zero);
        await WorkAsync(workspace, before);

        node.StandardInput.Close();
        await workspace.ExpectExitAsync(0, node);
        await workspace.StartNodeAsync("restore", backup);
        await ExpectPayloadAsync(client, before);
    }

    public static async Task A_node_exits_with_its_parent_and_deletes_its_temporary_data(Workspace workspace)
    {
        var node = await workspace.StartNodeAsync();
        await workspace.Client.SubmitAsync(Later);
        using var browser = new HttpClient();
        Assert.Contains("<html", await browser.GetStringAsync(new Uri(workspace.Url)), StringComparison.Ordinal);
        Assert.Contains(
            "sched_", await browser.GetStringAsync(new Uri($"{workspace.Url}/metrics")), StringComparison.Ordinal);
        var data = Assert.Single(Directory.GetDirectories(workspace.Root));

        node.StandardInput.Close();

        await workspace.ExpectExitAsync(0, node);
        Assert.False(Directory.Exists(data));
    }

    // On Linux the command starts, and fails because the backup does not exist. Elsewhere it is a usage error.
    public static Task Only_Linux_accepts_production_commands(Workspace workspace) => workspace.ExpectExitAsync(
        OperatingSystem.IsLinux() ? 1 : 2,
        workspace.StartSchedd("restore", "missing.backup", "--data-dir", Path.Combine(workspace.Root, "data")));

    // Runs a worker until a job has succeeded and the schedule has fired again.
    private static async Task WorkAsync(Workspace workspace, string job)
    {
        var start = TimeProvider.System.GetUtcNow();
        var ticked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(workspace.Deadline);
        var running = new JobWorker(new() { Endpoints = [workspace.Url], Queues = ["default"] })
            .On("now", RunAsync).On("later", RunAsync).On("tick", RunAsync)
            .RunAsync(stop.Token);
        await workspace.UntilStateAsync(job, JobState.Succeeded);
        await ticked.Task;
        await stop.CancelAsync();
        await running;

        ValueTask<JobResult> RunAsync(JobContext context, CancellationToken token)
        {
            if (context.ScheduledFireTime > start)
            {
                ticked.TrySetResult();
            }

            return ValueTask.FromResult(JobResult.Success());
        }
    }

    // Fills the first log file, and takes backups, each of which writes a checkpoint, until the node deletes that file.
    // Returns the last backup, and a job that only the checkpoint contains.
    private static async Task<(string Backup, string Job)> TruncateLogAsync(Workspace workspace, string data)
    {
        var first = Assert.Single(LogFiles());
        var job = await workspace.Client.SubmitAsync(Later);
        while (LogFiles() is [var only] && only == first)
        {
            var results = await workspace.Client.TrySubmitManyAsync([.. Enumerable.Repeat(Later, 50)]);
            Assert.All(results, static result => Assert.Null(result.Error));
        }

        for (var number = 1; ; number++)
        {
            var backup = Path.Combine(workspace.Root, $"{number}.backup");
            await workspace.ExpectExitAsync(0, workspace.StartSchedctl("backup", backup));
            if (!File.Exists(first))
            {
                return (backup, job.Id);
            }

            Assert.InRange(number, 1, 4);
        }

        string[] LogFiles() => Directory.GetFiles(data, "*.log", SearchOption.AllDirectories);
    }

    private static async Task ExpectPayloadAsync(SchedClient client, string job) =>
        Assert.Equal(Later.Payload.ToArray(), (await client.GetAsync(job)).Payload.ToArray());
}
