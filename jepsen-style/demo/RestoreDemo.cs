using System.Collections.Concurrent;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Takes a backup, destroys the disks of all three nodes, and restores the backup on one node. A dry run of the resume
/// command predicts which jobs will run late or twice, and when the data loss begins. The demo then checks that
/// prediction against what the workers observe.
/// </summary>
internal sealed class RestoreDemo(HarnessRun harness, LocalCluster cluster, int jobs, int schedules)
{
    // Job categories, by their state relative to the backup. Each category except Lost has its own queue.
    private const string Done = "done-before-the-backup";
    private const string Twice = "done-after-the-backup";
    private const string Late = "not-done-yet";
    private const string Busy = "with-a-worker";
    private const string Waiting = "due-tomorrow";
    private const string Lost = "submitted-after-the-backup";
    private const int Share = 20;
    private const int BusyJobs = 8;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, List<long>> _tokens = [];
    private volatile bool _isRestored;

    private int Few => jobs / Share;

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var jobs = harness.Options.Number("--jobs", 100_000, 1_000, 10_000_000);
        var schedules = harness.Options.Number("--schedules", 1_000, 1, 100_000);
        var cluster = await harness.StartThreeAsync(cancellation);
        var outcome = await new RestoreDemo(harness, cluster, jobs, schedules).RunAsync(cancellation);
        harness.Print("restore", outcome);
        return outcome.Holds;
    }

    private async Task<RestoreCheckResult> RunAsync(CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        await SubmitAsync(client, cancellation);
        var backup = await BackupAsync(client, cancellation);
        await WorkAsync([Twice], Few, cancellation);
        await SubmitAsync(client, Lost, Few, TimeSpan.FromDays(1), cancellation);
        harness.Say($"After the backup {Few:N0} jobs ran, and {Few:N0} were submitted. Now all disks are lost.");

        var node = await LoseAllAsync();
        await cluster.RestoreAsync(node, backup, cancellation);
        var held = await client.Cluster().ResumeClusterAsync(new(), cancellationToken: cancellation);
        if (!held.IsPaused)
        {
            throw new InvalidOperationException("The restored cluster is not paused.");
        }

        harness.Say($"Resume preview: {held.OverdueJobs:N0} jobs are overdue, {held.LeasedJobs} were leased, and "
            + $"everything after {held.Clock.ToDateTimeOffset():HH:mm:ss} is missing.");
        await client.Cluster().ResumeClusterAsync(new() { Clock = held.NodesClock }, cancellationToken: cancellation);

        _isRestored = true;
        await WorkAsync([Twice, Late, Busy], (2 * Few) + BusyJobs, cancellation);
        var states = (await client.CountAsync(new JobFilter(), cancellationToken: cancellation)).States;
        var found = await client.CountAsync(new JobFilter { Type = Lost }, cancellationToken: cancellation);
        var kept = await client.Schedules.ListAsync(cancellationToken: cancellation).CountAsync(cancellation);
        return new RestoreCheckResult
        {
            Jobs = jobs,
            SaidOverdue = held.OverdueJobs,
            SaidLeased = held.LeasedJobs,
            RanLate = CountRuns(Late, 1) + CountRuns(Twice, 2),
            RanTwice = CountRuns(Twice, 2) + CountRuns(Busy, 2),
            RanTwiceWithoutNotice = CountRuns(Done, 2) + CountRuns(Late, 2),
            Lost = Few - found.Total,
            StillWaiting = states.GetValueOrDefault(JobState.Scheduled),
            SchedulesLost = schedules - kept,
            SameTokens = _tokens.Values.SelectMany(static tokens => tokens).CountBy(static token => token)
                .Count(static token => token.Value > 1),
        };
    }

    private async Task SubmitAsync(SchedClient client, CancellationToken cancellation)
    {
        await SubmitAsync(client, Done, Few, TimeSpan.Zero, cancellation);
        await WorkAsync([Done], Few, cancellation);
        await SubmitAsync(client, Twice, Few, TimeSpan.Zero, cancellation);
        await SubmitAsync(client, Late, Few, TimeSpan.Zero, cancellation);
        await SubmitAsync(client, Busy, BusyJobs, TimeSpan.Zero, cancellation);
        await SubmitAsync(client, Waiting, jobs - (3 * Few) - BusyJobs, TimeSpan.FromDays(1), cancellation);
        await client.PutAllAsync(
            Enumerable.Range(0, schedules).Select(static number => new ScheduleRequest
            {
                Name = $"s{number}",
                Times = new ScheduleTimes { Cron = ["0 0 29 2 *"] },
                Job = new JobRequest { Type = "t" },
            }),
            cancellation);
        harness.Say($"{jobs:N0} jobs and {schedules:N0} schedules are in the cluster; {Few:N0} jobs have run.");
    }

    private static async Task SubmitAsync(
        SchedClient client, string kind, int count, TimeSpan delay, CancellationToken cancellation)
    {
        var results = await client.TrySubmitManyAsync(
            [
                .. Enumerable.Range(0, count).Select(number => new JobRequest
                {
                    Id = $"{kind}-{number}", Type = kind, Queue = kind == Lost ? Waiting : kind, Delay = delay,
                }),
            ],
            cancellation);
        if (results.FirstOrDefault(static result => result.Error is not null) is { Error: { } error })
        {
            throw error;
        }
    }

    // Takes the backup while some jobs are leased.
    private async Task<string> BackupAsync(SchedClient client, CancellationToken cancellation)
    {
        var file = Path.Combine(harness.Directory, "backup");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var working = NewWorker([Busy], BusyJobs).RunAsync(stop.Token);
        await UntilAsync(() => CountRuns(Busy, 1) == BusyJobs, cancellation);
        var start = TimeProvider.System.GetTimestamp();
        await using (var output = File.Create(file))
        {
            await client.Admin.BackupAsync(output, cancellation);
        }

        harness.Say($"The backup is {new FileInfo(file).Length >> 20} MB and took "
            + $"{TimeProvider.System.GetElapsedTime(start).TotalSeconds:F1} s.");
        await stop.CancelAsync();
        await working;
        return file;
    }

    private async Task<LocalNode> LoseAllAsync()
    {
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            Directory.Delete(node.Directory, recursive: true);
        }

        return cluster.Nodes[0];
    }

    // Runs jobs from the given queues until the given number of jobs has run.
    private async Task WorkAsync(string[] queues, int count, CancellationToken cancellation)
    {
        var before = Runs();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var working = NewWorker(queues, slots: 256).RunAsync(stop.Token);
        await UntilAsync(() => Runs() - before >= count, cancellation);
        await stop.CancelAsync();
        await working;
    }

    private JobWorker NewWorker(string[] queues, int slots) => new(
        new JobWorkerOptions
        {
            Endpoints = cluster.Endpoints,
            Queues = queues,
            Slots = slots,
            Prefetch = 0,
            ShutdownTimeout = Pause,
        },
        async (job, cancelled) =>
        {
            _tokens.AddOrUpdate(job.Id, _ => [job.FencingToken], (_, tokens) => [.. tokens, job.FencingToken]);
            if (job.Queue == Busy && !_isRestored)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, cancelled);
            }

            return JobResult.Success();
        });

    private int Runs() => _tokens.Values.Sum(static tokens => tokens.Count);

    private int CountRuns(string queue, int times) => _tokens.Count(
        pair => pair.Value.Count == times && pair.Key.StartsWith(queue, StringComparison.Ordinal));

    private static async Task UntilAsync(Func<bool> holds, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!holds())
        {
            if (TimeProvider.System.GetElapsedTime(start) > WaitTimeout)
            {
                throw new InvalidOperationException("The workers did not receive the expected jobs.");
            }

            await Task.Delay(Pause, cancellation);
        }
    }
}

/// <summary>Compares the dry run of resuming a restored cluster with what actually happened.</summary>
internal sealed record RestoreCheckResult
{
    public required int Jobs { get; init; }
    public required long SaidOverdue { get; init; }
    public required long SaidLeased { get; init; }
    public required long RanLate { get; init; }
    public required long RanTwice { get; init; }
    public required long RanTwiceWithoutNotice { get; init; }

    /// <summary>The number of jobs that were submitted after the backup and are missing after the restore.</summary>
    public required long Lost { get; init; }

    public required long StillWaiting { get; init; }
    public required long SchedulesLost { get; init; }

    /// <summary>The number of fencing tokens that were issued twice.</summary>
    public required int SameTokens { get; init; }

    public bool Holds => RanLate == SaidOverdue && RanTwice == (SaidOverdue / 2) + SaidLeased
        && RanTwiceWithoutNotice == 0 && Lost == SaidOverdue / 2 && SchedulesLost == 0 && SameTokens == 0
        && StillWaiting == Jobs - (3 * (SaidOverdue / 2)) - SaidLeased;
}
