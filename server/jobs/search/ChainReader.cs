using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads the chain of one job: follows the sched-parent headers back to the first job, and then the follow-ups forward.
/// All jobs of a chain have the same owner, so a caller who may see one job may see all.
/// </summary>
internal sealed class ChainReader(Replica node, JobLookup lookup, JobMapper messages)
{
    // Twice the longest chain, which leaves room for the steps that a failure has skipped.
    private const int StepsMax = 100;

    private readonly JobOriginReader _origin = new(node);
    private readonly JobChain _chain = new();

    // The path from the first job to the requested job, by parent. A parent that was requeued no longer refers to the
    // follow-up of its earlier failure.
    private readonly Dictionary<(long Parent, bool IsOnDead), StoredJob> _path = [];

    /// <summary>Returns null if the job neither is nor has a follow-up.</summary>
    public async Task<JobChain?> ReadAsync(string id)
    {
        if (await FindAsync(id) is not { } first)
        {
            return null;
        }

        while (first.Header("sched-parent") is { Length: > 0 } parentId && _path.Count < StepsMax)
        {
            if (await FindAsync(parentId) is not { } parent)
            {
                Add(Missing(parentId, first.Header("sched-parent-type")), parent: null, isOnDead: false);
                break;
            }

            if (!parent.MayBeParentOf(first))
            {
                break;
            }

            _path[(parent.Record.Seq, first.IsOnDead)] = first;
            first = parent;
        }

        await AddSubmittedAsync(first, _chain.Steps.Count == 0 ? null : 0, _chain.Steps.Count > 0 && first.IsOnDead);
        return _chain.Steps.Count > 1 ? _chain : null;
    }

    private async Task AddSubmittedAsync(StoredJob job, int? parent, bool isOnDead)
    {
        if (Add(StepOf(job), parent, isOnDead) is { } index)
        {
            await AddFollowUpAsync(job, index, isOnDead: true);
            await AddFollowUpAsync(job, index, isOnDead: false);
        }
    }

    private async Task AddFollowUpAsync(StoredJob parent, int index, bool isOnDead)
    {
        var template = parent.TemplateOf(isOnDead);
        var isTriggered = isOnDead ? parent.HasFailed : parent.End.State == RunState.Succeeded;
        if (_path.TryGetValue((parent.Record.Seq, isOnDead), out var known))
        {
            await AddSubmittedAsync(known, index, isOnDead);
        }
        else if (isTriggered && !template.IsEmpty)
        {
            await AddTriggeredAsync(parent, index, isOnDead);
        }
        else if (!isOnDead)
        {
            var isLive = parent.Run.State != RunState.None;
            AddPlanned(template, index, isOnDead, isLive ? ChainStepStatus.Pending : ChainStepStatus.Skipped);
        }
    }

    private async Task AddTriggeredAsync(StoredJob parent, int index, bool isOnDead)
    {
        // Read the engine first, then the store, so that a follow-up that is submitted in between is found.
        var isPending = node.Host.Read(engine => engine.History.HasPendingFollowUp(parent.Record.Seq));
        var (id, template) = (_origin.FollowUpOf(parent.Record, parent.End), parent.TemplateOf(isOnDead));
        if (await FindAsync(id) is { } next && next.Body.Owner == parent.Body.Owner)
        {
            await AddSubmittedAsync(next, index, isOnDead);
        }
        else if (isPending)
        {
            AddPlanned(template, index, isOnDead, ChainStepStatus.Pending);
        }
        else
        {
            Add(Missing(id, JobBody.Read(FollowUpTemplate.Read(template).Job.Body).Type), index, isOnDead);
        }
    }

    // Adds a step that has no job, and the steps that would follow its success.
    private void AddPlanned(ReadOnlyMemory<byte> template, int? parent, bool isOnDead, ChainStepStatus status)
    {
        while (!template.IsEmpty && parent is not null)
        {
            var job = FollowUpTemplate.Read(template).Job;
            parent = Add(new ChainStep { Type = JobBody.Read(job.Body).Type, Status = status }, parent, isOnDead);
            (template, isOnDead) = (job.OnSuccess, false);
        }
    }

    // Returns the step's index; null if the chain is full.
    private int? Add(ChainStep step, int? parent, bool isOnDead)
    {
        if (_chain.Steps.Count == StepsMax)
        {
            _chain.Truncated = true;
            return null;
        }

        if (parent is { } index)
        {
            (step.Parent, step.OnDead) = (index, isOnDead);
        }

        _chain.Steps.Add(step);
        return _chain.Steps.Count - 1;
    }

    private static ChainStep Missing(string id, string type) =>
        new() { Id = id, Type = type, Status = ChainStepStatus.Missing };

    private ChainStep StepOf(StoredJob stored)
    {
        var isLive = stored.Run.State != RunState.None;
        var queue = node.Host.Read(engine => engine.Queues.Get(isLive ? stored.Run.Queue : stored.End.Queue).Name);
        var job = isLive
            ? messages.OfLive(stored.Record, queue, stored.Run)
            : messages.OfFinished(stored.Record, queue, stored.End);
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
            Error = stored.HasFailed ? ErrorFingerprinter.Headline(job.Error) : "",
        };
    }

    // Returns null for a job that does not exist or was deleted.
    private async Task<StoredJob?> FindAsync(string id)
    {
        var record = await lookup.FindRecordAsync(messages.Namespace, id);
        if (record.Seq == 0)
        {
            return null;
        }

        var run = node.Host.Read(engine => engine.Runs.ViewOf(record));
        if (run.State != RunState.None)
        {
            return new StoredJob(record, run, default);
        }

        var end = await node.Readers.ReadOutcomeAsync(record.Seq);
        var exists = !end.IsDeleted && node.Host.Read(engine => engine.History.Exists(end));
        return exists ? new StoredJob(record, run, end) : null;
    }

    private sealed record StoredJob(JobRecord Record, RunView Run, OutcomeRecord End)
    {
        public JobBody Body { get; } = JobBody.Read(Record.Spec.Body);

        public bool HasFailed => End.State.IsFinalFailure();

        public bool IsOnDead => Header("sched-parent-state") != "SUCCEEDED";

        public string Header(string name) => Array.Find(Body.Headers, header => header.Key == name).Value ?? "";

        public ReadOnlyMemory<byte> TemplateOf(bool isOnDead) => isOnDead ? Record.Spec.OnDead : Record.Spec.OnSuccess;

        // A submitter can set any header, and must not learn about another owner's jobs that way.
        public bool MayBeParentOf(StoredJob child) =>
            Record.Seq < child.Record.Seq && Body.Owner == child.Body.Owner
            && TemplateOf(child.IsOnDead) is { IsEmpty: false } template
            && JobBody.Read(FollowUpTemplate.Read(template).Job.Body).Type == child.Body.Type;
    }
}
