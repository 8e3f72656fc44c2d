using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A finished history, indexed by job, batch and schedule.</summary>
internal sealed class Observations
{
    private readonly Dictionary<string, JobHistory> _jobs = [];
    private readonly Dictionary<string, ScheduleHistory> _schedules = [];
    private readonly ILookup<(string Parent, string Role), JobHistory> _followUps;

    public Observations(History history)
    {
        History = history;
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

        history.Children.ForEach(child => JobOf(child.Id));
        foreach (var job in Jobs.Where(static job => job.Final is { Schedule.Length: > 0 }))
        {
            ScheduleOf(job.Final!.Schedule).Jobs.Add(job);
        }

        NoteCancelRequests();
        _followUps = Jobs.Where(static job => job.Role.Length > 0).ToLookup(static job => (ParentOf(job), job.Role));
        Members = Jobs.Where(static job => job.Final is not null).ToLookup(static job => job.Batch);
    }

    public History History { get; }

    public IEnumerable<JobHistory> Jobs => _jobs.Values;

    public IEnumerable<ScheduleHistory> Schedules => _schedules.Values;

    public OutboxWrite[] Writes { get; }

    /// <summary>The jobs that a read found, by batch name.</summary>
    public ILookup<string, JobHistory> Members { get; }

    /// <summary>Whether a majority of the clocks was ever wrong, so that cluster timestamps prove nothing.</summary>
    public bool HadWrongClocks => History.Faults.Exists(static fault => fault.ClockError != TimeSpan.Zero);

    /// <summary>The ID of a follow-up's parent job, or the name of its parent batch.</summary>
    public static string ParentOf(JobHistory followUp) => followUp.Spec.Headers.GetValueOrDefault(
        followUp.Role is Labels.OnSuccess or Labels.OnDead ? "sched-parent" : "sched-batch", "");

    public static string IdOf(JobSpec job) => job.Batch.Length > 0 ? $"{job.Batch}/{job.Id}" : job.Id;

    public JobHistory? Find(string id) => _jobs.GetValueOrDefault(id);

    public JobHistory[] FollowUpsOf(string parent, string role) => [.. _followUps[(parent, role)]];

    /// <summary>The calls with this type of request, in the order in which they started.</summary>
    public IEnumerable<(T Request, Call Call)> CallsOf<T>() =>
        History.Calls.Where(static call => call.Request is T).Select(static call => ((T)call.Request, call));

    /// <summary>The last read that found a batch.</summary>
    public Batch? BatchOf(string name) => (Batch?)CallsOf<GetBatchRequest>()
        .LastOrDefault(each => each.Request.Name == name && each.Call.Response is not null).Call?.Response;

    public bool MayBeCancelled(string batch) => CallsOf<CancelBatchRequest>().Any(each => each.Request.Name == batch);

    private void Add(Call call)
    {
        // Clients repeat a cancel or a move after a lost response, so even a rejected call may have had an effect.
        var isRejected = call.Response is ChangeJobsResponse { Results: [{ Error: not null }] };
        switch (call.Request)
        {
            case SubmitJobsRequest submit:
                foreach (var (index, job) in submit.Jobs.Index())
                {
                    JobOf(IdOf(job)).Submissions.Add(new Submission(call, index));
                }

                break;
            case GetJobRequest get when call.Reply.IsDefinite:
                JobOf(get.Id).Reads.Add(call);
                break;
            case CancelJobsRequest cancel:
                JobOf(cancel.Ids.Single()).Cancels.Add(call);
                break;
            case MoveJobsRequest move:
                JobOf(move.Ids.Single()).Changes.Add(call);
                break;
            case RequeueJobsRequest requeue when !isRejected:
                JobOf(requeue.Ids.Single()).Changes.Add(call);
                break;
            case RescheduleJobsRequest reschedule when !isRejected:
                JobOf(reschedule.Ids.Single()).Changes.Add(call);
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
            // A schedule's overlap policy or deletion can cancel its runs at any time.
            job.CancelRequested = job.Final is { Schedule.Length: > 0 } ? DateTimeOffset.MinValue
                : job.Cancels.Select(static call => call.Start)
                    .Concat(byBatch[job.Batch])
                    .Concat(byKey[job.Write?.Step.UniqueKey ?? job.Spec.Unique?.Key ?? ""]
                        .Where(each => each.Job != job.Id).Select(static each => each.Start))
                    .DefaultIfEmpty(DateTimeOffset.MaxValue).Min();
        }

        static DateTimeOffset StartOf((CancelBatchRequest Request, Call Call) each) => each.Call.Start;
    }

    private JobHistory JobOf(string id) => _jobs.TryGetValue(id, out var job) ? job : _jobs[id] = new JobHistory(id);

    private ScheduleHistory ScheduleOf(string name) =>
        _schedules.TryGetValue(name, out var schedule) ? schedule : _schedules[name] = new ScheduleHistory(name);
}
