using System.Globalization;
using System.Text;
using Sched.Cli.Schedules;
using Sched.Platform;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// Runs the worker's command for one job. If the command cannot be started, the job goes back to the queue and the
/// worker stops, so that a typo in the command does not use up the attempts of every job in the queue.
/// </summary>
internal sealed class ExecJobHandler(
    string[] command, CommandOptions rules, CancellationTokenSource worker, CancellationToken forceStop) : IDisposable
{
    // Bytes reserved for the prefix that the worker adds to the error when the job times out.
    private const int ErrorReserveBytes = 64;
    private const int MaxWhyCharacters = 200;
    private static readonly TimeSpan SnoozeTime = TimeSpan.FromMinutes(1);

    private readonly ResultDirectory _results = new();

    /// <summary>Why the command could not be started; null if it was started.</summary>
    public string? StartError { get; private set; }

    private static JobResult Released => JobResult.Release("The command was stopped by a worker shutdown.");

    public async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken cancelled)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancelled, forceStop);
        var resultFile = _results.FileOf(job);
        if (FindCommand(job, out var own) is { } rejection)
        {
            return rejection;
        }

        if (own.Command != command && await rules.WhyNot(job, own.User) is { } whyNotNow)
        {
            return JobResult.Fail(whyNotNow);
        }

        await using var state = new StateChannel(job, resultFile);
        var environment = EnvironmentOf(job, resultFile, state, own.Variables);
        using var process = ChildProcess.TryStart(own.Command, environment, rules, job, out var whyNot);
        if (process is null)
        {
            // If the worker's own command cannot start, stop the worker. If the job supplied the command, fail only
            // this attempt, because other jobs' commands may still work.
            return own.Command == command ? Reject(whyNot) : JobResult.Retry($"'{own.Command[0]}': {whyNot}");
        }

        var input = own.Command == command ? job.Payload : Encoding.UTF8.GetBytes(own.Input);
        var exitCode = await RunAsync(process, input, end.Token);
        var output = TakeResult(job, resultFile);
        if (exitCode == 0)
        {
            return JobResult.Success(output ?? (rules.KeepsOutput ? GetOutputAsResult(process, job) : []));
        }

        var reason = forceStop.IsCancellationRequested ? StopReason.WorkerStopping : job.StopReason;

        // A command that a save has stopped usually passes on the exit code of 'job save', so its code means nothing.
        return state.HasRequestedStop && reason == StopReason.WorkerStopping
            ? Released
            : ToFailure(exitCode, reason, process.Tail);
    }

    public JobResult ToFailure(int exitCode, StopReason reason, OutputTail tail) => exitCode switch
    {
        _ when rules.DeadOn.Contains(exitCode) => JobResult.Fail(
            Explain($"Exit code {exitCode} (do not retry)", tail)),
        _ when rules.SnoozeOn.Contains(exitCode) => JobResult.Snooze(
            SnoozeTime, Explain($"Exit code {exitCode} (run again in a minute)", tail)),
        _ when reason is StopReason.WorkerStopping or StopReason.LeaseLost => Released,
        _ when HostSystem.Current.SignalOf(exitCode) is { } signal => JobResult.Retry(
            Explain($"Killed by signal {signal}", tail)),
        _ => JobResult.Retry(Explain($"Exit code {exitCode}", tail)),
    };

    public void Dispose() => _results.Dispose();

    // The command has already run, so a result that cannot be read must not fail the attempt and run it again.
    private byte[]? TakeResult(JobContext job, string file)
    {
        try
        {
            return ResultDirectory.Take(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            rules.Report($"Job '{job.Id}': the result is missing, because its file cannot be read. {error.Message}");
            return null;
        }
    }

    // Builds a failed job's error text from the command's output. The most relevant error line goes first, because job
    // lists show only the first line.
    private static string Explain(string what, OutputTail tail)
    {
        var output = tail.ToText(int.MaxValue).Trim();
        var why = tail.LastErrorLine();
        why = why[..Math.Min(why.Length, MaxWhyCharacters)];
        var first = why.Length == 0 ? $"{what}." : $"{why} ({char.ToLowerInvariant(what[0])}{what[1..]})";
        if (why.Length == output.Length)
        {
            return first;
        }

        first += '\n';
        var capacity = JobResult.MaxErrorBytes - ErrorReserveBytes - Encoding.UTF8.GetByteCount(first);
        return first + tail.ToText(capacity);
    }

    /// <summary>
    /// Determines which command to run for a job. Returns null on success, or the result to report if this worker
    /// cannot or must not run the job.
    /// </summary>
    private JobResult? FindCommand(JobContext job, out CommandJob own)
    {
        own = new CommandJob { Command = command };
        if (job.ContentType == JobTemplate.ContentType)
        {
            return JobResult.Unsupported("The job is a Kubernetes Job. Start 'schedctl worker kubernetes' for it.");
        }

        if (job.ContentType != CommandJob.ContentType)
        {
            return command.Length > 0 ? null : JobResult.Unsupported(
                "The job has no command, and this worker has no default command. Start another worker with a command "
                + "after '--'.");
        }

        if (!rules.TrustsJobs)
        {
            // Do not fall back to the worker's default command: it would receive the job's command as its payload, and
            // might even report success.
            return JobResult.Unsupported(
                "The job contains a command, but this worker does not allow job commands. Start another worker with "
                + "--allow-commands.");
        }

        try
        {
            own = CommandJob.FromPayload(job.Payload);
        }
        catch (FormatException error)
        {
            return JobResult.Fail(error.Message);
        }

        return RunAsUserResolver.WhyNot(own.User, rules.Users) is { } whyNot ? JobResult.Unsupported(whyNot) : null;
    }

    private async Task<int> RunAsync(ChildProcess process, ReadOnlyMemory<byte> input, CancellationToken end)
    {
        var feeding = process.FeedAsync(input);
        try
        {
            await process.Ended.WaitAsync(end);
        }
        catch (OperationCanceledException)
        {
            await process.EndAsync(rules.Grace);
        }

        await feeding;
        await process.DrainOutputAsync();
        return await process.Ended;
    }

    private byte[] GetOutputAsResult(ChildProcess process, JobContext job)
    {
        if (!process.IsOutputComplete)
        {
            rules.Report(
                $"Job '{job.Id}': the result may be incomplete, because the output was still open after the command "
                + "ended. Wait for background processes, or write the result to SCHED_RESULT_FILE.");
        }

        return process.Tail.ToResult();
    }

    private JobResult Reject(string why)
    {
        StartError = why;
        worker.Cancel();

        // A release would count as an interrupted handler, which makes a job with one attempt UNKNOWN.
        return JobResult.Unsupported(why);
    }

    private static Dictionary<string, string> EnvironmentOf(
        JobContext job, string resultFile, StateChannel state, IReadOnlyDictionary<string, string> variables)
    {
        var environment = new Dictionary<string, string>(variables, StringComparer.Ordinal)
        {
            ["SCHED_JOB_ID"] = job.Id,
            ["SCHED_JOB_TYPE"] = job.Type,
            ["SCHED_ATTEMPT"] = job.Attempt.ToString(CultureInfo.InvariantCulture),
            ["SCHED_FENCING_TOKEN"] = job.FencingToken.ToString(CultureInfo.InvariantCulture),
            ["SCHED_EXECUTION_ID"] = job.ExecutionId,
            ["SCHED_QUEUE"] = job.Queue,
            ["SCHED_NAMESPACE"] = job.Namespace,
            ["SCHED_DUE"] = TimeText.Show(job.Due),
            ["SCHED_RESULT_FILE"] = resultFile,
            ["SCHED_STATE_FILE"] = state.StateFile,
            ["SCHED_STATE_SOCKET"] = state.SocketPath,
            ["SCHED_STEP"] = PlainText.Line(job.SavedStep),
        };
        foreach (var (name, value) in job.Headers)
        {
            environment[VariableOf(name)] = PlainText.Line(value);
        }

        foreach (var (name, value) in JobTraceContext.HeadersOf(job))
        {
            environment[name.ToUpperInvariant()] = value;
        }

        if (job.BatchName.Length > 0)
        {
            environment["SCHED_BATCH"] = job.BatchName;
        }

        if (job.Schedule.Length > 0)
        {
            environment["SCHED_SCHEDULE"] = job.Schedule;
            environment["SCHED_SCHEDULED_FIRE_TIME"] = TimeText.ShowWithOffset(job.ScheduledFireTime!.Value);
            environment["SCHED_TIME_ZONE"] = job.TimeZone;
        }

        return environment;
    }

    // Converts a job header name to an environment variable name: <c>sched-parent</c> becomes
    // <c>SCHED_HEADER_SCHED_PARENT</c>.
    private static string VariableOf(string header) =>
        "SCHED_HEADER_" + string.Concat(
            header.Select(static c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_'));
}
