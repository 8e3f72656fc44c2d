using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads the chain of one job: follows the sched-parent headers back to the first job, and then the follow-ups forward.
/// All jobs of a chain have the same owner, so a caller who may see one job may see all.
/// </summary>
internal sealed class ChainReader(Replica node, JobLookup lookup, JobMapper mapper)
{
    // Twice the longest chain, which leaves room for the steps that a failure has skipped.
    private const int MaxChainSteps = 100;

    private readonly JobOriginReader _originReader = new(node);
    private readonly JobChain _chain = new();

    // The path from the first job to the requested job, by predecessor. A job that was requeued no longer refers to the
    // follow-up of its earlier failure.
    private readonly Dictionary<(long PreviousSeq, bool IsOnDead), StoredJob> _nextOnPath = [];

    /// <summary>Returns null if the job neither is nor has a follow-up.</summary>
    public async Task<JobChain?> ReadChainAsync(string id)
    {
        if (await FindJobAsync(id) is not { } first)
        {
            return null;
        }

        while (first.GetHeader("sched-parent") is { Length: > 0 } previousId
            && _nextOnPath.Count < MaxChainSteps)
        {
            if (await FindJobAsync(previousId) is not { } previous)
            {
                var missing = CreateMissingStep(previousId, first.GetHeader("sched-parent-type"));
                TryAddStep(missing, previous: null, isOnDead: false);
                break;
            }

            if (!previous.CanPrecede(first))
            {
                break;
            }

            _nextOnPath[(previous.Record.Seq, first.IsOnDeadFollowUp)] = first;
            first = previous;
        }

        await AddSubmittedJobAsync(
            first, _chain.Steps.Count == 0 ? null : 0, _chain.Steps.Count > 0 && first.IsOnDeadFollowUp);
        return _chain.Steps.Count > 1 ? _chain : null;
    }

    private async Task AddSubmittedJobAsync(StoredJob job, int? previous, bool isOnDead)
    {
        if (TryAddStep(ToChainStep(job), previous, isOnDead) is { } index)
        {
            await AddFollowUpAsync(job, index, isOnDead: true);
            await AddFollowUpAsync(job, index, isOnDead: false);
        }
    }

    private async Task AddFollowUpAsync(StoredJob previous, int index, bool isOnDead)
    {
        var template = previous.GetFollowUpTemplate(isOnDead);
        var isTriggered = isOnDead ? previous.HasFailed : previous.Outcome.State == RunState.Succeeded;
        if (_nextOnPath.TryGetValue((previous.Record.Seq, isOnDead), out var known))
        {
            await AddSubmittedJobAsync(known, index, isOnDead);
        }
        else if (isTriggered && !template.IsEmpty)
        {
            await AddTriggeredFollowUpAsync(previous, index, isOnDead);
        }
        else if (!isOnDead)
        {
            var isLive = previous.Run.State != RunState.None;
            AddPlannedSteps(template, index, isOnDead, isLive ? ChainStepStatus.Pending : ChainStepStatus.Skipped);
        }
    }

    private async Task AddTriggeredFollowUpAsync(StoredJob previous, int index, bool isOnDead)
    {
        // Read the engine first, then the store, so that a follow-up that is submitted in between is found.
        var isPending = node.Host.Read(engine => engine.History.HasPendingFollowUp(previous.Record.Seq));
        var (id, template) =
            (_originReader.GetFollowUpId(previous.Record, previous.Outcome), previous.GetFollowUpTemplate(isOnDead));
        if (await FindJobAsync(id) is { } next && next.Body.Owner == previous.Body.Owner)
        {
            await AddSubmittedJobAsync(next, index, isOnDead);
        }
        else if (isPending)
        {
            AddPlannedSteps(template, index, isOnDead, ChainStepStatus.Pending);
        }
        else
        {
            TryAddStep(
                CreateMissingStep(id, JobBody.Read(FollowUpTemplate.Read(template).Job.Body).Type), index, isOnDead);
        }
    }

