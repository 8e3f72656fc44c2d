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
        node.Scheduler.RunAsync(() => ChangeJobsAsync(
            request.Namespace, request.Ids, context,
            (ns, jobs) => new RequeueJobs(ns, jobs, request.AllowDuplicateRun) { StartsOver = request.StartOver }));

    public override Task<ChangeJobsResponse> RescheduleJobs(RescheduleJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var (dueMs, isDelay) = ParseDueTime(request, epoch);
            return await ChangeJobsAsync(
                request.Namespace, request.Ids, context,
                (ns, jobs) => new RescheduleJobs(ns, jobs, dueMs, isDelay, request.AllowDuplicateRun)
                {
                    IsByOwner = Caller.FromContext(context).IsLimitedToOwnJobs,
                });
        });

    public override Task<ChangeJobsResponse> MoveJobs(MoveJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateName("queue", request.Queue));
            return ChangeJobsAsync(
                request.Namespace, request.Ids, context,
                (ns, jobs) => new MoveJobs(ns, jobs, request.Queue) { IsForced = request.Force });
        });

    public override Task<ChangeJobsResponse> DeleteJobs(DeleteJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeJobsAsync(
            request.Namespace, request.Ids, context, static (ns, jobs) => new DeleteJobs(ns, jobs), canRunJobs: false));

    // Returns the requested due time or delay. A time in the past is treated as now, as it is when submitting a job.
    private static (long DueMs, bool IsDelay) ParseDueTime(RescheduleJobsRequest request, long epochUnixMs)
    {
        switch (request.WhenCase)
        {
            case RescheduleJobsRequest.WhenOneofCase.Due:
                ThrowIf(FieldValidator.ValidateTime("due", request.Due));
                return (Math.Max(0, Times.ToMsRoundedUp(request.Due) - epochUnixMs), false);
            case RescheduleJobsRequest.WhenOneofCase.Delay:
                ThrowIf(Times.IsValid(request.Delay) ? null : ApiErrors.InvalidField("delay", "invalid duration."));
                return (Math.Max(0, Times.ToMsRoundedUp(request.Delay)), true);
            default:
                return (0, true);
        }
    }

    private async Task<ChangeJobsResponse> ChangeJobsAsync(
        string requestedNamespace, RepeatedField<string> ids, ServerCallContext context,
        Func<string, JobRef[], Command> command, bool canRunJobs = true)
    {
        var ns = RequestDefaults.NamespaceOrDefault(requestedNamespace);
        RequestDefaults.ValidateItemCount("ids", ids.Count);
        var (authErrors, restrictions) =
            await _authorizer.AuthorizeJobChangesAsync(
                Caller.FromContext(context), ns, ids, canRunJobs, context.CancellationToken);
        var errors = ids.Select((id, i) => FieldValidator.ValidateId($"ids[{i}]", id) ?? authErrors[i]).ToArray();
        string[] validIds = [.. ids.Where((_, i) => errors[i] is null)];
        var (itemResults, proposed) = (new Queue<ItemResult>(), (Command?)null);
        if (validIds.Length > 0)
        {
            proposed = command(ns, [.. validIds.Select(static id => new JobRef(Encoding.UTF8.GetBytes(id)))]);
            var applied = await node.ProposeAsync(
                Caller.FromContext(context), proposed with { Restrictions = restrictions });
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, ns));
            itemResults = new Queue<ItemResult>(applied.Result.Items);
        }

        var response = new ChangeJobsResponse();
        var namespaceErrors = node.CreateNamespaceErrors(ns);
        for (var i = 0; i < errors.Length; i++)
        {
            response.Results.Add(ToJobResult(ids[i], errors[i], itemResults, namespaceErrors, proposed));
        }

        return response;
    }

    private static string ExplainInvalidState(RunState state, Command? command) => (state, command) switch
    {
        (RunState.Leased, _) => "a worker is running it. Wait for it to finish, or cancel it",
        (RunState.Scheduled, RequeueJobs { StartsOver: true }) =>
            "it is suspended, so it cannot start over. First pause its queue and reschedule the job to now",
        (RunState.Scheduled, _) =>
            "it is waiting for its children or for capacity, and then continues by itself. To see why it waits, run: "
            + "schedctl job get",
        (RunState.Succeeded, _) => "its parent may still read its result. Delete or cancel the parent first",
        (_, Engine.MoveJobs) => "it is dead. Requeue it first. To move it before it runs, pause its queue until then",
        (RunState.Unknown, RequeueJobs { AllowDuplicateRun: false } or RescheduleJobs { AllowDuplicateRun: false }) =>
            "its worker was lost, and it may have already run. To run it again, set allow_duplicate_run "
            + "(--allow-duplicate-run)",
        _ => "its parent has already acted on its outcome, or is being cancelled. To run it again, start the parent "
            + "over: schedctl job requeue --start-over",
    };

    private static ChangeResult ToJobResult(
        string id, ApiError? error, Queue<ItemResult> itemResults, NamespaceErrors rejections, Command? command)
    {
        var result = error is null ? itemResults.Dequeue() : default;
        error ??= result.Code switch
        {
            ResultCode.InvalidState => InvalidJobState(id, result.State, ExplainInvalidState(result.State, command)),
            ResultCode.AlreadyFinished => ApiErrors.JobAlreadyFinished(id, result.State),
            ResultCode.UniqueConflict => ApiErrors.UniqueKeyTaken(id),
            _ => rejections.FromResultCode(result.Code, id, (command as MoveJobs)?.Queue ?? ""),
        };
        return error is null
            ? new ChangeResult { Changed = new ChangedJob { Id = id, State = (JobState)result.State } }
            : new ChangeResult { Error = error.ToItemError() };
    }
}
