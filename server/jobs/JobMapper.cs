using System.Globalization;
using System.Text;
using Google.Protobuf;
using Sched.Engine;
using Sched.Leader;
using Sched.V1;
using Sched.Wire.Format;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Server.Jobs;

/// <summary>Maps stored jobs to API messages.</summary>
internal sealed record JobMapper(long EpochUnixMs, string Namespace)
{
    /// <summary>The name of the schedule that started a job; empty for a job that was submitted directly.</summary>
    public static string GetScheduleName(in JobRecord job) =>
        job.Occurrence is { } occurrence ? Encoding.UTF8.GetString(occurrence.ScheduleName.Span) : "";

    /// <summary>The execution ID, which is the same for all attempts.</summary>
    public static string GetExecutionId(string ns, in JobRecord job, long epochUnixMs)
    {
        // Identify a manually triggered run by its job ID, because its fire time may not be unique.
        if (job.Occurrence is not { } occurrence || !job.Id.IsEmpty)
        {
            return $"{ns}/{job.FormatId()}";
        }

        // Include the schedule's internal ID, because a schedule that is deleted and recreated under the same name is a
        // new schedule.
        var fireTime = DateTimeOffset.FromUnixTimeMilliseconds(epochUnixMs + occurrence.FireTimeMs);

        // A custom format would take several times as long, for each lease.
        var fraction = fireTime.Millisecond == 0 ? "" : fireTime.ToString(".FFF", CultureInfo.InvariantCulture);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{ns}/{GetScheduleName(in job)}/{occurrence.ScheduleId}/{fireTime:s}{fraction}Z");
    }

    public Job MapUnfinishedJob(in JobRecord job, string queue, in RunView run)
    {
        var message = ToMessage(job, queue);
        message.State = (JobState)run.State;
        message.Cancelling = run.IsCancelling;
        var hasDueTime = run.FamilyWait is FamilyWait.None or FamilyWait.Retry && !(run.IsSuspended && run.IsParked);
        message.Suspended = run.IsSuspended || !hasDueTime;
        message.Attempts = run.Attempts;
        message.DueAt = hasDueTime ? Times.ToTimestamp(EpochUnixMs, run.DueMs) : null;
        message.FencingToken = run.LeaseToken.Value;
        message.MayHaveRunTwice = run.MayHaveRunTwice;
        message.FailedAt = run.FailedAtMs > 0 ? Times.ToTimestamp(EpochUnixMs, run.FailedAtMs) : null;
        if (run.State == RunState.Leased)
        {
            message.LeasedAt = Times.ToTimestamp(EpochUnixMs, run.LeasedAtMs);
        }

        return message;
    }

    public Job MapFinishedJob(in JobRecord job, string queue, in OutcomeRecord outcome)
    {
        var message = ToMessage(job, queue);
        message.State = (JobState)outcome.State;
        message.Attempts = outcome.AttemptCount;
        message.DueAt = Times.ToTimestamp(EpochUnixMs, job.DueMs);
        message.FencingToken = outcome.FencingToken.Value;
        message.MayHaveRunTwice = outcome.MayHaveRunTwice;
        message.HasChildren = outcome.HasChildren;
        message.FinishedAt = Times.ToTimestamp(EpochUnixMs, outcome.FinishedMs);
        if (outcome.LeasedMs > 0)
        {
            message.LeasedAt = Times.ToTimestamp(EpochUnixMs, outcome.LeasedMs);
        }

        if (outcome.State == RunState.Succeeded)
        {
            (message.Result, message.ResultTruncated) = StoredResult.Decode(outcome.ResultOrError);
        }
        else
        {
            message.Error = GetOutcomeText(in outcome);
        }

        if (outcome.State.IsFinalFailure())
        {
            message.FailedAt = message.FinishedAt;
            message.FailedPermanently = HasFailedPermanently(in outcome);
        }

        if (outcome.IsDeleted)
        {
            (message.Deleted, message.PayloadDropped) = (true, false);
            message.Spec = new WireSpec { Id = message.Spec.Id, Type = message.Spec.Type, Queue = message.Spec.Queue };
        }

        return message;
    }

    /// <summary>
    /// Maps a job whose retention has expired but that still holds its ID, because it is in a batch, or is awaited or a
    /// child. Includes only its ID, type and outcome.
    /// </summary>
    public Job MapJobPastRetention(in JobRecord job, in OutcomeRecord outcome, string batch)
    {
        var message = MapFinishedJob(in job, queue: "", outcome with { ResultOrError = default });
        message.PayloadDropped |= !message.Spec.Payload.IsEmpty;
        message.Spec = new WireSpec { Id = message.Spec.Id, Type = message.Spec.Type };
        message.BatchName = batch;
        return message;
    }

    /// <summary>Whether a job is dead because its handler declared the failure permanent.</summary>
    public static bool HasFailedPermanently(in OutcomeRecord outcome) =>
        outcome is { State: RunState.Dead, AckType: Engine.AckType.Fail };

    /// <summary>The worker's message for the last attempt, or else a description of the outcome.</summary>
    public static string GetOutcomeText(in OutcomeRecord outcome) =>
        outcome is not { State: RunState.Expired, ResultOrError.IsEmpty: true }
            ? GetOutcomeText(outcome.ResultOrError, outcome.AttemptOutcome)
        : outcome.AttemptCount == 0 ? "Never started: no worker picked it up before its start deadline."
        : "Not started again: no worker picked it up before its start deadline.";

    /// <summary>The worker's message for an attempt, or else a description of how the lease ended.</summary>
    public static string GetOutcomeText(ReadOnlyMemory<byte> detail, Engine.AttemptOutcome outcome) =>
        detail.IsEmpty ? DescribeLeaseEnd(outcome) : Encoding.UTF8.GetString(detail.Span);

