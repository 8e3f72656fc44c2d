using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A finished history, indexed by job, batch and schedule.</summary>
internal sealed class Observations
{
    private readonly Dictionary<string, JobHistory> _jobs = [];
    private readonly Dictionary<string, ScheduleHistory> _schedules = [];
    private readonly ILookup<(string Predecessor, string Role), JobHistory> _followUps;
    private readonly Call[] _levels;
    private readonly ILookup<string?, Call> _batchCalls;

    public Observations(History history)
    {
        History = history;
        Clocks = new WrongClocks(history.Faults);
        _levels = [.. history.Calls.Where(static call => call.Response is Cluster)];
        _batchCalls = history.Calls.ToLookup(static call => BatchNameOf(call.Request));
        history.Calls.ForEach(Add);
        Writes = [.. history.Transactions.SelectMany(static transaction =>
            Enumerable.Range(0, transaction.Steps.Length).Select(index => new OutboxWrite(transaction, index)))];
        foreach (var write in Writes.Where(static write => write.Step is { Job: not null, Schedule: "" }))
        {
            JobOf(write.Step.Job!.Id).Write = write;
        }

        foreach (var run in history.Runs.OrderBy(static run => run.Token))
        {
            JobOf(run.JobId).Runs.Add(run);
        }

        foreach (var job in Jobs.Where(static job => job.Final is { Schedule.Length: > 0 }))
        {
            ScheduleOf(job.Final!.Schedule).Jobs.Add(job);
            job.MayBeTerminated = ScheduleOf(job.Final.Schedule).PutsWith(Overlap.TerminateOther).Any();
        }

        NoteChangesOfMany();
        NoteCancelRequests();
        NoteFamilies();
        _followUps = Jobs.Where(static job => job.Role.Length > 0)
            .ToLookup(static job => (PredecessorOf(job), job.Role));
        Members = Jobs.Where(static job => job.Final is not null).ToLookup(static job => job.Batch);
    }

    public History History { get; }

    public IEnumerable<JobHistory> Jobs => _jobs.Values;

    public IEnumerable<ScheduleHistory> Schedules => _schedules.Values;

    public OutboxWrite[] Writes { get; }

    /// <summary>The jobs that a read found, by batch name.</summary>
    public ILookup<string, JobHistory> Members { get; }

    public WrongClocks Clocks { get; }

    /// <summary>The quotas with which the namespace was created; null if it has none.</summary>
    public NamespaceLimits? Quotas => CallsOf<PutNamespaceRequest>().FirstOrDefault().Request?.Limits;

    /// <summary>The ID of the job, or the name of the batch, that a follow-up follows.</summary>
    public static string PredecessorOf(JobHistory followUp) => followUp.Spec.Headers.GetValueOrDefault(
        followUp.Role is Labels.OnSuccess or Labels.OnDead ? "sched-parent" : "sched-batch", "");

    public static string IdOf(JobSpec job) => job.Batch.Length > 0 ? $"{job.Batch}/{job.Id}" : job.Id;

    public JobHistory? Find(string id) => _jobs.GetValueOrDefault(id);

    public JobHistory[] FollowUpsOf(string predecessor, string role) => [.. _followUps[(predecessor, role)]];

    /// <summary>The calls with this type of request, in the order in which they started.</summary>
    public IEnumerable<(T Request, Call Call)> CallsOf<T>() =>
        History.Calls.Where(static call => call.Request is T).Select(static call => ((T)call.Request, call));

    /// <summary>The calls with this type of request that read, close, cancel or accept a batch.</summary>
    public IEnumerable<Call> CallsOn<T>(string batch) => _batchCalls[batch].Where(static call => call.Request is T);

    /// <summary>The last read that found a batch.</summary>
    public Batch? BatchOf(string name) =>
        (Batch?)CallsOn<GetBatchRequest>(name).LastOrDefault(static call => call.Response is not null)?.Response;

    public bool MayBeCancelled(string batch) => CallsOn<CancelBatchRequest>(batch).Any();

    public bool MayBeAccepted(string batch) => CallsOn<AcceptBatchRequest>(batch).Any();

