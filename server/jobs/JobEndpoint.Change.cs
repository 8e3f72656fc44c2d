using System.Text;
using Google.Protobuf.Collections;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The RPCs that modify existing jobs.</summary>
internal sealed partial class JobEndpoint
{
    public override Task<ChangeJobsResponse> RequeueJobs(RequeueJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeAsync(
            request.Namespace, request.Ids, context,
            (space, jobs) => new RequeueJobs(space, jobs, request.AllowDuplicateRun)));

    public override Task<ChangeJobsResponse> RescheduleJobs(RescheduleJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var (dueMs, isDelay) = DueOf(request, epoch);
            return await ChangeAsync(
                request.Namespace, request.Ids, context,
                (space, jobs) => new RescheduleJobs(space, jobs, dueMs, isDelay, request.AllowDuplicateRun)
                {
                    IsByOwner = Caller.Of(context).IsOwnOnly,
                });
        });

    public override Task<ChangeJobsResponse> MoveJobs(MoveJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.Name("queue", request.Queue));
            return ChangeAsync(
                request.Namespace, request.Ids, context, (space, jobs) => new MoveJobs(space, jobs, request.Queue));
        });

    public override Task<ChangeJobsResponse> DeleteJobs(DeleteJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeAsync(
            request.Namespace, request.Ids, context, static (space, jobs) => new DeleteJobs(space, jobs), runs: false));

    // Returns the requested due time or delay. A time in the past is treated as now, as it is when submitting a job.
    private static (long DueMs, bool IsDelay) DueOf(RescheduleJobsRequest request, long epochUnixMs)
    {
        switch (request.WhenCase)
        {
            case RescheduleJobsRequest.WhenOneofCase.Due:
                ThrowIf(FieldValidator.Time("due", request.Due));
                return (Math.Max(0, Times.CeilingMs(request.Due) - epochUnixMs), false);
            case RescheduleJobsRequest.WhenOneofCase.Delay:
                ThrowIf(Times.IsValid(request.Delay) ? null : ApiErrors.InvalidField("delay", "invalid duration."));
                return (Math.Max(0, Times.CeilingMs(request.Delay)), true);
            default:
                return (0, true);
        }
    }

    private async Task<ChangeJobsResponse> ChangeAsync(
        string requested, RepeatedField<string> ids, ServerCallContext context, Func<string, JobRef[], Command> command,
        bool runs = true)
    {
        var space = RequestDefaults.Namespace(requested);
        RequestDefaults.CheckBlock("ids", ids.Count);
        var (guarded, restrictions) =
            await _guard.AuthorizeAsync(Caller.Of(context), space, ids, runs, context.CancellationToken);
        var faults = ids.Select((id, i) => FieldValidator.Id($"ids[{i}]", id) ?? guarded[i]).ToArray();
        string[] sound = [.. ids.Where((_, i) => faults[i] is null)];
        var (answers, queue) = (new Queue<ItemResult>(), "");
        if (sound.Length > 0)
        {
            var proposed = command(space, [.. sound.Select(static id => new JobRef(Encoding.UTF8.GetBytes(id)))]);
            var applied = await node.Runtime.ProposeAsync(
                Caller.Of(context).Text, proposed with { Restrictions = restrictions });
            ThrowIf(ApiErrors.Of(applied.Result.Code, space));
            queue = (proposed as MoveJobs)?.Queue ?? "";
            answers = new Queue<ItemResult>(applied.Result.Items);
        }

        var response = new ChangeJobsResponse();
        var rejections = node.ErrorsOf(space);
        for (var i = 0; i < faults.Length; i++)
        {
            response.Results.Add(ResultOf(ids[i], faults[i], answers, rejections, queue));
        }

        return response;
    }

    private static ChangeResult ResultOf(
        string id, ApiError? error, Queue<ItemResult> answers, NamespaceErrors rejections, string queue)
    {
        var result = error is null ? answers.Dequeue() : default;
        error ??= result.Code switch
        {
            ResultCode.InvalidState => ApiErrors.InvalidState(id, result.State),
            ResultCode.AlreadyFinished => ApiErrors.AlreadyFinished(id, result.State),
            ResultCode.UniqueConflict => ApiErrors.UniqueKeyTaken(id),
            _ => rejections.Of(result.Code, id, queue),
        };
        return error is null
            ? new ChangeResult { Changed = new ChangedJob { Id = id, State = (JobState)result.State } }
            : new ChangeResult { Error = error.ToItem() };
    }
}
