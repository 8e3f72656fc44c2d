using System.Buffers;
using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Format;
using static Sched.Server.Requests.ApiErrors;
using ScheduleChange = Sched.Engine.ScheduleChange;

namespace Sched.Server.Schedules;

/// <summary>Manually started runs: triggers and backfills.</summary>
internal sealed partial class ScheduleEndpoint
{
    // A client that backfills until now has its own clock.
    private const long MaxBackfillEndAheadMs = 60_000;

    private const int BackfillsPerDelete = 100;

    private readonly SubmitPrecheck _precheck = new(node);

    private async Task<SubmitJobResponse> TriggerAsync(
        TriggerScheduleRequest request, ServerCallContext context, int attempt = 1)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        ThrowIf(ScheduleRequestConverter.ValidateName("name", request.Name)
            ?? ValidateOperationId(request.OperationId));
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var (_, revision, queue) =
            await _authorizer.GetAuthorizedAsync(Caller.FromContext(context), ns, request.Name, canRun: true);
        var id = NameOperation(request.Name, "trigger", request.OperationId);
        var payload = request.HasPayload ? request.Payload.ToByteArray() : null;
        ThrowIf(JobRequestConverter.CheckEncodingAtLevel(EncodedValue.IsEncoded(payload), node.FeatureLevel));
        var job = new NewJob
        {
            Id = Encoding.UTF8.GetBytes(id),
            ContentHash = ContentHash.ComputeForTrigger(payload),
            DueIsDelay = true,
            TriggeredScheduleName = Encoding.UTF8.GetBytes(request.Name),
            Spec = payload is null
                ? revision.Spec
                : OverridePayload(revision.Spec, payload, Caller.FromContext(context), ns),
        };
        ThrowIf((await _precheck.GetSubmitRejectionsAsync(
            ns, [job], _precheck.GetSubmitRejection(ns), context.CancellationToken))[0]);
        var applied = await node.ProposeAsync(
            Caller.FromContext(context), new SubmitJobs(ns, [queue], [job])
            {
                Restrictions = new() { MaxAuthorizedSeq = revision.Seq },
            });
        var result = applied.Result.Items[0];
        if (result.Code == ResultCode.ChangedConcurrently && attempt < MaxProposalAttempts)
        {
            return await TriggerAsync(request, context, attempt + 1);
        }

