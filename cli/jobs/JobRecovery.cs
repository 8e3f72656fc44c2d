using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>
/// <c>job submit --from --new-ids</c>: submits listed jobs again that were deleted or cancelled since, and prints the
/// outcome of every line. It never repeats a job that is known to have run, never replaces another job, and never
/// submits a job to a queue whose settings differ from the listed ones.
/// </summary>
/// <param name="allowsDuplicateRun">Whether to recover jobs that must not start twice and may have started.</param>
internal sealed class JobRecovery(CommandContext context, bool allowsDuplicateRun)
{
    private const string Prefix = "again-";
    private const int HashBytes = 8;
    private static readonly int MaxIdChars = FieldRanges.JobSpec.IdLength.Max;

    private const string IsCreated = "created";
    private const string IsSkipped = "skipped";
    private const string IsRejected = "rejected";
    private const string IsUnknown = "unknown";

    // The current settings of the namespace's queues, by name.
    private Dictionary<string, V1.JobQueueSettings>? _queues;

    private sealed record Outcome(string Kind, string Reason, string Message);

    public int Created { get; private set; }

    public int Skipped { get; private set; }

    public int Rejected { get; private set; }

    /// <summary>
    /// Recovers the jobs in order. None of them may depend on another. Returns the lines that were sent, with the
    /// cluster's responses.
    /// </summary>
    public async Task<(JobLine Line, SubmitResult Result)[]> SubmitAsync(
        IReadOnlyList<JobLine> lines, CancellationToken stop)
    {
        _queues ??= await PrepareAsync(stop);
        var originals = await Task.WhenAll(lines.Select(line => FindAsync(context.Client, line.Job.Id, stop)));
        var dependencies = await Task.WhenAll(lines.Select(new DependencyFinder(context.Client, stop).FindAsync));
        var skips = await Task.WhenAll(lines.Select(async (line, i) =>
            WhySkip(line, originals[i]) ?? WhyRejectQueue(line) ?? WhyReject(dependencies[i])
            ?? await WhyRejectDeadlineAsync(line.Job, stop)));
        var sent = lines.Index().Where(each => skips[each.Index] is null).ToArray();
        var results = await context.Client.TrySubmitManyAsync(
            [.. sent.Select(each => CopyOf(each.Item.Job, dependencies[each.Index]))], stop);
        var next = 0;
        for (var i = 0; i < lines.Count; i++)
        {
            var result = skips[i] is null ? results[next++] : null;
            Report(lines[i], result, skips[i] ?? await OutcomeOfAsync(result!, originals[i], stop));
        }

        return [.. sent.Select(static each => each.Item).Zip(results)];
    }