    /// <summary>Whether the latest read of the cluster's feature level before this time, if any, was below 2.</summary>
    public bool MayBeAtLevelOne(DateTimeOffset time) => MayBeBelowLevel(2, time);

    public bool MayBeBelowLevel(int level, DateTimeOffset time) =>
        (Array.FindLast(_levels, call => call.End < time)?.Response as Cluster)?.FeatureLevel < level;

    /// <summary>
    /// A fencing token from which all leases were granted after a time: the first of a job that was submitted later.
    /// </summary>
    public long FirstTokenAfter(DateTimeOffset time) => Jobs
        .Where(job => job.Submissions.FirstOrDefault()?.Call.Start > time)
        .SelectMany(static job => job.Runs).Select(static run => run.Token).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Whether a lease of a job was certainly granted after a time.</summary>
    public bool WasLeasedAfter(DateTimeOffset time, JobHistory job, long token) => token >= FirstTokenAfter(time)
        || job.Reads.Exists(read => read.Start > time && JobHistory.FoundBy(read) is { } found
            && job.ShowsLastToken(found) && JobHistory.LastTokenOf(found) < token);

    private static string? BatchNameOf(object request) => request switch
    {
        GetBatchRequest get => get.Name,
        CloseBatchRequest close => close.Name,
        CancelBatchRequest cancel => cancel.Name,
        AcceptBatchRequest accept => accept.Name,
        _ => null,
    };

    // Feature level 1 treats every move as forced.
    private void AddChange(JobHistory job, JobChange change) => job.Changes.Add(change.Kind != ChangeKind.Move
        ? change
        : change with
        {
            IsForced = change.IsForced || WasAtLevelOne(change.Confirmed),
            MayBeForced = change.IsForced || MayBeAtLevelOne(change.Start),
        });

    private bool WasAtLevelOne(DateTimeOffset time) =>
        Array.Find(_levels, call => call.Start > time)?.Response is Cluster { FeatureLevel: < 2 };

    private void Add(Call call)
    {
        switch (call.Request)
        {
            // DeletionRule checks the jobs of other namespaces.
            case var request when DeletionActor.ScratchNamespaceOf(request) is not null:
                break;
            case var _ when JobChange.Of(call) is var (id, change):
                AddChange(JobOf(id), change);
                break;
            case SubmitJobsRequest submit:
                foreach (var (index, job) in submit.Jobs.Index())
                {
                    JobOf(IdOf(job)).Submissions.Add(new Submission(call, index));
                }

                break;
            case GetJobRequest get when call.Reply.IsDefinite:
                JobOf(get.Id).Reads.Add(call);
                break;
            default:
                AddToSchedule(call);
                break;
        }
    }

    private void AddToSchedule(Call call)
    {
        switch (call.Request)
        {
            case GetScheduleRequest get when call.Reply.IsDefinite:
                ScheduleOf(get.Name).FinalRead = call;
                break;
            case ListScheduleChangesRequest list when call.Response is ListScheduleChangesResponse page:
                page.Changes.ToList().ForEach(ScheduleOf(list.Name).Add);
                break;
            case PutSchedulesRequest { Schedules: [var put] }:
                ScheduleOf(put.Schedule.Name).Calls.Add(call);
                break;
            case RevertSchedulesRequest { Schedules: [var revert] }:
                ScheduleOf(revert.Name).Calls.Add(call);
                break;
            case ChangeSchedulesRequest { Names: [var name] }:
                ScheduleOf(name).Calls.Add(call);
                break;
        }
    }

    // A bulk operation keeps its ID when it is repeated, and ignores jobs that are submitted after its start.
    private void NoteChangesOfMany()
    {
        foreach (var starts in CallsOf<StartBulkOperationRequest>().Where(static each => each.Request.Erase is null)
            .GroupBy(static each => each.Request.Id))
        {
            var ((request, first), last) = (starts.First(), starts.Last().Call);
            var (group, change) = (request.Filter.Labels[Labels.Group], JobChange.Of(request, first));

            // A requeue is rejected for reasons that are not visible in the job, such as a quota.
            var done = History.Calls.Find(call => call.Response is BulkOperation { State: BulkState.BulkDone } bulk
                && bulk.Id == request.Id && (bulk.Requeue is null || bulk.Rejected == 0));

            // Children and follow-ups inherit the label, and may have existed in time.
            foreach (var job in Jobs.Where(job => GroupOf(job) == group
                && (job.Submissions is [] || job.Submissions[0].Call.Start < last.End)))
            {
                var isSelected = done is not null && job.Accepted < first.Start;
                AddChange(job, isSelected ? change with { Confirmed = done!.End } : change);
            }
        }

        foreach (var (request, call) in CallsOf<DeleteQueueRequest>().Where(static each => each.Request.Force))
        {
            foreach (var job in Jobs.Where(job => job.Spec.Queue == request.Name))
            {
                AddChange(job, new JobChange(ChangeKind.Cancel, call));
            }
        }
    }