        if (result.Code == ResultCode.InvalidState)
        {
            var run = await node.RecordReader.ReadJobAsync(result.RunSeq);
            throw MaxConcurrentRunsReached(request.Name, run.FormatId()).ToException();
        }

        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(
            result.Code, result.Code == ResultCode.ScheduleNotFound ? request.Name : id, queue));
        var isDuplicate = result.Code == ResultCode.Duplicate;
        var dueMs = isDuplicate ? await ReadFirstDueMsAsync(result.RunSeq, id, revision.Spec) : result.DueMs;
        return new SubmitJobResponse
        {
            Id = id,
            Duplicate = isDuplicate,
            State = (JobState)result.State,
            RetrySafe = true,
            DueAt = Times.ToTimestamp(epoch, dueMs),
            Revision = applied.LogIndex,
        };
    }

    // A run of another owner is that of an earlier schedule with this name.
    private async Task<long> ReadFirstDueMsAsync(long seq, string id, Engine.JobSpec current)
    {
        var first = (await node.RecordReader.ReadJobsAsync([seq]))[0];
        ThrowIf(first.Seq > 0 && JobBody.Read(first.Spec.Body).Owner != JobBody.Read(current.Body).Owner
            ? InvalidField("operation_id", $"the run '{id}' of an earlier schedule has used it. Choose another one.")
            : null);
        return first.DueMs;
    }

    // Whoever chooses the payload submits a job, and needs the roles for that.
    private Engine.JobSpec OverridePayload(Engine.JobSpec job, byte[] input, Caller caller, string ns)
    {
        ThrowIf(caller.Principal.HasRole(Role.Submit, ns)
            ? caller.CheckCommandRole(ShellJobDetector.HasCommand(job), ns)
            : AuthErrors.PermissionDenied(caller.Principal, Role.Submit, ns));
        var body = JobBody.Read(job.Body);
        var payload = ReplaceJobInput(input, body);
        var bytes = JobRequestConverter.GetTotalPayloadBytes(JobMapper.ToSpecMessage(job, ""))
            - body.Payload.Length + payload.Length;
        ThrowIf(bytes > FieldRanges.JobSpec.PayloadLength.Max ? PayloadTooLarge("payload", bytes) : null);
        ThrowIf(JobRequestConverter.CheckPayloadBytesAtLevel(bytes, node.FeatureLevel));
        var output = new ArrayBufferWriter<byte>();
        (body with { Payload = payload }).Write(output);
        return job with { Body = output.WrittenMemory };
    }

    private static byte[] ReplaceJobInput(byte[] input, JobBody body)
    {
        try
        {
            return JobInput.Replace(body.ContentType, body.Payload.Span, input);
        }
        catch (FormatException error)
        {
            throw InvalidField("payload", error.Message).ToException();
        }
    }

    private async Task<BackfillScheduleResponse> BackfillAsync(
        BackfillScheduleRequest request, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        ThrowIf(ScheduleRequestConverter.ValidateName("name", request.Name) | ValidateOperationId(request.OperationId)
            | FieldValidator.ValidateRange(
                "max_concurrency", request.MaxConcurrency, FieldRanges.BackfillScheduleRequest.MaxConcurrency));
        if (request.From is null || request.To is null || !Times.IsValid(request.From) || !Times.IsValid(request.To)
            || request.From >= request.To)
        {
            throw InvalidField("from", "'from' and 'to' must be valid times, with 'from' earlier.").ToException();
        }

        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        if (Times.ToMsRoundedUp(request.To) > epoch + node.Runtime.NowMs + MaxBackfillEndAheadMs)
        {
            throw InvalidField("to", $"{request.To.ToDateTimeOffset():u} is more than a minute in the future. Use the "
                + "current time or an earlier one; the schedule itself runs the future occurrences.").ToException();
        }

        var caller = Caller.FromContext(context);
        var (_, revision, queue) = await _authorizer.GetAuthorizedAsync(caller, ns, request.Name, canRun: true);
        var name = NameOperation(request.Name, "backfill", request.OperationId);
        var requests = new ScheduleRequestConverter(epoch, ns, node.TimeZones, caller);
        var spec = requests.CreateBackfillSpec(in revision, name, request, node.Runtime.NowMs);
        ThrowIf(_scheduleLookup.FindScheduleView(ns, name)?.ContentHash == spec.Job.ContentHash
            ? null
            : node.GetNewWorkRejection(ns));
        var applied = await node.ProposeAsync(caller, new PutSchedules(ns, [queue], [spec])
        {
            Call = caller.RequestNumber,
        });
        ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, ns));
        var code = applied.Result.Items[0].Code;
        ThrowIf(code == ResultCode.RevisionConflict
            ? BackfillIdReused(request.OperationId, name)
            : node.CreateNamespaceErrors(ns).FromResultCode(code, name, queue));
        if (_scheduleLookup.FindScheduleView(ns, request.Name) is null)
        {
            // A concurrent delete of the schedule may have missed this backfill.
            await ChangeSchedulesAsync(new() { Namespace = ns, Names = { name } }, ScheduleChange.Delete, context);
        }

        return new BackfillScheduleResponse { Name = name };
    }

    /// <summary>
    /// Deletes the backfills of deleted schedules, and stores any failure in the schedule's result. This includes
    /// missing schedules, so that a retry completes an interrupted delete.
    /// </summary>
    private async Task DeleteBackfillsAsync(
        string ns, string[] names, ScheduleResult[] results, ScheduleChange change,
        ServerCallContext context)
    {
        var notFound = GetReasonName(ErrorReason.ScheduleNotFound);
        var deleted = Enumerable.Range(0, names.Length)
            .Where(i => !names[i].Contains('/', StringComparison.Ordinal))
            .Where(i => results[i].Changed is { Superseded: false }
                || (results[i].Error?.Reason == notFound && _scheduleLookup.FindScheduleView(ns, names[i]) is null))
            .ToList();
        if (deleted.Count > 0)
        {
            await _scheduleLookup.UpdateIndexAsync(ns, Caller.FromContext(context));
        }

        foreach (var i in deleted)
        {
            var backfills = await _scheduleLookup.ListBackfillNamesAsync(ns, names[i]);
            foreach (var chunk in backfills.Chunk(BackfillsPerDelete))
            {
                var response = await ChangeSchedulesAsync(new() { Namespace = ns, Names = { chunk } }, change, context);
                results[i] = response.Results
                    .FirstOrDefault(each => each.Error is { } error && error.Reason != notFound, results[i]);
            }

            // Each search takes a millisecond in a namespace with a million schedules.
            await node.Scheduler.YieldAsync();
        }
    }

    private static ApiError? ValidateOperationId(string id) => FieldValidator.ValidateId("operation_id", id);

    // The ID of a triggered run, or the name of a backfill. An operation ID that would make it too long is hashed.
    private static string NameOperation(string schedule, string kind, string id)
    {
        var name = $"{schedule}/{kind}-{id}";
        return name.EnumerateRunes().Count() <= Engine.Limits.MaxJobIdChars
            ? name
            : $"{schedule}/{kind}-{ContentHash.HashBytes(Encoding.UTF8.GetBytes(id)):x16}";
    }
}
