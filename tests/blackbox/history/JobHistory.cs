using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A job's position in a SubmitJobs call.</summary>
internal sealed record Submission(Call Call, int Index)
{
    public JobSpec Spec => ((SubmitJobsRequest)Call.Request).Jobs[Index];

    public SubmitResult? Result => (Call.Response as SubmitJobsResponse)?.Results[Index];

    public bool IsAccepted => Result?.Submitted is not null;
}

/// <summary>The part of a history that concerns one job ID.</summary>
internal sealed class JobHistory(string id)
{
    /// <summary>GetJob returns this many leases.</summary>
    public const int LeasesShown = 16;

    // Some clients report times in whole milliseconds.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    public string Id => id;

    public List<Submission> Submissions { get; } = [];

    public OutboxWrite? Write { get; set; }

    /// <summary>The handler runs, by fencing token.</summary>
    public List<HandlerRun> Runs { get; } = [];

    /// <summary>The GetJob calls with a definite reply.</summary>
    public List<Call> Reads { get; } = [];

    /// <summary>The changes that may have taken effect.</summary>
    public List<JobChange> Changes { get; } = [];

    /// <summary>The start of the first call that could cancel this job; the maximum value if there is none.</summary>
    public DateTimeOffset CancelRequested { get; set; } = DateTimeOffset.MaxValue;

    /// <summary>Whether the job is a run of a schedule whose overlap policy can cancel it by force.</summary>
    public bool MayBeTerminated { get; set; }

    /// <summary>The job that created this child; null for other jobs.</summary>
    public JobHistory? Parent { get; set; }

    /// <summary>The children that a read found, including those from before the job started over.</summary>
    public List<JobHistory> Children { get; } = [];

    public IEnumerable<JobHistory> Ancestors => Parent is null ? [] : Parent.Ancestors.Prepend(Parent);

    public ChildOrigin? Origin => Final?.ChildOf;

    /// <summary>Null if the job has another payload. A child's script is part of its parent's.</summary>
    public Script? Script => field ??= Parent is not null
        ? Parent.Stages.Where((_, index) => Stage.NameOf(index) == Origin!.Group)
            .Select(group => group.Children?.ElementAtOrDefault(Origin!.Index)).SingleOrDefault()
        : Spec.Payload.Span.StartsWith("{\"behaviors\""u8) ? Script.Parse(Spec.Payload.Span) : null;

    public Stage[] Stages => Script?.Stages ?? [];

    /// <summary>The last read that found the job.</summary>
    public Call? FinalRead => Reads.FindLast(static read => FoundBy(read) is not null);

    public Job? Final => (Job?)FinalRead?.Response;

    /// <summary>The job as requested, or else as the cluster created it.</summary>
    public JobSpec Spec => Submissions.FirstOrDefault()?.Spec ?? Write?.Step.Job ?? Final?.Spec ?? new JobSpec();

    /// <summary>The first queue in which the job was seen. A read shows only the last one.</summary>
    public string FirstQueue => this is { Submissions: [], Write: null, Runs: [var run, ..] } ? run.Queue : Spec.Queue;

    /// <summary>When a submission was first acknowledged; the maximum value if none was.</summary>
    public DateTimeOffset Accepted => Submissions.Where(static each => each.IsAccepted)
        .Select(static each => each.Call.End).DefaultIfEmpty(DateTimeOffset.MaxValue).Min();

    /// <summary>For a follow-up, the field of its predecessor that defined it; see <see cref="Labels.Role"/>.</summary>
    public string Role => Spec.Labels.GetValueOrDefault(Labels.Role, "");

    public string Batch => Spec.Batch.Length > 0 ? Spec.Batch : Final?.BatchName ?? "";

    /// <summary>The fairness key. A follow-up inherits its key, and a deleted job no longer shows it.</summary>
    public string Key => Final is { Deleted: false } job ? job.Spec.Key : Spec.Key;

    public int MaxAttempts => Spec.Retry is { MaxAttempts: > 0 } retry ? retry.MaxAttempts : Queues.MaxAttempts;

    public bool IsAtMostOnce => Spec.Delivery == Delivery.AtMostOnce;

    public bool IsSingleAttempt => IsAtMostOnce || MaxAttempts == 1;

    public bool IsFailed => Final?.State is JobState.Dead or JobState.Unknown;

