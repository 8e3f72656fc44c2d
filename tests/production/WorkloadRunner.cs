using Sched.Sdk;
using Sched.Tests.BlackBox;

namespace Sched.Tests.Production;

/// <summary>
/// Runs one round of the black-box workload during each procedure. All rounds share a history, so each check also
/// covers the jobs of the earlier rounds.
/// </summary>
internal sealed class WorkloadRunner : IDisposable
{
    /// <summary>The namespace that the conformance drivers use too.</summary>
    public const string Namespace = "conformance";

    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMinutes(2);

    // Slow handlers would prolong every check. The namespace already has quotas, which deleted queues would use up. The
    // others need a feature level that a cluster does not have before its upgrade.
    private static readonly Feature[] Features =
    [
        .. Enum.GetValues<Feature>().Except(
        [
            Feature.SlowHandlers, Feature.Quotas, Feature.Deletions, Feature.KeySettings, Feature.SavedState,
            Feature.Dependencies, Feature.Suspensions, Feature.Families, Feature.ForcedMoves, Feature.StartOvers,
            Feature.Chains, Feature.PartialSettings, Feature.ContestedKeys, Feature.HeldLines, Feature.Signals,
            Feature.LargeValues, Feature.Erasures,
        ]),
    ];

    // The workload is not thread-safe.
    private readonly TaskFactory _tasks = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
    private readonly JobWorkerOptions _workerOptions;
    private readonly SdkClient _client;
    private readonly Application _app;
    private readonly Workload _workload;
    private ScriptedWorker? _worker;
    private Task<string?>? _round;

    public WorkloadRunner(int seed, SchedClientOptions admin, JobWorkerOptions worker, TimeSpan clockTolerance)
    {
        _workerOptions = worker;

        // With small requests, a burst of jobs is enough to split a call.
        _client = new SdkClient("sdk", admin with { Namespace = Namespace, MaxJobsPerRequest = 8 });
        _app = new Application(seed, Features)
        {
            History = new History(TimeProvider.System.GetUtcNow) { ClockTolerance = clockTolerance },
            Time = TimeProvider.System,
            Namespace = Namespace,
            Clients = [_client],
            QuietTime = TimeSpan.FromMilliseconds(250),
        };
        _workload = new Workload(_app);
    }

    private History History => _app.History;

    public Task PrepareAsync() => _tasks.StartNew(_workload.PrepareAsync).Unwrap();

    /// <summary>Starts a round, and waits until one of its jobs has started.</summary>
    public async Task StartAsync()
    {
        await ReadFeatureLevelAsync();
        _worker = new ScriptedWorker(History, _workerOptions);
        var progress = _worker.NextStartAsync();
        _round = _tasks.StartNew(() => _workload.RunRoundAsync(DateTimeOffset.MaxValue)).Unwrap();
        await WaitForAsync(progress);
    }

    /// <summary>Ends the round, if one is running. Reads every job, and returns the violated guarantees.</summary>
    public async Task<string[]> CheckAsync()
    {
        if (_round is null)
        {
            return History.Runs.Count == 0 ? [] : await ReadAgainAsync();
        }

        await WaitForAsync(_worker!.NextStartAsync());
        await _tasks.StartNew(_app.Stop);
        var unrest = await _round;
        await _worker.DisposeAsync();
        (_round, _worker) = (null, null);
        return ViolationsOf(unrest);
    }

    public void Dispose()
    {
        _ = _tasks.StartNew(_app.Stop);
        _ = _worker?.DisposeAsync().AsTask();
        _client.Dispose();
    }

    // The checker applies the rules of the level with which a round began.
    private Task<V1.Cluster> ReadFeatureLevelAsync() =>
        _tasks.StartNew(() => _app.RequireAsync<V1.Cluster>(new V1.GetClusterRequest())).Unwrap();

    // Forgets what it has seen, because the caller may continue with another copy of the same data directory.
    private async Task<string[]> ReadAgainAsync()
    {
        var (calls, runs) = (History.Calls.Count, History.Runs.Count);
        string? unrest;
        await using (new ScriptedWorker(History, _workerOptions))
        {
            unrest = await _tasks.StartNew(_workload.ReadAsync).Unwrap();
        }

        var violations = ViolationsOf(unrest);
        History.Calls.RemoveRange(calls, History.Calls.Count - calls);
        History.Runs.RemoveRange(runs, History.Runs.Count - runs);
        return violations;
    }

    private string[] ViolationsOf(string? unrest) =>
    [
        .. GuaranteeChecker.Check(History).Select(static violation => $"{violation}"),
        .. unrest is null ? [] : (string[])[$"liveness: {unrest}"],
    ];

    private async Task WaitForAsync(Task progress)
    {
        try
        {
            await await Task.WhenAny(progress, _round!).WaitAsync(ProgressTimeout);
        }
        catch (TimeoutException error)
        {
            throw new InvalidOperationException($"No job of the workload started for {ProgressTimeout}.", error);
        }
    }
}