    // A deleted child no longer shows the label that it has inherited.
    private string? GroupOf(JobHistory job) => job is { Final.Deleted: true, Origin: { } origin }
        && Find(origin.Parent) is { } parent
        ? GroupOf(parent)
        : job.Spec.Labels.GetValueOrDefault(Labels.Group);

    private void NoteCancelRequests()
    {
        var byBatch = CallsOf<CancelBatchRequest>().ToLookup(static each => each.Request.Name, StartOf);
        var byKey = CallsOf<CancelByUniqueKeyRequest>()
            .Select(static each => (Key: each.Request.UniqueKey, Job: "", each.Call.Start))
            .Concat(Writes.Select(static write =>
                (Key: write.Step.UniqueKey, Job: write.Step.Job?.Id ?? "", write.Transaction.Start)))
            .Concat(Jobs.SelectMany(static job => job.Submissions.Take(1).Select(each =>
                (Key: each.Spec.Unique?.Key ?? "", Job: job.Id, each.Call.Start))))
            .Where(static each => each.Key.Length > 0)
            .ToLookup(static each => each.Key);
        foreach (var job in Jobs)
        {
            job.CancelRequested = job.Cancels.Select(static change => change.Start)
                .Concat(byBatch[job.Batch])
                .Concat(byKey[job.Write?.Step.UniqueKey ?? job.Spec.Unique?.Key ?? ""]
                    .Where(each => each.Job != job.Id).Select(static each => each.Start))
                .Concat(job.Final is { Schedule: [_, ..] schedule } ? CancelRequestsOf(schedule) : [])
                .DefaultIfEmpty(DateTimeOffset.MaxValue).Min();
        }

        static DateTimeOffset StartOf((CancelBatchRequest Request, Call Call) each) => each.Call.Start;
    }

    // An ancestor's cancel or start-over can cancel a job, and an ancestor's requeue can requeue it.
    private void NoteFamilies()
    {
        JobHistory[] children = [.. Jobs.Where(static job => job.Origin is not null)];
        foreach (var child in children)
        {
            child.Parent = JobOf(child.Origin!.Parent);
            child.Parent.Children.Add(child);
        }

        foreach (var child in children.OrderBy(static child => child.Ancestors.Count()))
        {
            var parent = child.Parent!;
            child.CancelRequested = parent.StartOvers.Select(static change => change.Start)
                .Append(parent.CancelRequested).Append(child.CancelRequested).Min();
            child.Changes.AddRange(parent.Requeues.Where(static change => !change.StartsOver)
                .Select(static change => new JobChange(ChangeKind.Requeue, change.Call)));
        }
    }

    // A schedule's deletion or overlap policy cancels its runs.
    private IEnumerable<DateTimeOffset> CancelRequestsOf(string schedule) => ScheduleOf(schedule).Calls
        .Where(static call => call.Method == ScheduleActor.DeleteMethod)
        .Concat(ScheduleOf(schedule).PutsWith(Overlap.CancelOther, Overlap.TerminateOther))
        .Select(static call => call.Start)
        .Concat(Writes.Where(write => write.Step.Job is null && write.Step.Schedule == schedule)
            .Select(static write => write.Transaction.Start));

    private JobHistory JobOf(string id) => _jobs.TryGetValue(id, out var job) ? job : _jobs[id] = new JobHistory(id);

    private ScheduleHistory ScheduleOf(string name) =>
        _schedules.TryGetValue(name, out var schedule) ? schedule : _schedules[name] = new ScheduleHistory(name);
}
