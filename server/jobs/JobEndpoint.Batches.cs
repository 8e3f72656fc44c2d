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
    private readonly BatchRateTracker _batchRateTracker = new();

    public override Task<Batch> OpenBatch(OpenBatchRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (ns, caller) = (RequestDefaults.NamespaceOrDefault(request.Namespace), Caller.FromContext(context));
            ThrowIf(FieldValidator.ValidateText("name", request.Name, FieldRanges.OpenBatchRequest.NameLength)
                | (request.Name.Contains('/', StringComparison.Ordinal)
                    ? InvalidField("name", "it contains a slash, which is the separator in the batch's job IDs.")
                    : null)
                | JobRequestConverter.ValidateFollowUp("on_success", request.OnSuccess)
                | JobRequestConverter.ValidateFollowUp("on_finish", request.OnFinish));
            var job = new V1.JobSpec
            {
                Id = request.Name,
                Type = "batch",
                OnSuccess = request.OnSuccess,
                OnDead = request.OnFinish,
            };

            // An operator may continue any batch. Other callers get one error for all batches that are not theirs.
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var requests = new JobRequestConverter(epoch, caller, ns, node.FeatureLevel) { ContentHashOwnerId = 0 };
            ThrowIf(requests.ValidateAndConvert(job, "batch", out var spec));
            ThrowIf(await _precheck.GetOpenBatchRejectionAsync(ns, request.Name, context.CancellationToken));
            var open = new OpenBatch(ns, spec with { QueueIndex = 0 })
            {
                HasCommand = ShellJobDetector.HasCommandFollowUp(spec.Spec),
            };
            var opened = await ProposeBatchChangeAsync(open, ns, request.Name, context);
            ThrowIf(FindBatchOrNull(ns, request.Name) is { } batch && !await CanUseBatchAsync(batch, ns, caller)
                ? BatchExists(request.Name)
                : null);
            return opened;
        });

    public override Task<Batch> CloseBatch(CloseBatchRequest request, ServerCallContext context) =>
        CloseOrAcceptBatchAsync(request.Namespace, request.Name, ns => new CloseBatch(ns, request.Name), context);

    public override Task<Batch> CancelBatch(CancelBatchRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            var batch = await GetAuthorizedBatchAsync(ns, request.Name, Caller.FromContext(context));
            var close = new CloseBatch(ns, request.Name)
            {
                Cancel = Engine.StartBulkOperation.ForBatchCancellation(ns, batch),
                Restrictions = new() { MaxAuthorizedSeq = batch.Number },
            };
            return await ProposeBatchChangeAsync(close, ns, request.Name, context);
        });

    public override Task<Batch> AcceptBatch(AcceptBatchRequest request, ServerCallContext context) =>
        CloseOrAcceptBatchAsync(request.Namespace, request.Name, ns => new AcceptBatch(ns, request.Name), context);

    public override Task<Batch> GetBatch(GetBatchRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            if (request.Wait is not null)
            {
                return await WaitForBatchAsync(request, context);
            }

            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var caller = Caller.FromContext(context);
            var batch = await GetAuthorizedBatchAsync(ns, request.Name, caller, isRead: true);
            var message = (await ToMessagesWithRateAndKeyAsync([batch], ns, epoch, caller))[0];
            message.AwaitedBy.Add(
                await new WaitReader(node).ListWaiterIdsAsync(new WaitTarget(batch.Number, IsBatch: true), caller));
            return message;
        });

    public override Task<ListBatchesResponse> ListBatches(ListBatchesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (ns, cursor) = (
                RequestDefaults.NamespaceOrDefault(request.Namespace),
                RequestDefaults.ParsePageToken(request.PageToken));
            var size = RequestDefaults.PageSizeOrDefault(request.PageSize);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var found = node.Host.Read(engine => engine.Batches.List(
                RequestDefaults.GetNamespaceId(engine, ns),
                cursor.PrimaryPosition == 0 ? long.MaxValue : cursor.PrimaryPosition, size));
            var caller = Caller.FromContext(context);
            var isVisible = caller.IsLimitedToOwnJobs
                ? await node.RecordReader.SelectJobsAsync(
                    found.Select(static batch => batch.Number), record => record.Seq > 0 && caller.CanSeeJob(in record))
                : null;
            BatchView[] visible = [.. found.Where(batch => isVisible?[batch.Number] ?? true)];
            var messages = await ToMessagesWithRateAndKeyAsync(visible, ns, epoch, caller);
            return new ListBatchesResponse
            {
                Batches = { messages },
                NextPageToken = found.Count < size ? "" : new SearchCursor(0, found[^1].Number).ToPageToken(),
            };
        });

    /// <summary>
    /// Proposes a command that can trigger the batch's follow-up jobs, after checking that the caller is allowed to run
    /// those jobs.
    /// </summary>
    private Task<Batch> CloseOrAcceptBatchAsync(
        string requestedNamespace, string name, Func<string, Command> command, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(requestedNamespace);
            await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            var batch = await GetAuthorizedBatchAsync(ns, name, Caller.FromContext(context));
            ThrowIf(Caller.FromContext(context).CheckCommandRole(batch.HasCommandFollowUp, ns));
            var change = command(ns) with { Restrictions = new() { MaxAuthorizedSeq = batch.Number } };
            return await ProposeBatchChangeAsync(change, ns, name, context);
        });

    private async Task<Batch> ProposeBatchChangeAsync(Command change, string ns, string name, ServerCallContext context)
    {
        var applied = await node.ProposeAsync(Caller.FromContext(context), change);
        ThrowIf(applied.Result.Code switch
        {
            ResultCode.Duplicate => null,
            ResultCode.AlreadyFinished => BatchAlreadySucceeded(name),
            ResultCode.InvalidState => CannotAcceptBatch(name, FindBatchOrNull(ns, name) switch
            {
                { Stage: BatchStage.Cancelled } => "it was cancelled",
                { Stage: BatchStage.Open, BelongsToScheduleRun: false } => "it is open. Close it first",
                { LiveJobCount: > 0 and var live } =>
                    $"{live:N0} of its jobs have not finished. Wait for them, or cancel them",
                _ => "the schedule run that owns it has not succeeded. Requeue that job, or trigger the schedule",
            }),
            var code => node.CreateNamespaceErrors(ns).FromResultCode(code, name, ""),
        });
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        return node.Host.Read(engine => engine.Batches.Find(applied.Result.ReturnValue)) is { } batch
            ? ToMessage(batch, ns, epoch)
            : throw ApiErrors.FromResultCode(ResultCode.BatchNotFound, name)!.ToException();
    }

    /// <summary>
    /// Rejects the jobs that the caller may not add to their batches, and sets the submission's restrictions. Opens a
    /// schedule run's batch on first use.
    /// </summary>
    private async ValueTask AuthorizeBatchesAsync(Submission submission, CancellationToken token)
    {
        var (ns, caller, jobs) = (submission.Namespace, submission.Caller, submission.Jobs);
        var batches = submission.FindOpen(static job => job.Batch.Length > 0).ToLookup(i => jobs[i].Batch);
        if (batches.Any(added => FindBatchOrNull(ns, added.Key) is null))
        {
            await node.Runtime.ReadBarrierAsync(token);
        }

        submission.Restrictions = caller.GetRestrictions(ns, batches.Count == 0 ? null : node.LastJobSeq);
        foreach (var added in batches)
        {
            var name = added.Key;
            var error = FindBatchOrNull(ns, name) is null
                ? await OpenScheduleRunBatchAsync(ns, name, caller, token)
                : null;
            var batch = FindBatchOrNull(ns, name);
            if (batch is not null && !IsWorkerForBatch(batch, ns, caller) && !await CanUseBatchAsync(batch, ns, caller))
            {
                error = BatchNotFound(name);
            }

            foreach (var i in added)
            {
                if ((error ?? caller.CheckCommandRole(RequiresCommandRole(batch, jobs[i]), ns)) is { } rejection)
                {
                    submission.Reject(i, rejection);
                }
            }
        }
    }

    // The first job sets the default queue for the batch's follow-ups. A job's own follow-up may replace any job of the
    // batch, and so end it early.
    private static bool RequiresCommandRole(BatchView? batch, V1.JobSpec job) =>
        batch is { HasCommandFollowUp: true } && (batch.FirstJobSeq == 0 || HasReplacingFollowUp(job));

    private static bool HasReplacingFollowUp(V1.JobSpec job) => Array.Exists(
        [job.OnSuccess, job.OnDead],
        static next => next is not null
            && (next.Unique?.OnConflict is V1.UniqueConflict.Replace or V1.UniqueConflict.Latest
                || HasReplacingFollowUp(next)));

    /// <summary>
    /// Opens a schedule run's batch, which is named after the run's job ID. Does nothing if there is no such run.
    /// Returns the error for the batch's jobs if the caller cannot open it, and throws if the cluster is at a limit.
    /// </summary>
    private async Task<ApiError?> OpenScheduleRunBatchAsync(
        string ns, string name, Caller caller, CancellationToken token)
    {
        var run = await _jobLookup.FindRecordAsync(ns, name);
        if (run.Occurrence is null)
        {
            return null;
        }

        // The batch will have the run's sequence number, so the engine could not tell that it is new.
        if (!IsOwnerOrOperator(in run, ns, caller) && !caller.Principal.CanLeaseFromQueue(
            ns, node.Host.Read(engine => engine.Queues.GetView(run.QueueId).Name)))
        {
            return BatchNotFound(name);
        }

        var open = new OpenBatch(ns, new NewJob { Id = Encoding.UTF8.GetBytes(name) })
        {
            Run = run.Seq,
            HasCommand = ShellJobDetector.HasCommandFollowUp(run.Spec),
        };
        if (caller.CheckCommandRole(open.HasCommand, ns) is { } denied)
        {
            return denied;
        }

        ThrowIf(await _precheck.GetOpenBatchRejectionAsync(ns, name, token));
        var code = (await node.ProposeAsync(caller, open)).Result.Code;
        ThrowIf(code is ResultCode.TooManyBatches ? ApiErrors.FromResultCode(code, name) : null);

        // If the run is requeued, its batch could open before the jobs are applied, without a check of their roles.
        return code is ResultCode.BatchDone || (code is ResultCode.BatchNotFound && open.HasCommand)
            ? ApiErrors.FromResultCode(code, name)
            : null;
    }

    private BatchView? FindBatchOrNull(string ns, string name) => node.Host.Read(engine =>
        engine.Namespaces.TryGetNumber(ns, out var number) ? engine.Batches.Find(number, name) : null);

    // Whether the caller is a worker for the batch, meaning that it may lease from the first job's queue. Such a worker
    // may read the batch and add jobs, but not otherwise change it.
    private static bool IsWorkerForBatch(BatchView batch, string ns, Caller caller) =>
        batch.FirstJobSeq != 0 && caller.Principal.CanLeaseFromQueue(ns, batch.FirstJobQueueName);

    private static bool IsOwnerOrOperator(in JobRecord record, string ns, Caller caller) =>
        caller.HasOperateRole(ns) || caller.IsOwner(JobBody.Read(record.Spec.Body).Owner);

    private async Task<bool> CanUseBatchAsync(BatchView batch, string ns, Caller caller) =>
        caller.HasOperateRole(ns) || IsOwnerOrOperator(await node.RecordReader.ReadJobAsync(batch.Number), ns, caller);

    private async Task<BatchView> GetAuthorizedBatchAsync(string ns, string name, Caller caller, bool isRead = false)
    {
        var found = node.Host.Read(engine => engine.Batches.Find(RequestDefaults.GetNamespaceId(engine, ns), name));

        // Callers that may only access their own jobs get "not found" for another caller's batch.
        return found is not null && (!caller.IsLimitedToOwnJobs || (isRead && IsWorkerForBatch(found, ns, caller))
            || await CanUseBatchAsync(found, ns, caller))
            ? found
            : throw ApiErrors.FromResultCode(ResultCode.BatchNotFound, name)!.ToException();
    }

    private async Task<Batch[]> ToMessagesWithRateAndKeyAsync(
        BatchView[] batches, string ns, long epochUnixMs, Caller caller)
    {
        // The rates are measured before the store is read, while the views are still current.
        var messages = Array.ConvertAll(batches, batch =>
        {
            var message = ToMessage(batch, ns, epochUnixMs);
            message.Rate = _batchRateTracker.MeasureRate(batch, node.Runtime.NowMs, epochUnixMs);
            return message;
        });
        var keysBySeq = await node.RecordReader.SelectJobsAsync(
            batches.Select(static batch => batch.FirstJobSeq).Where(static seq => seq != 0),
            job => job.Seq > 0 && caller.CanSeeJob(in job) ? Encoding.UTF8.GetString(job.Spec.Key.Span) : "");
        foreach (var (batch, message) in batches.Zip(messages))
        {
            message.Key = batch.FirstJobSeq == 0 ? "" : keysBySeq[batch.FirstJobSeq];
        }

        return messages;
    }

    private static Batch ToMessage(BatchView batch, string ns, long epochUnixMs) => new()
    {
        Namespace = ns,
        Name = batch.Name,
        State = (BatchState)batch.Stage,
        Queue = batch.FirstJobQueueName,
        Jobs = batch.JobCount,
        Unfinished = batch.LiveJobCount,
        Finished =
        {
            batch.FinishedCountsByState.Index().Where(static ended => ended.Item > 0)
                .Select(static ended => new StateCount { State = (JobState)ended.Index, Count = ended.Item }),
        },
        Rejected = batch.RejectedFollowUpCount,
        Failed = batch.HasFailed,
        Accepted = batch.IsFailureAccepted,
        OpenedBy = batch.OpenedBy,
        OpenedAt = Times.ToTimestamp(epochUnixMs, batch.OpenedAtMs),
        LastAddedAt = batch.LastJobAddedAtMs == 0 ? null : Times.ToTimestamp(epochUnixMs, batch.LastJobAddedAtMs),
        FinishedAt = batch.CompletedAtMs == 0 ? null : Times.ToTimestamp(epochUnixMs, batch.CompletedAtMs),
        WaitReason = batch switch
        {
            { Stage: BatchStage.Open, BelongsToScheduleRun: true } =>
                "Its first job has not finished and can still add jobs.",
            { Stage: BatchStage.Open, LiveJobCount: 0, JobCount: > 0 } =>
                "All its jobs have finished. Follow-up jobs do not start until it is closed.",
            { Stage: BatchStage.Open } => "It is open: more jobs can be added.",
            { HasFailed: true } =>
                $"It has failed: {BatchFailure.DescribeCauses(batch)}. {BatchFailure.DescribeRemedy(batch)}",
            _ => "",
        },
    };
}
