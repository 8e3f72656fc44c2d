using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Format;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The batch RPCs.</summary>
internal sealed partial class JobEndpoint
{
    // The maximum length of a batch name. It is shorter than the job ID limit because the name is used as a prefix of
    // the batch's job IDs.
    private const int BatchNameCharsMax = 100;

    private readonly BatchRates _batchRates = new();

    public override Task<Batch> OpenBatch(OpenBatchRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (space, caller) = (RequestDefaults.Namespace(request.Namespace), Caller.Of(context));
            ThrowIf(FieldValidator.Name("name", request.Name) | (request.Name.Length > BatchNameCharsMax
                ? InvalidField("name", $"it has {request.Name.Length} characters; the limit is {BatchNameCharsMax}.")
                : request.Name.Contains('/', StringComparison.Ordinal)
                ? InvalidField("name", "it contains a slash, which is the separator in the batch's job IDs.")
                : null)
                | JobRequests.ValidateFollowUp("on_success", request.OnSuccess)
                | JobRequests.ValidateFollowUp("on_finish", request.OnFinish));
            var job = new V1.JobSpec
            {
                Id = request.Name,
                Type = "batch",
                OnSuccess = request.OnSuccess,
                OnDead = request.OnFinish,
            };

            // An operator may continue any batch. Other callers get one error for all batches that are not theirs.
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var requests = new JobRequests(epoch, caller, space) { HashOwner = 0 };
            ThrowIf(requests.Read(job, "batch", out var spec));
            ThrowIf(await _lookup.RejectionOfBatchAsync(space, request.Name, context.CancellationToken));
            var open = new OpenBatch(space, spec with { Queue = 0 })
            {
                HasCommand = ShellJobDetector.HasFollowUp(spec.Spec),
            };
            var opened = await ChangeBatchAsync(open, space, request.Name, context);
            ThrowIf(Look(space, request.Name) is { } batch && !await MayUseAsync(batch, space, caller)
                ? BatchExists(request.Name)
                : null);
            return opened;
        });

    public override Task<Batch> CloseBatch(CloseBatchRequest request, ServerCallContext context) =>
        ReleaseFollowUpsAsync(request.Namespace, request.Name, space => new CloseBatch(space, request.Name), context);

    public override Task<Batch> CancelBatch(CancelBatchRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var batch = await FindBatchAsync(space, request.Name, Caller.Of(context));
            var close = new CloseBatch(space, request.Name)
            {
                Cancel = Engine.StartBulkOperation.ForBatchCancellation(space, batch),
                Restrictions = new() { CheckedSeq = batch.Number },
            };
            return await ChangeBatchAsync(close, space, request.Name, context);
        });

    public override Task<Batch> AcceptBatch(AcceptBatchRequest request, ServerCallContext context) =>
        ReleaseFollowUpsAsync(request.Namespace, request.Name, space => new AcceptBatch(space, request.Name), context);

    public override Task<Batch> GetBatch(GetBatchRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            if (request.Wait is not null)
            {
                return await WaitForBatchAsync(request, context);
            }

            var space = RequestDefaults.Namespace(request.Namespace);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            return WithRate(await FindBatchAsync(space, request.Name, Caller.Of(context), isRead: true), space, epoch);
        });

    public override Task<ListBatchesResponse> ListBatches(ListBatchesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (space, place) =
                (RequestDefaults.Namespace(request.Namespace), RequestDefaults.Place(request.PageToken));
            var size = RequestDefaults.PageSize(request.PageSize);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var found = node.Host.Read(engine => engine.Batches.List(
                RequestDefaults.NumberOf(engine, space), place.First == 0 ? long.MaxValue : place.First, size));
            var caller = Caller.Of(context);
            var isSeen = caller.IsOwnOnly
                ? await node.Readers.SelectJobsAsync(
                    found.Select(static batch => batch.Number), record => record.Seq > 0 && caller.Sees(in record))
                : null;
            return new ListBatchesResponse
            {
                Batches =
                {
                    found.Where(batch => isSeen?[batch.Number] ?? true).Select(batch => WithRate(batch, space, epoch)),
                },
                NextPageToken = found.Count < size ? "" : new SearchCursor(0, found[^1].Number).ToToken(),
            };
        });

    /// <summary>
    /// Proposes a command that can trigger the batch's follow-up jobs, after checking that the caller is allowed to run
    /// those jobs.
    /// </summary>
    private Task<Batch> ReleaseFollowUpsAsync(
        string requestedNamespace, string name, Func<string, Command> command, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(requestedNamespace);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var batch = await FindBatchAsync(space, name, Caller.Of(context));
            ThrowIf(Caller.Of(context).RunError(batch.HasCommand, space));
            var change = command(space) with { Restrictions = new() { CheckedSeq = batch.Number } };
            return await ChangeBatchAsync(change, space, name, context);
        });

    private async Task<Batch> ChangeBatchAsync(Command change, string space, string name, ServerCallContext context)
    {
        var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, change);
        ThrowIf(applied.Result.Code switch
        {
            ResultCode.Duplicate => null,
            ResultCode.AlreadyFinished => NothingToCancel(name),
            ResultCode.InvalidState => CannotAccept(name, Look(space, name) switch
            {
                { Stage: BatchStage.Cancelled } => "it was cancelled",
                { Stage: BatchStage.Open, BelongsToRun: false } => "it is open. Close it first",
                { Live: > 0 and var live } => $"{live:N0} of its jobs have not finished. Wait for them, or cancel them",
                _ => "the schedule run that owns it has not succeeded. Requeue that job, or trigger the schedule",
            }),
            var code => node.ErrorsOf(space).Of(code, name, ""),
        });
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        return node.Host.Read(engine => engine.Batches.Find(applied.Result.Number)) is { } batch
            ? MessageOf(batch, space, epoch)
            : throw ApiErrors.Of(ResultCode.BatchNotFound, name)!.ToException();
    }

    /// <summary>
    /// Checks that the caller may add jobs to these batches, and returns the restrictions for the submission. Opens a
    /// schedule run's batch on first use.
    /// </summary>
    private async ValueTask<Restrictions> AuthorizeBatchesAsync(
        string space, IEnumerable<string> batches, Caller caller, CancellationToken token)
    {
        string[] names = [.. batches.Where(static name => name.Length > 0).Distinct()];
        if (names.Any(name => Look(space, name) is null))
        {
            await node.Runtime.BarrierAsync(token);
        }

        var restrictions = caller.RestrictionsIn(space, names.Length == 0 ? null : node.LastSeq);
        foreach (var name in names)
        {
            if ((Look(space, name) ?? await OpenOfRunAsync(space, name, caller, token)) is not { } batch)
            {
                continue;
            }

            var mayAdd = WorksOn(batch, space, caller) || await MayUseAsync(batch, space, caller);
            ThrowIf(mayAdd ? null : BatchNotFound(name));

            // The first job sets the default queue for the batch's follow-up jobs, so its submitter must be authorized
            // to run those follow-ups.
            ThrowIf(caller.RunError(batch is { FirstJob: 0, HasCommand: true }, space));
        }

        return restrictions;
    }

    /// <summary>
    /// Opens a schedule run's batch, which is named after the run's job ID. If there is no such run, only looks up the
    /// batch and returns null if it does not exist.
    /// </summary>
    private async Task<BatchView?> OpenOfRunAsync(string space, string name, Caller caller, CancellationToken token)
    {
        var run = await _lookup.FindRecordAsync(space, name);
        if (run.Occurrence is not null)
        {
            // The batch will have the run's sequence number, so the engine could not tell that it is new.
            var mayOpen = MayUse(in run, space, caller)
                || caller.Principal.MayTakeFrom(space, node.Host.Read(engine => engine.Queues.Get(run.Queue).Name));
            ThrowIf(mayOpen ? await _lookup.RejectionOfBatchAsync(space, name, token) : BatchNotFound(name));
            var open = new OpenBatch(space, new NewJob { Id = Encoding.UTF8.GetBytes(name) })
            {
                Run = run.Seq,
                HasCommand = ShellJobDetector.HasFollowUp(run.Spec),
            };
            var code = (await node.Runtime.ProposeAsync(caller.Text, open)).Result.Code;
            ThrowIf(code is ResultCode.BatchDone or ResultCode.TooManyBatches ? ApiErrors.Of(code, name) : null);
        }

        return Look(space, name);
    }

    private BatchView? Look(string space, string name) => node.Host.Read(engine =>
        engine.Namespaces.TryGet(space, out var number) ? engine.Batches.Find(number, name) : null);

    // Whether the caller is a worker for the batch, meaning that it may lease from the first job's queue. Such a worker
    // may read the batch and add jobs, but not otherwise change it.
    private static bool WorksOn(BatchView batch, string space, Caller caller) =>
        batch.FirstJob != 0 && caller.Principal.MayTakeFrom(space, batch.FirstQueue);

    private static bool MayUse(in JobRecord record, string space, Caller caller) =>
        caller.MayOperate(space) || caller.Owns(JobBody.Read(record.Spec.Body).Owner);

    private async Task<bool> MayUseAsync(BatchView batch, string space, Caller caller) =>
        caller.MayOperate(space) || MayUse(await node.Readers.ReadJobAsync(batch.Number), space, caller);

    private async Task<BatchView> FindBatchAsync(string space, string name, Caller caller, bool isRead = false)
    {
        var found = node.Host.Read(engine => engine.Batches.Find(RequestDefaults.NumberOf(engine, space), name));

        // Callers that may only access their own jobs get "not found" for another caller's batch.
        return found is not null && (!caller.IsOwnOnly || (isRead && WorksOn(found, space, caller))
            || await MayUseAsync(found, space, caller))
            ? found
            : throw ApiErrors.Of(ResultCode.BatchNotFound, name)!.ToException();
    }

    private Batch WithRate(BatchView batch, string space, long epochUnixMs)
    {
        var message = MessageOf(batch, space, epochUnixMs);
        message.Rate = _batchRates.Of(batch, node.Runtime.NowMs, epochUnixMs);
        return message;
    }

    private static Batch MessageOf(BatchView batch, string space, long epochUnixMs) => new()
    {
        Namespace = space,
        Name = batch.Name,
        State = (BatchState)batch.Stage,
        Queue = batch.FirstQueue,
        Jobs = batch.Members,
        Unfinished = batch.Live,
        Finished =
        {
            batch.Ended.Index().Where(static ended => ended.Item > 0)
                .Select(static ended => new StateCount { State = (JobState)ended.Index, Count = ended.Item }),
        },
        Rejected = batch.Rejected,
        Failed = batch.HasFailed,
        Accepted = batch.IsAccepted,
        OpenedBy = batch.OpenedBy,
        OpenedAt = Times.ToTimestamp(epochUnixMs, batch.OpenedMs),
        LastAddedAt = batch.AddedMs == 0 ? null : Times.ToTimestamp(epochUnixMs, batch.AddedMs),
        FinishedAt = batch.DoneMs == 0 ? null : Times.ToTimestamp(epochUnixMs, batch.DoneMs),
        WaitReason = batch switch
        {
            { Stage: BatchStage.Open, BelongsToRun: true } => "Its first job has not finished and can still add jobs.",
            { Stage: BatchStage.Open, Live: 0, Members: > 0 } =>
                "All its jobs have finished. Follow-up jobs do not start until it is closed.",
            { Stage: BatchStage.Open } => "It is open: more jobs can be added.",
            { HasFailed: true } => $"It has failed: {BatchFailure.Describe(batch)}. {BatchFailure.Remedy(batch)}",
            _ => "",
        },
    };
}
