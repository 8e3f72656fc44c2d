using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>Waits until a job finishes and prints each failed attempt, since retries can take hours.</summary>
internal sealed class JobWaiter(CommandContext context, string id)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LastPause = TimeSpan.FromMilliseconds(500);

    // A timer cannot be set for longer. A longer time limit counts as none.
    private static readonly TimeSpan MaxTimer = TimeSpan.FromDays(49);

    // When streaming output, how long to wait before printing why the job has not started.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = context.Environment.Time;
    private long _lastShown;
    private string _lastReason = "";

    /// <summary>Returns the job when it finishes, the timeout expires or enough attempts have failed.</summary>
    /// <param name="limit">The longest time to wait; null for no limit.</param>
    /// <param name="maxAttempts">Stop waiting after this many failed attempts; null for no limit.</param>
    /// <param name="stop">Cancels the wait.</param>
    public async Task<JobInfo> WaitAsync(TimeSpan? limit, int? maxAttempts, CancellationToken stop)
    {
        // Unlike a watch, this request fails if the cluster is unreachable, and it returns the payload.
        var job = await context.CallAsync(client => client.GetAsync(id, stop));
        if (IsOver(job, maxAttempts))
        {
            return job;
        }

        var payload = job.Proto.Spec.Payload;
        using var timeout = new CancellationTokenSource(
            limit is { } span && span <= MaxTimer ? span : Timeout.InfiniteTimeSpan, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            await foreach (var update in context.Client.WatchAsync(id, either.Token))
            {
                job = update;
                if (IsOver(job, maxAttempts))
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The time limit has passed. The caller reports the last known state.
        }

        var shown = job.Proto.Clone();
        shown.Spec.Payload = job.IsDeleted ? shown.Spec.Payload : payload;
        return new JobInfo(shown);
    }

    /// <summary>
    /// Prints the job's output until the job finishes or enough attempts have failed. Output has no stream, so this
    /// polls, at an interval that grows while there is no new output.
    /// </summary>
    /// <param name="maxAttempts">Stop after this many failed attempts; null for no limit.</param>
    /// <param name="log">Prints the job's output.</param>
    /// <param name="stop">Cancels the wait.</param>
    public async Task<JobInfo> FollowAsync(int? maxAttempts, JobLog log, CancellationToken stop)
    {
        var (start, pause) = (_time.GetTimestamp(), FirstPause);
        while (true)
        {
            var job = await context.Client.GetAsync(id, stop);
            if (await log.ShowAsync(job, from: 0, stop))
            {
                pause = FirstPause;
            }

            if (_time.GetElapsedTime(start) >= Silence)
            {
                PrintWaitReason(job);
            }

            if (IsOver(job, maxAttempts))
            {
                return job;
            }

            await Task.Delay(pause, _time, stop);
            pause = pause * 1.5 < LastPause ? pause * 1.5 : LastPause;
        }
    }

    /// <summary>The number of failed attempts of an unfinished job, excluding the current attempt.</summary>
    public static int FailuresOf(JobInfo job) => job.Attempts - (job.State == JobState.Leased ? 1 : 0);

    // Prints the new failures, and returns whether the wait has ended.
    private bool IsOver(JobInfo job, int? maxAttempts)
    {
        ShowFailures(job);
        return job.IsFinished || FailuresOf(job) >= maxAttempts;
    }

    private void PrintWaitReason(JobInfo job)
    {
        if (job.State is (JobState.Scheduled or JobState.Ready) && job.WaitReason.Length > 0 && !context.Printer.IsJson
            && WithoutNumbers(job.WaitReason) is var why && why != _lastReason)
        {
            _lastReason = why;
            context.Environment.Error.WriteLine(PlainText.Line($"Waiting. {job.WaitReason}"));
        }
    }

    // Strips digits for comparison, so that a message with a countdown is not reprinted every second.
    private static string WithoutNumbers(string text) => string.Concat(text.Where(static sign => !char.IsDigit(sign)));

    private void ShowFailures(JobInfo job)
    {
        var failures = job.History.Where(attempt => attempt.FencingToken > _lastShown
            && attempt.Outcome is AttemptOutcome.Failed or AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut);
        foreach (var attempt in failures.OrderBy(static attempt => attempt.FencingToken))
        {
            _lastShown = attempt.FencingToken;
            context.Environment.Error.WriteLine(context.Printer.IsJson
                ? Printer.Line(attempt.Proto)
                : PlainText.Line(
                    $"{TimeText.Second(attempt.FinishedAt ?? _time.GetUtcNow())}  Attempt failed: "
                    + ErrorText.Headline(attempt.Error)));
        }
    }
}
