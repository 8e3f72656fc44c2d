using Sched.JepsenStyle.Durability;
using Sched.Tests.Production;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>Ends the soak: kills all nodes, and restores the first node from the continuous backup.</summary>
internal sealed class RestoreCheck(
    HarnessRun harness, ProductionCluster cluster, RunningBackup backup, SoakClient client)
{
    private const int MaxComparedJobs = 5_000;
    private const int ConcurrentReads = 32;

    // A repository holds up to twice its retention, and a little more until the next base is complete.
    private const int MaxRetentionsInRepository = 4;

    /// <summary>Returns what is wrong with the backup. The cluster must be at rest.</summary>
    public async Task<string[]> RunAsync(SoakPlan plan, SoakLoad load, CancellationToken cancellation)
    {
        // The state hash does not show that the store's files are readable. None of these jobs expires meanwhile.
        var ids = load.SampleFinishedIds(plan.Retention / 2, MaxComparedJobs);
        var before = await ReadAsync(ids);
        var digest = await backup.SampleDigestAsync();
        backup.ThrowIfExited();
        await cluster.WaitForAsync(() => Task.FromResult(backup.Covers(digest)), "the backup", cancellation);
        await backup.KillAsync();
        string[] unsampled = ids.Length > 0 ? [] : ["no finished job is recent enough to compare after the restore."];
        string[] findings = [.. unsampled, .. CheckPruning(plan)];

        // The other data directories stay, for debugging.
        var node = cluster.Nodes[0];
        await Task.WhenAll(cluster.Nodes.Select(static each => each.KillAsync()));
        await node.LoseDiskAsync();
        var restored = await backup.RestoreIntoAsync(
            node.Directory, harness.Schedd, "--until-index", $"{RunningBackup.IndexOf(digest)}");
        if (restored != digest)
        {
            return [.. findings, $"the cluster had the state {digest}, but the restore gave: {restored}"];
        }

        node.Start();
        await cluster.FindLeaderAsync(cancellation);
        await cluster.CatchUpTimeAsync(isRestored: true, cancellation);
        var after = await ReadAsync(ids);
        string[] wrong = [.. ids.Where((_, i) => after[i] is null || after[i] != before[i])];
        harness.Say($"Restored the state {digest}, and compared {ids.Length} jobs.");
        return wrong.Length == 0
            ? findings
            : [.. findings, $"{wrong.Length} jobs are missing or different after the restore, such as {wrong[0]}."];
    }

    private string[] CheckPruning(SoakPlan plan)
    {
        var ranges = backup.ListRanges();
        var minutes = (TimeProvider.System.GetUtcNow() - ranges[0].From).TotalMinutes;
        harness.Say($"Restoring the backup, which has {ranges.Count} range(s) from the last {minutes:F0} minutes.");
        return plan.ReachesSteadyState && minutes > MaxRetentionsInRepository * plan.BackupKeepMinutes
            ? [$"the repository has {minutes:F0} minutes of history, despite --keep {plan.BackupKeepMinutes}m."]
            : [];
    }

    private async Task<List<string?>> ReadAsync(string[] ids)
    {
        var jobs = new List<string?>();
        foreach (var chunk in ids.Chunk(ConcurrentReads))
        {
            jobs.AddRange(await Task.WhenAll(chunk.Select(DescribeAsync)));
        }

        return jobs;
    }

    // Returns null if the job is missing.
    private async Task<string?> DescribeAsync(string id) =>
        (await client.NewApplication().RetryAsync(new GetJobRequest { Id = id })).Response is Job job
            ? $"{job.State} {job.FencingToken} {job.Spec.Payload.ToStringUtf8()}"
            : null;
}