    // Adds a step that has no job, and the steps that would follow its success.
    private void AddPlannedSteps(ReadOnlyMemory<byte> template, int? previous, bool isOnDead, ChainStepStatus status)
    {
        while (!template.IsEmpty && previous is not null)
        {
            var job = FollowUpTemplate.Read(template).Job;
            previous = TryAddStep(
                new ChainStep { Type = JobBody.Read(job.Body).Type, Status = status }, previous, isOnDead);
            (template, isOnDead) = (job.OnSuccess, false);
        }
    }

    // Returns the step's index; null if the chain is full.
    private int? TryAddStep(ChainStep step, int? previous, bool isOnDead)
    {
        if (_chain.Steps.Count == MaxChainSteps)
        {
            _chain.Truncated = true;
            return null;
        }

        if (previous is { } index)
        {
            (step.Parent, step.OnDead) = (index, isOnDead);
        }

        _chain.Steps.Add(step);
        return _chain.Steps.Count - 1;
    }

    private static ChainStep CreateMissingStep(string id, string type) =>
        new() { Id = id, Type = type, Status = ChainStepStatus.Missing };

    private ChainStep ToChainStep(StoredJob stored)
    {
        var isLive = stored.Run.State != RunState.None;
        var queue = node.Host.Read(
            engine => engine.Queues.GetView(isLive ? stored.Run.QueueNumber : stored.Outcome.QueueId).Name);
        var job = isLive
            ? mapper.MapUnfinishedJob(stored.Record, queue, stored.Run)
            : mapper.MapFinishedJob(stored.Record, queue, stored.Outcome);
        return new ChainStep
        {
            Id = job.Spec.Id,
            Type = job.Spec.Type,
            Status = ChainStepStatus.Submitted,
            State = job.State,
            Queue = queue,
            Attempts = job.Attempts,
            DueAt = job.DueAt,
            LeasedAt = job.LeasedAt,
            FailedAt = job.FailedAt,
            FinishedAt = job.FinishedAt,
            Error = stored.HasFailed ? ErrorFingerprinter.GetHeadline(job.Error) : "",
        };
    }

    // Returns null for a job that does not exist or was deleted.
    private async Task<StoredJob?> FindJobAsync(string id)
    {
        var record = await lookup.FindRecordAsync(mapper.Namespace, id);
        if (record.Seq == 0)
        {
            return null;
        }

        var run = node.Host.Read(engine => engine.Runs.GetView(record));
        if (run.State != RunState.None)
        {
            return new StoredJob(record, run, default);
        }

        var end = await node.RecordReader.ReadOutcomeAsync(record.Seq);
        var exists = !end.IsDeleted && node.Host.Read(engine => engine.History.IsRetained(end));
        return exists ? new StoredJob(record, run, end) : null;
    }

    private sealed record StoredJob(JobRecord Record, RunView Run, OutcomeRecord Outcome)
    {
        public JobBody Body { get; } = JobBody.Read(Record.Spec.Body);

        public bool HasFailed => Outcome.State.IsFinalFailure();

        public bool IsOnDeadFollowUp => GetHeader("sched-parent-state") != "SUCCEEDED";

        public string GetHeader(string name) => Array.Find(Body.Headers, header => header.Key == name).Value ?? "";

        public ReadOnlyMemory<byte> GetFollowUpTemplate(bool isOnDead) =>
            isOnDead ? Record.Spec.OnDead : Record.Spec.OnSuccess;

        // A submitter can set any header, and must not learn about another owner's jobs that way.
        public bool CanPrecede(StoredJob next) =>
            Record.Seq < next.Record.Seq && Body.Owner == next.Body.Owner
            && GetFollowUpTemplate(next.IsOnDeadFollowUp) is { IsEmpty: false } template
            && JobBody.Read(FollowUpTemplate.Read(template).Job.Body).Type == next.Body.Type;
    }
}