    public bool IsUnfinished => Final?.State is JobState.Scheduled or JobState.Ready or JobState.Leased;

    /// <summary>Whether the last read shows that the job waits for its dependencies.</summary>
    public bool IsHeld => Final is { } job && WaitsForDependencies(job);

    /// <summary>Whether the last read shows that the job waits for its children or for capacity.</summary>
    public bool WaitsWithoutTimeout => Final is { State: JobState.Scheduled, Suspended: true, DueAt: null };

    /// <summary>Whether the job can have been dead or unknown at some time. A read must have found it.</summary>
    public bool MayHaveDied => Runs.Exists(static run => run.Outcome == HandlerOutcome.Fail)
        || (Requeues.Any() && !HasFullHistory)
        || (Requeues.Any() ? AllTokens.Count() : Final!.Attempts) >= (IsSingleAttempt ? 1 : MaxAttempts);

    /// <summary>Whether the job can have been requeued after it had finished.</summary>
    public bool MayHaveBeenRevived => Requeues.Any() && MayHaveDied;

    public IEnumerable<JobChange> Moves => Changes.Where(static change => change.Kind == ChangeKind.Move);

    public IEnumerable<JobChange> Cancels =>
        Changes.Where(static change => change.Kind is ChangeKind.Cancel or ChangeKind.Delete);

    /// <summary>The changes that can make a finished job run again.</summary>
    public IEnumerable<JobChange> Requeues =>
        Changes.Where(static change => change.Kind is ChangeKind.Requeue or ChangeKind.Reschedule);

    public IEnumerable<JobChange> StartOvers => Changes.Where(static change => change.StartsOver);

    /// <summary>The fencing tokens that a worker or the last read has seen.</summary>
    public IEnumerable<long> AllTokens => Tokens.Union(Runs.Select(static run => run.Token));

    /// <summary>The highest fencing token that a worker or a read has seen.</summary>
    public long LastToken => Runs.Select(static run => run.Token).Append(Final is { } job ? LastTokenOf(job) : 0).Max();

    /// <summary>Whether the last read shows every lease.</summary>
    public bool HasFullHistory => Final is { Deleted: false, History.Count: < LeasesShown };

    /// <summary>The fencing tokens that the last read shows, including those of leases that never started.</summary>
    public IEnumerable<long> Tokens => Final is { } job
        ? job.History.Select(static lease => lease.FencingToken).Append(job.FencingToken).Where(static each => each > 0)
        : [];

    /// <summary>Whether a response of GetJob shows that the job waits for its unique key's previous job.</summary>
    public static bool WaitsForUniqueKey(Job job) =>
        job.WaitReason.Contains("which has the same unique key", StringComparison.Ordinal);

    /// <summary>The job that a read found. After a job's retention, its batch keeps only its outcome.</summary>
    public static Job? FoundBy(Call read) => read.Response is Job { Spec.Queue.Length: > 0 } job ? job : null;

    /// <summary>Whether a response of GetJob shows that the job waits for its dependencies.</summary>
    public static bool WaitsForDependencies(Job job) =>
        job is { State: JobState.Scheduled, Suspended: false, WaitsFor.Count: > 0 };

    public static long LastTokenOf(Job job) =>
        job.History.Select(static attempt => attempt.FencingToken).Append(job.FencingToken).Max();

    /// <summary>Whether a response of GetJob shows the last fencing token. A forced cancel revokes it.</summary>
    public bool ShowsLastToken(Job found) => !found.Deleted
        && !(found.State == JobState.Cancelled && (MayBeTerminated || Cancels.Any(static cancel => cancel.IsForced)));

    /// <summary>The entry of the job's history for a handler's lease.</summary>
    public Attempt? LeaseOf(HandlerRun run) => Final?.History.FirstOrDefault(lease => lease.FencingToken == run.Token);

    /// <summary>How the job's history says that a lease ended.</summary>
    public AttemptOutcome? RecordOf(HandlerRun run) => LeaseOf(run)?.Outcome;

    /// <summary>The handlers that reached a stage of the script, by fencing token.</summary>
    public IEnumerable<(HandlerRun Run, StageRun Stage)> CallsOf(int stage) =>
        Runs.Where(run => run.Stages.Count > stage).Select(run => (run, run.Stages[stage]));

    public Stage? LastStageOf(HandlerRun run) => Stages.ElementAtOrDefault(run.Stages.Count - 1);