    /// <summary>Returns the ID of a job's copy. It depends only on the old ID, so a recovery is idempotent.</summary>
    public static string NewIdOf(string id)
    {
        if (Prefix.Length + id.Length <= MaxIdChars)
        {
            return Prefix + id;
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)).AsSpan(0, HashBytes));
        return $"{Prefix}{id[..(MaxIdChars - Prefix.Length - hash.Length)]}{hash}";
    }

    /// <summary>Returns null if there is no such job.</summary>
    public static async Task<JobInfo?> FindAsync(SchedClient client, string? id, CancellationToken stop)
    {
        try
        {
            return string.IsNullOrEmpty(id) ? null : await client.GetAsync(id, stop);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            return null;
        }
    }

    private async Task<Dictionary<string, V1.JobQueueSettings>> PrepareAsync(CancellationToken stop)
    {
        // This requires the read role, without which the jobs of other API tokens would seem to be gone.
        await context.CallAsync(context.Jobs.ListJobsAsync(
            new() { Namespace = context.RequestedNamespace, PageSize = 1 }, cancellationToken: stop));
        var queues = await context.CallAsync(client => client.Admin.ListQueuesAsync(stop));
        return queues.DistinctBy(static queue => queue.Name).ToDictionary(
            static queue => queue.Name,
            static queue => new V1.JobQueueSettings
            {
                Retry = queue.Proto.Retry,
                RunTimeout = queue.Proto.RunTimeout,
                Ordering = queue.Proto.Ordering,
            });
    }

    private Outcome? WhySkip(JobLine line, JobInfo? original) => original switch
    {
        _ when line.State > JobState.Leased =>
            new(IsSkipped, "HAD_FINISHED", $"It was already {NameOf(line.State)} when it was listed."),
        { IsFinished: false } => new(IsSkipped, "STILL_EXISTS", $"It is {NameOf(original.State)}."),
        { State: not JobState.Cancelled } =>
            new(IsSkipped, "FINISHED_SINCE", $"It has since become {NameOf(original.State)}."),
        { ReplacedBy.Length: > 0 } =>
            new(IsSkipped, "REPLACED", $"Job '{original.ReplacedBy}' has replaced it under its unique key."),
        { IsUndoable: true } => new(
            IsSkipped, "UNDOABLE",
            "'schedctl bulk undo' can still restore it, and a copy would then run too. Undo the cancel. Or cancel the "
            + "job by its ID or run 'schedctl bulk discard', and repeat this command."),
        _ when line.IsChild => new(IsSkipped, JobLine.ChildReason, line.WhyNoChild),
        _ when line.IsPayloadDropped => new(IsRejected, JobLine.PayloadDroppedReason, JobLine.WhyPayloadIsMissing),
        _ when line.HasPredecessorResult =>
            new(IsRejected, JobLine.PredecessorResultReason, JobLine.WhyPredecessorResultIsMissing),
        _ when allowsDuplicateRun || !MustNotStartTwice(line, original) => null,
        null => MayHaveRun("the cluster no longer knows whether it ran"),
        _ => line.State == JobState.Leased || original.Attempts > line.Attempts
            ? MayHaveRun("a worker has had it")
            : null,
    };

    // A submission would create a missing queue, and its namespace, with the default settings and without limits.
    private Outcome? WhyRejectQueue(JobLine line) => (line.QueueSettings, CurrentSettingsOf(line.Job.Queue)) switch
    {
        (var listed, null) when line.State != JobState.Unspecified => new(
            IsRejected, "QUEUE_GONE",
            $"Its queue '{line.Job.Queue}' no longer exists. Create it with 'schedctl queue put', with its earlier "
            + $"limits and settings{(listed is null ? "" : $" {Printer.Line(listed)}")}, and repeat this command."),
        ({ } listed, { } current) when !listed.Equals(current) => new(
            IsRejected, "QUEUE_CHANGED",
            $"Its queue '{line.Job.Queue}' had the settings {Printer.Line(listed)}, and now has "
            + $"{Printer.Line(current)}. Restore them with 'schedctl queue put'. Or, to run the job with the current "
            + "settings, remove \"queue_settings\" from its line."),
        _ => null,
    };

    private static Outcome? WhyReject(DependencyFinder.Dependencies found) => found.Gone is null ? null : new(
        IsRejected, "DEPENDENCY_GONE",
        $"It waits for {found.Gone}, which was cancelled or deleted and has no copy. Recover the dependency first, or "
        + "remove it from \"after\" in the file.");

    // A copy would expire on arrival, and its ID would then prevent a second recovery. If the copy already exists, the
    // cluster reports the duplicate.
    private async Task<Outcome?> WhyRejectDeadlineAsync(JobRequest job, CancellationToken stop)
    {
        if (job is not { Due: { } due, StartDeadline: { } deadline }
            || context.Environment.Time.GetUtcNow() - due < deadline
            || (job.Id is { } id && await FindAsync(context.Client, NewIdOf(id), stop) is not null))
        {
            return null;
        }

        return new(
            IsRejected, "START_DEADLINE_PASSED",
            $"It had to start within {DurationFormat.Of(deadline)} of its due time, so a copy would expire "
            + "immediately. To run it anyway, remove \"start_deadline\" from its line.");
    }

    private static Outcome MayHaveRun(string why) => new(
        IsSkipped, "MAY_HAVE_RUN", $"It must not start twice, and {why}. To recover it, add --allow-duplicate-run.");

    // The job may have started under the listed settings, under later settings, or in a queue that it was moved to.
    private bool MustNotStartTwice(JobLine line, JobInfo? original) => line.Job.Delivery == Delivery.AtMostOnce
        || line.Job.Retry?.MaxAttempts == 1
        || HasOneAttempt(line.QueueSettings)
        || HasOneAttempt(CurrentSettingsOf(line.Job.Queue))
        || (original is not null && HasOneAttempt(CurrentSettingsOf(original.Queue)));

    private static bool HasOneAttempt(V1.JobQueueSettings? queue) => queue?.Retry?.MaxAttempts == 1;

    private V1.JobQueueSettings? CurrentSettingsOf(string queue) => _queues!.GetValueOrDefault(queue);

    // The cluster already has the listed version of a unique key, and would ignore it. And a job that holds the key now
    // may be newer than the listed job, so it must not be replaced.
    private static JobRequest CopyOf(JobRequest job, DependencyFinder.Dependencies dependencies) => job with
    {
        After = dependencies.Targets,
        Id = job.Id is { } id ? NewIdOf(id) : null,
        Unique = job.Unique is { } key ? key with { Version = 0, OnConflict = UniqueConflict.ReturnExisting } : null,
    };

    private static string NameOf(JobState state) => state.ToString().ToUpperInvariant();

    private async Task<Outcome> OutcomeOfAsync(SubmitResult result, JobInfo? original, CancellationToken stop)
    {
        if (result.Job is not { } job)
        {
            var error = ErrorReport.Of(result.Error!);
            return new(error.ExitCode == ExitCodes.Unavailable ? IsUnknown : IsRejected, error.Reason, error.Message);
        }

        if (job.IsExisting)
        {
            return new(
                IsSkipped, "KEY_TAKEN",
                $"Job '{job.Id}' holds its unique key. To run both, repeat this command when that job has finished.");
        }

        if (job.IsDuplicate)
        {
            return await FindAsync(context.Client, job.Id, stop) is { State: not JobState.Cancelled }
                ? new(IsSkipped, "ALREADY_RECOVERED", $"It was already submitted as '{job.Id}'.")
                : new(
                    IsRejected, "COPY_CANCELLED",
                    $"Its copy '{job.Id}' was cancelled or deleted too. Give it a different ID in the file.");
        }

        return original is { Batch.Length: > 0 }
            ? new(IsCreated, "LEFT_BATCH", $"It is now '{job.Id}', and no longer belongs to batch '{original.Batch}'.")
            : new(IsCreated, "RECOVERED", $"It is now '{job.Id}'.");
    }

    private void Report(JobLine line, SubmitResult? result, Outcome outcome)
    {
        Created += outcome.Kind == IsCreated ? 1 : 0;
        Skipped += outcome.Kind == IsSkipped ? 1 : 0;
        Rejected += outcome.Kind == IsRejected ? 1 : 0;
        context.Environment.Out.WriteLine(context.Printer.IsJson
            ? Printer.Line(new JsonObject
            {
                ["line"] = line.Number,
                ["id"] = line.Job.Id ?? "",
                ["outcome"] = outcome.Kind,
                ["new_id"] = outcome.Kind == IsCreated ? result!.Job!.Id : "",
                ["reason"] = outcome.Reason,
                ["message"] = outcome.Message,
            })
            : PlainText.Line(
                $"Line {line.Number}, job '{line.Job.Id}': {outcome.Kind}. {outcome.Reason}: {outcome.Message}"));
    }
}
