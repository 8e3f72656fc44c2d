using Sched.Tests.BlackBox;
using Sched.Tests.Production;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>Makes sequences of calls, and writes each sequence to its group's history when it ends.</summary>
internal sealed class SoakClient(IClient client, PartitionWriter writer)
{
    public const string Name = "sdk";

    /// <summary>How long a sequence waits for its jobs. The checker reports a job that is still unfinished.</summary>
    public static readonly TimeSpan FinishTimeout = TimeSpan.FromMinutes(10);

    private const int MinPauseMs = 100;
    private const int MaxPauseMs = 5_000;

    private long _finishedJobs;

    /// <summary>The number of jobs whose final state has been read.</summary>
    public long FinishedJobs => Interlocked.Read(ref _finishedJobs);

    // All processes share one clock, but some report whole milliseconds.
    public static History NewHistory() =>
        new(TimeProvider.System.GetUtcNow) { ClockTolerance = TimeSpan.FromMilliseconds(2) };

    /// <summary>Returns an application for calls that belong to no group.</summary>
    public Application NewApplication() => new(seed: 0, features: [])
    {
        History = NewHistory(),
        Time = TimeProvider.System,
        Namespace = WorkloadRunner.Namespace,
        Clients = [client],
    };

    public async Task RecordAsync(string group, Func<Application, Task> callAsync)
    {
        var app = NewApplication();
        await callAsync(app);
        app.History.Calls.ForEach(call => writer.Write(group, call));
    }

    /// <summary>Records the final state of a schedule's run, a follow-up or a child, and returns its group.</summary>
    public async Task<string> FindGroupAsync(string id)
    {
        var app = NewApplication();
        await app.WaitAsync(TimeSpan.FromMilliseconds(MinPauseMs));
        var job = await ReadFinishedAsync(app, id);
        var name = job is { Schedule.Length: > 0 } ? job.Schedule
            : job?.ChildOf is { } origin ? JobGroup.NameOf(origin.Parent) ?? id
            : job?.Spec.Headers.GetValueOrDefault("sched-batch") ?? id;
        app.History.Calls.ForEach(call => writer.Write(name, call));
        return name;
    }

    /// <summary>Reads a job until it has finished or the sequence times out. Returns null if it is missing.</summary>
    public async Task<Job?> ReadFinishedAsync(Application app, string id)
    {
        for (var pauseMs = MinPauseMs; ; pauseMs = Math.Min(2 * pauseMs, MaxPauseMs))
        {
            var job = (await app.RetryAsync(new GetJobRequest { Id = id })).Response as Job;
            if (job is { State: not (JobState.Scheduled or JobState.Ready or JobState.Leased) })
            {
                Interlocked.Increment(ref _finishedJobs);
                return job;
            }

            if (job is null || app.History.Now() - app.History.Calls[0].Start > FinishTimeout)
            {
                return job;
            }

            await app.WaitAsync(TimeSpan.FromMilliseconds(pauseMs));
        }
    }
}
