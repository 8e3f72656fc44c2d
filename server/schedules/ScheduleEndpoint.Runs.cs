using System.Buffers;
using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Format;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Schedules;

/// <summary>Manually started runs: triggers and backfills.</summary>
internal sealed partial class ScheduleEndpoint
{
    // The maximum length of an operation ID, chosen so that "SCHEDULE/backfill-ID" is a valid name even for the longest
    // schedule name.
    private const int OperationIdCharsMax = 18;

    private readonly JobLookup _jobs = new(node);

    private async Task<SubmitJobResponse> TriggerAsync(
        TriggerScheduleRequest request, ServerCallContext context, int tries = 1)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        ThrowIf(ScheduleRequests.NameError("name", request.Name) ?? OperationError(request.OperationId));
        await node.Runtime.BarrierAsync(context.CancellationToken);
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var (_, revision, queue) = await _guard.FindAsync(Caller.Of(context), space, request.Name, runs: true);
        var id = $"{request.Name}/trigger-{request.OperationId}";
        var payload = request.HasPayload ? request.Payload.ToByteArray() : null;
        var job = new NewJob
        {
            Id = Encoding.UTF8.GetBytes(id),
            ContentHash = ContentHash.OfTrigger(payload),
            DueIsDelay = true,
            Schedule = Encoding.UTF8.GetBytes(request.Name),
            Spec = payload is null ? revision.Spec : WithPayload(revision.Spec, payload, Caller.Of(context), space),
        };
        ThrowIf((await _jobs.RejectionsAsync(space, [job], context.CancellationToken))[0]);
        var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, new SubmitJobs(space, [queue], [job])
        {
            Restrictions = new() { CheckedSeq = revision.Seq },
        });
        var result = applied.Result.Items[0];
        if (result.Code == ResultCode.ChangedConcurrently && tries < TriesMax)
        {
            return await TriggerAsync(request, context, tries + 1);
        }

        if (result.Code == ResultCode.InvalidState)
        {
            var run = await node.Readers.ReadJobAsync(result.Seq);
            throw NoCapacityForRun(request.Name, run.FormatId()).ToException();
        }

        ThrowIf(node.ErrorsOf(space).Of(
            result.Code, result.Code == ResultCode.ScheduleNotFound ? request.Name : id, queue));
        var isDuplicate = result.Code == ResultCode.Duplicate;
        var dueMs = isDuplicate ? (await node.Readers.ReadJobsAsync([result.Seq]))[0].DueMs : result.DueMs;
        return new SubmitJobResponse
        {
            Id = id,
            Duplicate = isDuplicate,
            State = (JobState)result.State,
            RetrySafe = true,
            DueAt = Times.ToTimestamp(epoch, dueMs),
            Revision = applied.Index,
        };
    }

    // Whoever chooses the payload submits a job, and needs the roles for that.
    private static Engine.JobSpec WithPayload(Engine.JobSpec job, byte[] input, Caller caller, string space)
    {
        ThrowIf(caller.Principal.May(Role.Submit, space)
            ? caller.RunError(ShellJobDetector.Has(job), space)
            : AuthErrors.PermissionDenied(caller.Principal, Role.Submit, space));
        var body = JobBody.Read(job.Body);
        var payload = PayloadWith(input, body);
        var bytes = JobRequests.PayloadsOf(JobMapper.SpecOf(job, "")) - body.Payload.Length + payload.Length;
        ThrowIf(bytes > Limits.PayloadBytesMax ? PayloadTooLarge("payload", bytes) : null);
        var output = new ArrayBufferWriter<byte>();
        (body with { Payload = payload }).Write(output);
        return job with { Body = output.WrittenMemory };
    }

    private static byte[] PayloadWith(byte[] input, JobBody body)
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
        var space = RequestDefaults.Namespace(request.Namespace);
        ThrowIf(ScheduleRequests.NameError("name", request.Name) | OperationError(request.OperationId)
            | PolicyValidator.Number("max_concurrency", request.MaxConcurrency, Limits.RunsPerSchedule));
        if (request.From is null || request.To is null || !Times.IsValid(request.From) || !Times.IsValid(request.To)
            || request.From >= request.To)
        {
            throw InvalidField("from", "'from' and 'to' must be valid times, with 'from' earlier.").ToException();
        }

        await node.Runtime.BarrierAsync(context.CancellationToken);
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        if (Times.CeilingMs(request.To) > epoch + node.Runtime.NowMs)
        {
            throw InvalidField("to", "it is in the future. A backfill only runs past occurrences; the schedule itself "
                + "runs the future ones.").ToException();
        }

        var caller = Caller.Of(context);
        var (_, revision, queue) = await _guard.FindAsync(caller, space, request.Name, runs: true);
        var name = $"{request.Name}/backfill-{request.OperationId}";
        var requests = new ScheduleRequests(epoch, space, node.Zones, caller);
        var spec = requests.Backfill(in revision, name, request);
        ThrowIf(_lookup.Look(space, name)?.ContentHash == spec.Job.ContentHash ? null : node.Rejection);
        var applied = await node.Runtime.ProposeAsync(caller.Text, new PutSchedules(space, [queue], [spec])
        {
            Call = caller.Call,
        });
        ThrowIf(ApiErrors.Of(applied.Result.Code, space));
        var code = applied.Result.Items[0].Code;
        ThrowIf(code == ResultCode.RevisionConflict
            ? OperationReused(request.OperationId, name)
            : node.ErrorsOf(space).Of(code, name, queue));
        return new BackfillScheduleResponse { Name = name };
    }

    private static ApiError? OperationError(string id) => id.Length > OperationIdCharsMax
        ? InvalidField("operation_id", $"it is longer than {OperationIdCharsMax} characters.")
        : FieldValidator.Id("operation_id", id);
}