    /// <summary>Whether a suspension ended this handler's lease, and the next lease has a higher attempt.</summary>
    public bool WasChargedForSuspension(HandlerRun run) => RecordOf(run) == AttemptOutcome.Suspended
        && Runs.Find(each => each.Token > run.Token) is { } next && next.Attempt > run.Attempt
        && !Tokens.Any(token => run.Token < token && token < next.Token);

    public bool MayHaveStartedOverBefore(HandlerRun run) => StartOvers.Any(change => change.Start < run.Start);

    /// <summary>Whether the job died between two leases, and every requeue made it start over.</summary>
    public bool StartedOverBetween(long earlier, long later) => Requeues.All(static change => change.StartsOver)
        && Spec.RunTimeout is null && Runs.Exists(run => earlier <= run.Token && run.Token < later
            && run is { Outcome: HandlerOutcome.Fail, Worker.IsRemote: false, AckRejection: null }
            && RecordOf(run) == AttemptOutcome.Failed);

    /// <summary>Whether the job was certainly unfinished and at its place until this handler returned.</summary>
    public bool WasHeldBy(HandlerRun run) => run.Outcome switch
    {
        HandlerOutcome.Retry or HandlerOutcome.Snooze => RecordOf(run) == AttemptOutcome.Snoozed
            || (RecordOf(run) == AttemptOutcome.Failed && Spec.RunTimeout is null && !run.Worker.IsRemote),
        HandlerOutcome.RateLimited => RecordOf(run) == AttemptOutcome.RateLimited,

        // A late success can follow the loss of the lease, which finishes a job that has no attempt left.
        HandlerOutcome.Success => Final is { State: JobState.Succeeded } job && job.FencingToken == run.Token
            && !IsSingleAttempt && Math.Max(run.Attempt, job.Attempts) < MaxAttempts
            && (!Moves.Any() || (HasFullHistory && RecordOf(run) is null)),
        _ => false,
    };

    /// <summary>Whether the job can have been finished at some time before another job's lease began.</summary>
    public bool MayHaveFinishedBefore(HandlerRun other) => MayHaveBeenRevived
        || (LastToken < other.Token && !(IsUnfinished && FinalRead!.Start > other.Start)
            && !Runs.Exists(run => WasHeldBy(run) && other.Start + Resolution < run.End));

    /// <summary>Whether the job can have succeeded before another job's lease began.</summary>
    public bool MayHaveSucceededBefore(HandlerRun other) => LastToken < other.Token
        && (Final?.State is null or JobState.Succeeded)
        && Runs.Exists(run => run.Outcome == HandlerOutcome.Success && run.End < other.Start + Resolution);

    /// <summary>The events that explain a violation, with their start times.</summary>
    public IEnumerable<(DateTimeOffset At, string Text)> Describe() =>
        Submissions.Select(static each => (each.Call.Start, each.Call.Describe(
                $"[{each.Index}] {Summarize(each.Spec)}", each.Result)))
            .Concat(Write is null ? [] : [(Write.Transaction.Start, $"{Write.Transaction} {Summarize(Spec)}")])
            .Concat(Runs.Select(static run => (run.Start, $"{run}")))
            .Concat(Changes.Select(static change => (change.Start, change.Call.Describe())))
            .Concat(Reads.TakeLast(2).Select(static read => (read.Start, read.Describe(
                "", read.Response is Job job ? Summarize(job) : null))))
            .Select(each => (each.Item1, $"{id}: {each.Item2}"));

    private static string Summarize(JobSpec spec)
    {
        var summary = spec.Clone();
        (summary.Id, summary.Type, summary.ContentType) = ("", "", "");
        (summary.Payload, summary.OnSuccess, summary.OnDead) = (Google.Protobuf.ByteString.Empty, null, null);
        return $"{summary}";
    }

    private static string Summarize(Job job) =>
        $"{job.State} in '{job.Spec.Queue}', submitted {job.SubmittedAt.ToDateTimeOffset():HH:mm:ss.fff}, token "
        + $"{job.FencingToken}{(job.MayHaveRunTwice ? ", flagged" : "")}, "
        + $"history [{string.Join(", ", job.History.Select(Summarize))}] {job.WaitReason}";

    private static string Summarize(Attempt attempt) => $"{attempt.FencingToken} {attempt.Outcome}";
}
