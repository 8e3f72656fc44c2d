using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Freezes a worker until its lease expires and another worker completes the job, then resumes the frozen worker. The
/// cluster must reject its late ack, and an external store that checks fencing tokens must reject its late write.
/// </summary>
internal sealed class ZombieDemo(HarnessRun harness, LocalCluster cluster)
{
    private const string Queue = "reports";

    // The handler time of the first worker, which must still be running the job when it is frozen.
    private static readonly TimeSpan LongWork = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ShortWork = TimeSpan.FromMilliseconds(200);

    private readonly string _report = Path.Combine(harness.Directory, "report.txt");

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        harness.Say("Starting a schedd node.");
        var cluster = await harness.StartOneAsync(expectedJobs: 1_000, cancellation);
        var outcome = await new ZombieDemo(harness, cluster).RunAsync(cancellation);
        harness.Print("zombie", outcome);
        return outcome.Holds;
    }

    private async Task<ZombieCheckResult> RunAsync(CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        var retry = new RetryPolicy { Backoff = TimeSpan.FromSeconds(1) };
        await client.SubmitAsync(new JobRequest { Type = "report", Queue = Queue, Retry = retry }, cancellation);
        harness.Say("Submitted a job that writes a report. Starting worker A.");

        using var a = Start("A", LongWork);
        var first = (await a.SeeAsync(["start"], cancellation))[1];
        harness.Say($"Worker A leased the job with fencing token {first}.");
        a.StandStill();
        harness.Say("Froze A mid-job (SIGSTOP). Starting worker B.");

        using var b = Start("B", ShortWork);
        var second = (await b.SeeAsync(["start"], cancellation))[1];
        harness.Say($"A missed its keep-alives, so its lease expired. B leased the job with token {second}.");
        await b.SeeAsync(["accepted"], cancellation);
        harness.Say("B wrote the report. The cluster accepted B's ack, and the job succeeded.");

        a.GoOn();
        harness.Say("Resumed A (SIGCONT). It is now a zombie: it has no lease, but still writes its report.");
        var isWritten = bool.Parse((await a.SeeAsync(["store"], cancellation))[2]);
        harness.Say(isWritten
            ? "FAILED: the store accepted the zombie's write."
            : $"The store rejected the write: fencing token {first} is stale.");
        var isAckRejected = await a.SeeAsync(["rejected", "accepted"], cancellation) is ["rejected", ..];
        harness.Say(isAckRejected
            ? "A reported success. The cluster rejected that too, because A lost its lease."
            : "FAILED: the cluster accepted the zombie's ack.");

        var value = await File.ReadAllTextAsync(_report, cancellation);
        var unfenced = await File.ReadAllTextAsync(NonCancellingHandler.WithoutFence(_report), cancellation);
        harness.Say($"The report was {value}. An unfenced copy, which both also wrote, was {unfenced}.");
        return new ZombieCheckResult(isAckRejected, !isWritten, value);
    }

    private WatchedWorker Start(string name, TimeSpan handlerTime)
    {
        var history = Path.Combine(harness.Directory, $"{name}.history");
        var process = RunningProgram.WithLog(
            Path.Combine(harness.Directory, $"{name}.log"),
            CurrentExecutable.Path,
            [
                .. WorkerProgram.CommandLine(
                    string.Join(',', cluster.Endpoints), name, Queue, history, slots: 1, handlerTime),
                "--report", _report,
            ]);
        return new WatchedWorker(name, process, history);
    }
}

/// <summary>Whether the zombie's ack and write were rejected, and the final value in the fenced store.</summary>
internal sealed record ZombieCheckResult(bool IsAckRejected, bool IsWriteRejected, string StoreValue)
{
    public bool Holds => IsAckRejected && IsWriteRejected && StoreValue == NonCancellingHandler.TextOf("B");
}