    public V1.Attempt ToMessage(in AttemptRecord attempt, string worker) => new()
    {
        FencingToken = attempt.Token.Value,
        LeasedAt = Times.ToTimestamp(EpochUnixMs, attempt.LeasedMs),
        FinishedAt = Times.ToTimestamp(EpochUnixMs, attempt.EndedMs),
        Outcome = HasTimedOut(in attempt) ? V1.AttemptOutcome.TimedOut
            : attempt.Outcome == Engine.AttemptOutcome.WorkerLostBeforeStart ? V1.AttemptOutcome.WorkerLost
            : (V1.AttemptOutcome)attempt.Outcome,
        NoStartReported = attempt.Outcome == Engine.AttemptOutcome.WorkerLostBeforeStart,
        Error = GetOutcomeText(attempt.ErrorMessage, attempt.Outcome),
        Worker = worker,
    };

    public static JobProgress? ToMessage(RunProgress? progress, long epochUnixMs) => progress is { } known
        ? new JobProgress
        {
            Percent = known.Percent,
            Note = known.Note,
            At = Times.ToTimestamp(epochUnixMs, known.ReportedAtMs),
        }
        : null;

    // Whether the worker reported a run timeout, which is a failure whose error starts with RUN_TIMEOUT.
    private static bool HasTimedOut(in AttemptRecord attempt) =>
        attempt.Outcome == Engine.AttemptOutcome.Failed && attempt.ErrorMessage.Span.StartsWith("RUN_TIMEOUT"u8);

    // Describes a lease that ended without a message from the worker.
    private static string DescribeLeaseEnd(Engine.AttemptOutcome outcome) => outcome switch
    {
        Engine.AttemptOutcome.WorkerLostBeforeStart =>
            "The worker was lost. It had not reported a start, but the handler may have run.",
        Engine.AttemptOutcome.WorkerLost => "The worker was lost. The handler may have run.",
        Engine.AttemptOutcome.TimedOut => "The handler exceeded the run timeout.",
        Engine.AttemptOutcome.Released => "The worker released the job.",
        Engine.AttemptOutcome.RateLimited => "The handler reported a rate limit.",
        _ => "",
    };

    private Job ToMessage(in JobRecord job, string queue)
    {
        var body = JobBody.Read(job.Spec.Body);
        var spec = ToSpecMessage(job.Spec, in body, queue);
        spec.Id = job.FormatId();
        spec.Due = Times.ToTimestamp(EpochUnixMs, job.DueMs);
        return new Job
        {
            Namespace = Namespace,
            Spec = spec,
            PayloadDropped = body.IsPayloadDropped,
            HasParentResult = !body.PredecessorResult.IsEmpty,
            SubmittedAt = Times.ToTimestamp(EpochUnixMs, job.SubmittedMs),
            ExecutionId = GetExecutionId(Namespace, in job, EpochUnixMs),
            Schedule = GetScheduleName(in job),
            ScheduledFireTime = job.Occurrence is { } occurrence
                ? Times.ToTimestamp(EpochUnixMs, occurrence.FireTimeMs)
                : null,
            ChildOf = body.Lineage is { } lineage
                ? new ChildOrigin { Parent = lineage.ParentId, Group = lineage.Group, Index = lineage.Index }
                : null,
        };
    }

    /// <summary>The job's spec, without its ID and due time.</summary>
    public static WireSpec ToSpecMessage(in Engine.JobSpec job, string queue) =>
        ToSpecMessage(in job, JobBody.Read(job.Body), queue);

    private static WireSpec ToSpecMessage(in Engine.JobSpec job, in JobBody body, string queue)
    {
        var spec = new WireSpec
        {
            Type = body.Type,
            Queue = queue,
            Key = Encoding.UTF8.GetString(job.Key.Span),
            Priority = job.Priority,
            Payload = UnsafeByteOperations.UnsafeWrap(body.Payload),
            ContentType = body.ContentType,
            Runbook = body.Runbook,
            StartDeadline = job.StartDeadlineMs == 0 ? null : Times.ToDuration(job.StartDeadlineMs),
            OnSuccess = ToFollowUpSpec(job.OnSuccess),
            OnDead = ToFollowUpSpec(job.OnDead),
            After = job.After.IsEmpty ? null : V1.Dependencies.Parser.ParseFrom(job.After.Span),
            Unique = PolicyMapper.ToMessage(job.Unique),
            Delivery = V1.Delivery.AtLeastOnce,
        };
        if (job.Policy is { } policy)
        {
            spec.Retry = PolicyMapper.ToRetryMessage(policy);
            spec.RunTimeout = PolicyMapper.ToRunTimeoutDuration(policy.RunTimeoutMs);
            spec.Delivery = policy.IsAtMostOnce ? V1.Delivery.AtMostOnce : V1.Delivery.AtLeastOnce;
        }

        foreach (var (name, value) in body.Headers)
        {
            spec.Headers[name] = value;
        }

        foreach (var (name, value) in body.Labels)
        {
            spec.Labels[name] = value;
        }

        return spec;
    }

    private static WireSpec? ToFollowUpSpec(ReadOnlyMemory<byte> template)
    {
        if (template.IsEmpty)
        {
            return null;
        }

        var next = FollowUpTemplate.Read(template);
        var spec = ToSpecMessage(next.Job, next.Queue);
        if (!next.DueIsDelay)
        {
            spec.Due = Times.FromUnixMs(next.DueMs);
        }
        else if (next.DueMs > 0)
        {
            spec.Delay = Times.ToDuration(next.DueMs);
        }

        return spec;
    }
}
