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
    // 10,000 years, like a protobuf duration. No sum with it overflows.
    private const long MaxDueOffsetMs = 315_576_000_000_000;

    public override Task<ChangeJobsResponse> RequeueJobs(RequeueJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeJobsAsync(
            request.Namespace, request.Ids, context,
            (ns, jobs, _) => new RequeueJobs(ns, jobs, request.AllowDuplicateRun) { StartsOver = request.StartOver }));

    public override Task<ChangeJobsResponse> RescheduleJobs(RescheduleJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var (dueMs, isDelay) = ParseDueTime(request, epoch);
            ThrowIf(ValidateDueOffsets(request));

            // A time in the past is treated as now, as it is when submitting a job.
            return await ChangeJobsAsync(
                request.Namespace, request.Ids, context,
                (ns, jobs, offsetMs) =>
                    new RescheduleJobs(ns, jobs, Math.Max(0, dueMs + offsetMs), isDelay, request.AllowDuplicateRun)
                    {
                        IsByOwner = Caller.FromContext(context).IsLimitedToOwnJobs,
                    },
                dueOffsetsMs: request.DueOffsetsMs);
        });

    public override Task<ChangeJobsResponse> MoveJobs(MoveJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateName("queue", request.Queue));
            return ChangeJobsAsync(
                request.Namespace, request.Ids, context,
                (ns, jobs, _) => new MoveJobs(ns, jobs, request.Queue) { IsForced = request.Force });
        });

    public override Task<ChangeJobsResponse> DeleteJobs(DeleteJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeJobsAsync(
            request.Namespace, request.Ids, context, static (ns, jobs, _) => new DeleteJobs(ns, jobs),
            canRunJobs: false));

    // Returns the requested due time or delay, which may be negative.
    private static (long DueMs, bool IsDelay) ParseDueTime(RescheduleJobsRequest request, long epochUnixMs)
    {
        switch (request.WhenCase)
        {
            case RescheduleJobsRequest.WhenOneofCase.Due:
                ThrowIf(FieldValidator.ValidateTime("due", request.Due));
                return (Times.ToMsRoundedUp(request.Due) - epochUnixMs, false);
            case RescheduleJobsRequest.WhenOneofCase.Delay:
                ThrowIf(Times.IsValid(request.Delay) ? null : ApiErrors.InvalidField("delay", "invalid duration."));
                return (Times.ToMsRoundedUp(request.Delay), true);
            default:
                return (0, true);
        }
    }

    private static ApiError? ValidateDueOffsets(RescheduleJobsRequest request) =>
        request.DueOffsetsMs.Count is > 0 and var count && count != request.Ids.Count
            ? InvalidField("due_offsets_ms", $"it has {count} values for {request.Ids.Count} IDs.")
        : request.DueOffsetsMs.Any(static ms => ms is < 0 or > MaxDueOffsetMs)
            ? InvalidField("due_offsets_ms", $"each value must be between 0 and {MaxDueOffsetMs:N0}.")
        : null;

    // Each run of adjacent jobs with the same due offset is one command.
    private async Task<ChangeJobsResponse> ChangeJobsAsync(
        string requestedNamespace, RepeatedField<string> ids, ServerCallContext context,
        Func<string, JobRef[], long, Command> command, bool canRunJobs = true, RepeatedField<long>? dueOffsetsMs = null)
    {
        var (ns, caller) = (RequestDefaults.NamespaceOrDefault(requestedNamespace), Caller.FromContext(context));
        RequestDefaults.ValidateItemCount("ids", ids.Count);
        var (authErrors, restrictions) =
            await _authorizer.AuthorizeJobChangesAsync(caller, ns, ids, canRunJobs, context.CancellationToken);
        var errors = ids.Select((id, i) => FieldValidator.ValidateId($"ids[{i}]", id) ?? authErrors[i]).ToArray();
        var parts = new List<(long OffsetMs, List<JobRef> Jobs)>();
        foreach (var i in Enumerable.Range(0, ids.Count).Where(i => errors[i] is null))
        {
            var offsetMs = dueOffsetsMs is { Count: > 0 } ? dueOffsetsMs[i] : 0;
            if (parts.Count == 0 || parts[^1].OffsetMs != offsetMs)
            {
                parts.Add((offsetMs, []));
            }

            parts[^1].Jobs.Add(new JobRef(Encoding.UTF8.GetBytes(ids[i])));
        }

        var commands = parts.ConvertAll(
            part => command(ns, [.. part.Jobs], part.OffsetMs) with { Restrictions = restrictions });
        var results = Array.ConvertAll(await node.ProposeAllAsync(caller, commands), static applied => applied.Result);

        // Once a command has been applied, the rejection of another must not fail the whole request.
        ThrowIf(results is [var first, ..] && Array.TrueForAll(results, each => each.Code == first.Code)
            ? ApiErrors.FromResultCode(first.Code, ns)
            : null);
        var itemResults = new Queue<ItemResult>(results.SelectMany((result, i) => result.Code == ResultCode.Done
            ? result.Items
            : Enumerable.Repeat(new ItemResult(result.Code), parts[i].Jobs.Count)));
        var (response, namespaceErrors) = (new ChangeJobsResponse(), node.CreateNamespaceErrors(ns));
        for (var i = 0; i < errors.Length; i++)
        {
            response.Results.Add(
                ToJobResult(ids[i], errors[i], itemResults, namespaceErrors, commands.FirstOrDefault()));
        }

        return response;
    }

    private string ExplainInvalidState(in ItemResult result, Command? command) => (result.State, command) switch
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
        _ when IsUngroupedParent(result.RunSeq) =>
            "it has submitted children under Sched 1.0.0-rc.1, and its handler may submit them again. Check them, and "
            + "then set allow_duplicate_run (--allow-duplicate-run)",
        _ => "its parent has already acted on its outcome, or is being cancelled. To run it again, start the parent "
            + "over: schedctl job requeue --start-over",
    };

    private bool IsUngroupedParent(long seq) =>
        node.Host.Read(engine => engine.SavedStates.Find(seq)) is { HasUngroupedChildren: true };

    private ChangeResult ToJobResult(
        string id, ApiError? error, Queue<ItemResult> itemResults, NamespaceErrors rejections, Command? command)
    {
        var result = error is null ? itemResults.Dequeue() : default;
        error ??= result.Code switch
        {
            ResultCode.InvalidState => InvalidJobState(id, result.State, ExplainInvalidState(in result, command)),
            ResultCode.AlreadyFinished => ApiErrors.JobAlreadyFinished(id, result.State),
            ResultCode.UniqueConflict => ApiErrors.UniqueKeyTaken(id),
            _ => rejections.FromResultCode(result.Code, id, (command as MoveJobs)?.Queue ?? ""),
        };
        return error is null
            ? new ChangeResult { Changed = new ChangedJob { Id = id, State = (JobState)result.State } }
            : new ChangeResult { Error = error.ToItemError() };
    }
}
