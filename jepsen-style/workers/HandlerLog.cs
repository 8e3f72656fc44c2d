using System.Globalization;
using System.Text;
using Sched.JepsenStyle.Guarantees;
using Sched.Sdk;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Workers;

/// <summary>
/// A worker's file with the lines of <see cref="HandlerRecorder"/>, and two more: <c>occurrence TOKEN JOB SCHEDULE
/// FIRE_TIME_MS</c> and <c>store TOKEN IS_WRITTEN</c>. It is not synced, because it must survive only the process.
/// </summary>
internal sealed class HandlerLog(string path) : IJobObserver, IDisposable
{
    // Serializes writes, because handlers append from several threads.
    private readonly Lock _lock = new();
    private readonly FileStream _file = new(path, FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0);

    private static decimal NowMs => (decimal)WallClock.NowUs() / WallClock.UsPerMs;

    /// <summary>Reads the complete lines, even while the worker writes or after it was killed.</summary>
    public static string[] ReadLines(string path) => File.Exists(path) ? File.ReadAllText(path).Split('\n')[..^1] : [];

    public void OnStart(JobContext job)
    {
        Append($"start {job.FencingToken} {NowMs} {job.Attempt} {job.Queue} {job.Id}");
        if (job.ScheduledFireTime is { } fireTime)
        {
            Append($"occurrence {job.FencingToken} {job.Id} {job.Schedule} {fireTime.ToUnixTimeMilliseconds()}");
        }
    }

    public void OnSuccess(JobContext job) => Append($"end {job.FencingToken} {NowMs} {HandlerOutcome.Success}");

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        // A cancelled handler releases its lease, and the job runs again.
        if (ack == JobResultKind.Success)
        {
            Append($"accepted {job.FencingToken} {NowMs}");
        }
    }

    public void OnAckRejected(JobContext job, string reason) => Append($"rejected {job.FencingToken} {reason}");

    public void OnLost(JobContext job) => Append($"lost {job.FencingToken}");

    public void Append(FormattableString line)
    {
        var bytes = Encoding.UTF8.GetBytes($"{line.ToString(CultureInfo.InvariantCulture)}\n");
        lock (_lock)
        {
            _file.Write(bytes);
        }
    }

    public void Dispose() => _file.Dispose();
}

/// <summary>A start of a job for a schedule's occurrence.</summary>
internal sealed record OccurrenceRun(string Job, string Schedule, long FireTimeMs)
{
    public static OccurrenceRun[] Parse(IEnumerable<string> lines) =>
    [
        .. from words in lines.Select(static line => line.Split(' '))
           where words[0] == "occurrence"
           select new OccurrenceRun(words[2], words[3], long.Parse(words[4], CultureInfo.InvariantCulture)),
    ];
}
