using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>The output of <c>job get</c>, and the JSON of <c>job list</c>.</summary>
internal static class JobOutput
{
    private static readonly Column[] AttemptColumns =
    [
        new("LEASED"), new("TOOK"), new("OUTCOME"), new("WORKER", MayBeCut: true), new("ERROR", MayBeCut: true),
    ];

    private static readonly Column[] ChainColumns =
    [
        new("CHAIN STEP", MayBeCut: true), new("STATE"), new("FINISHED"), new("ID"), new("ERROR", MayBeCut: true),
    ];

    public static void Describe(CommandContext context, JobInfo job)
    {
        var printer = context.Printer;
        DescribeJob(printer, job);
        if (job.History.Count > 0)
        {
            printer.Gap();
            printer.Rows(AttemptColumns, job.History.Select(static attempt => new[]
            {
                TimeText.Show(attempt.LeasedAt),
                attempt.FinishedAt - attempt.LeasedAt is { } took ? TimeText.Show(took) : "",
                JsonFields.Word(attempt.Outcome),
                attempt.Worker,
                ErrorText.Headline(attempt.Error),
            }));
        }

        if (job.Proto.Chain is { } chain)
        {
            DescribeChain(printer, chain);
        }

        FamilyOutput.DescribeChildren(context, job.Proto);
    }

    public static string Show(JobState state) => JsonFields.Word(state);

    public static string Show(JobProgress? progress) =>
        progress is null ? "" : $"{progress.Percent} % {progress.Note}".TrimEnd();

    private static void DescribeChain(Printer printer, V1.JobChain chain)
    {
        printer.Gap();
        printer.Rows(ChainColumns, chain.Steps.Select(static step => new[]
        {
            step.OnDead ? $"{step.Type} (on dead)" : step.Type,
            step.Status == V1.ChainStepStatus.Submitted ? Show((JobState)step.State) : JsonFields.Word(step.Status),
            TimeText.Show(step.FinishedAt?.ToDateTimeOffset()),
            step.Id,
            step.Error,
        }));
        if (chain.Truncated)
        {
            printer.Hint($"Only the first {Count(chain.Steps.Count, "step")} of the chain are shown.");
        }
    }

    private static void DescribeJob(Printer printer, JobInfo job) => printer.Facts(
        ("id", job.Id),
        ("name", job.Proto.ChildOf is { } child ? V1.FamilyDescriber.NameOf(child) : ""),
        ("parent", job.Proto.ChildOf?.Parent ?? ""),
        ("namespace", job.Namespace),
        ("queue", job.Queue),
        ("type", job.Type),
        ("key", job.Key),
        ("state", Show(job.State) + job switch
        {
            { IsCancelling: true } => " (cancelling)",
            { IsPrefetched: true } => " (prefetched)",
            { IsSuspended: true } => " (suspended)",
            { IsDeleted: true } => " (deleted)",
            _ => "",
        }),
        ("repeated", job.MayHaveRunTwice ? "A lease ended without an outcome, so the job may have run twice." : ""),
        ("why", job.WaitReason),
        ("paused", PauseText.Lines(job.Proto.Pauses)),
        ("held by", job.Proto.HeldByOverride ? $"the override of key '{job.Key}'" : ""),
        ("behind", job.Behind),
        ("waits for", job.WaitsForSignal.Length > 0
            ? $"signal {job.WaitsForSignal}"
            : string.Join('\n', job.WaitsFor.Select(Show))),
        ("signals", FamilyOutput.SignalsOf(job.Proto)),
        ("awaited by", string.Join('\n', job.AwaitedBy)),
        ("runbook", job.Request?.Runbook ?? ""),
        ("priority", Number(job.Priority)),
        ("delivery", job.Delivery == Delivery.AtLeastOnce ? "" : JsonFields.Word(job.Delivery)),
        ("start within", DurationFormat.Of(job.StartDeadline)),
        ("run timeout", DurationFormat.Of(job.RunTimeout)),
        ("unique key", job.UniqueKey),
        ("attempts", Number(job.Attempts)),
        ("submitted", TimeText.Show(job.SubmittedAt)),
        ("submitted by", job.SubmittedBy),
        ("followed by", job.FollowedBy),
        ("replaced by", job.ReplacedBy),
        ("schedule", job.Schedule),
        ("scheduled for", TimeText.Show(job.ScheduledFireTime)),
        ("first due", job.FirstDueAt == job.DueAt ? "" : TimeText.Show(job.FirstDueAt)),
        ("due", TimeText.Show(job.DueAt)),
        ("last try by", TimeText.Show(job.LastAttemptAt)),
        ("leased", TimeText.Show(job.LeasedAt)),
        ("failed", job.FailedAt == job.FinishedAt ? "" : TimeText.Show(job.FailedAt)),
        ("finished", TimeText.Show(job.FinishedAt)),
        ("fencing token", job.FencingToken == 0 ? "" : Number(job.FencingToken)),
        ("execution id", job.ExecutionId),
        ("worker", job.Worker),
        ("progress", Show(job.Progress)),
        job.Proto.Steps.Count > 0 ? ("steps", FamilyOutput.StepsOf(job.Proto)) : ("step", job.Proto.Step),
        ("usually takes", job.TypicalDuration is { } usual ? TimeText.Show(usual) : ""),
        ("headers", Show(job.Headers)),
        ("labels", Show(job.Labels)),
        ("payload", job.IsPayloadDropped ? "(no longer retained)" : Show(job.Payload)),
        ("undo", job.IsUndoable ? "'bulk undo' can restore it" : ""),
        ("saved state", job.Proto.Steps.Count > 0 && !job.SavedState.IsEmpty
            ? SizeOf(job.SavedState)
            : Show(job.SavedState)),
        ("result", Show(job.Result) + (job.IsResultTruncated ? " (truncated)" : "")),
        ("error", EncodedValue.WithoutData(job.Error)));

    private static string Show(AwaitedTarget target) =>
        (target.BatchName.Length > 0 ? $"batch {target.BatchName}" : $"job {target.JobId}")
        + $" ({JsonFields.Word(target.Status)})";

    private static string Show(IReadOnlyDictionary<string, string> map) =>
        string.Join(", ", map.Select(static pair => $"{pair.Key}={pair.Value}"));

    private static string Show(ReadOnlyMemory<byte> bytes) =>
        EncodedValue.Describe(bytes.Span) ?? (JsonFields.TryText(bytes, out var text) ? text : SizeOf(bytes));

    private static string SizeOf(ReadOnlyMemory<byte> bytes) => $"{bytes.Length} bytes (see --output json)";
}
