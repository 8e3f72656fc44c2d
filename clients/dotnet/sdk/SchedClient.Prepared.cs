using Google.Protobuf;
using V1Jobs = Sched.V1.JobService.JobServiceClient;
using V1Schedules = Sched.V1.ScheduleService.ScheduleServiceClient;

namespace Sched.Sdk;

public sealed partial class SchedClient
{
    private const int MaxPayloadBytes = 64 * 1_024;

    // The first byte of a prepared operation. The rest is the protobuf message.
    private enum OperationKind : byte
    {
        Submit = 1,
        CancelByKey = 2,
        PutSchedule = 3,
        DeleteSchedule = 4,
    }

    /// <summary>
    /// Serializes a job for later submission with <see cref="ApplyPreparedAsync"/>, without sending anything. Use it
    /// to store the job in your own database transaction (the outbox pattern). Prefer a due time to a delay, because a
    /// delay would only start when the job is submitted.
    /// </summary>
    /// <param name="request">The job. It needs an ID, which makes repeated submissions idempotent.</param>
    /// <exception cref="ArgumentException">
    /// The request has no ID, has both a due time and a delay, or belongs to a batch.
    /// </exception>
    /// <exception cref="SchedException"><see cref="ErrorReasons.PayloadTooLarge"/>.</exception>
    public PreparedOperation PrepareSubmit(JobRequest request)
    {
        Check(request);
        if (request.Batch is not null)
        {
            throw new ArgumentException(
                "A job in a batch cannot be submitted later: the batch may be done by then.", nameof(request));
        }

        ArgumentException.ThrowIfNullOrEmpty(request.Id);
        CheckPayload(request);
        using var activity = Telemetry.StartSubmit(request, Namespace)?.SetTag("messaging.message.id", request.Id);
        return Serialize(OperationKind.Submit, ToSpec(request, request.Id));
    }

    /// <summary>Serializes the cancellation of a unique key's jobs; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="key">The unique key.</param>
    public static PreparedOperation PrepareCancelByKey(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return Serialize(OperationKind.CancelByKey, new V1.CancelByKeyRequest { Key = key });
    }

    /// <summary>Serializes the creation or replacement of a schedule; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="schedule">The complete definition.</param>
    /// <exception cref="ArgumentException">The job has an ID, a due time, a delay or a unique key.</exception>
    /// <exception cref="SchedException"><see cref="ErrorReasons.PayloadTooLarge"/>.</exception>
    public static PreparedOperation PreparePutSchedule(ScheduleRequest schedule)
    {
        ScheduleClient.Check(schedule);
        CheckPayload(schedule.Job);
        return Serialize(OperationKind.PutSchedule, Messages.ToPut(schedule));
    }

    /// <summary>Serializes the deletion of a schedule; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="name">The schedule's name.</param>
    public static PreparedOperation PrepareDeleteSchedule(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Serialize(OperationKind.DeleteSchedule, new V1.ChangeSchedulesRequest { Names = { name } });
    }

    /// <summary>
    /// Sends prepared operations concurrently; only their versions order them. Each is accepted or rejected
    /// individually. An operation that has nothing to do succeeds: it was superseded, its schedule is already deleted,
    /// or it is a job with <see cref="UniqueConflict.Reject"/> whose unique key is in use.
    /// </summary>
    /// <param name="operations">The operations.</param>
    /// <param name="cancellationToken">Cancels the request. Some of the operations may still be applied.</param>
    /// <returns>The error of each operation, in order; null for an operation that succeeded.</returns>
    public Task<IReadOnlyList<SchedException?>> ApplyPreparedAsync(
        IReadOnlyList<PreparedOperation> operations, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operations);
        return _core.Executor.RunAsync<IReadOnlyList<SchedException?>>(async () =>
        {
            var parsed = operations.Select(TryParse).ToArray();
            var submitting = SendAllAsync([.. parsed.OfType<V1.JobSpec>()], cancellationToken);
            var others = new Queue<SchedException?>(await Task.WhenAll(parsed
                .Where(static each => each is not V1.JobSpec)
                .Select(each => TryApplyAsync(each, cancellationToken))));
            var jobs = new Queue<SubmitResult>(await submitting);
            return [.. parsed.Select(each => each is V1.JobSpec job ? ErrorOf(job, jobs.Dequeue()) : others.Dequeue())];
        });
    }

    internal static bool CanBeDiscarded(PreparedOperation operation) => TryParse(operation) is V1.JobSpec job
        && Messages.ToUnique(job.Unique) is { OnConflict: UniqueConflict.Reject or UniqueConflict.ReturnExisting };

    private static void CheckPayload(JobRequest request)
    {
        if (request.Payload.Length > MaxPayloadBytes)
        {
            throw new SchedException(
                ErrorCode.InvalidArgument,
                ErrorReasons.PayloadTooLarge,
                $"The payload has {request.Payload.Length} bytes; the maximum is {MaxPayloadBytes}. Store the data "
                + "elsewhere, and put a reference to it in the job.");
        }
    }

    private static PreparedOperation Serialize(OperationKind kind, IMessage message)
    {
        byte[] bytes = [(byte)kind, .. message.ToByteArray()];
        return new PreparedOperation(bytes);
    }

    // Returns the operation's message with its headers and version, or null for corrupt data.
    private static IMessage? TryParse(PreparedOperation operation)
    {
        try
        {
            return operation.Bytes.Span is [var kind, .. var rest]
                ? WithVersion(WithHeaders(Parse((OperationKind)kind, rest), operation.Headers), operation.Version)
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static IMessage? Parse(OperationKind kind, ReadOnlySpan<byte> bytes) => kind switch
    {
        OperationKind.Submit => V1.JobSpec.Parser.ParseFrom(bytes) is { Id.Length: > 0 } job ? job : null,
        OperationKind.CancelByKey => V1.CancelByKeyRequest.Parser.ParseFrom(bytes),
        OperationKind.PutSchedule => V1.PutSchedule.Parser.ParseFrom(bytes),
        OperationKind.DeleteSchedule => V1.ChangeSchedulesRequest.Parser.ParseFrom(bytes),
        _ => null,
    };

    private static IMessage? WithHeaders(IMessage? message, IReadOnlyDictionary<string, string>? headers)
    {
        if (message is V1.JobSpec job && headers is not null)
        {
            foreach (var (name, value) in headers)
            {
                job.Headers[name] = value;
            }
        }

        return message;
    }

    private static IMessage? WithVersion(IMessage? message, long version)
    {
        switch (message)
        {
            case V1.JobSpec { Unique: { } unique }:
                unique.Version = version;
                break;
            case V1.CancelByKeyRequest cancel:
                cancel.Version = version;
                break;
            case V1.PutSchedule put:
                put.Version = version;
                break;
            case V1.ChangeSchedulesRequest delete:
                delete.Versions.Add(version);
                break;
        }

        return message;
    }

    // Only a job that asked to be dropped on a conflict is done. Any other job would be lost.
    private static SchedException? ErrorOf(V1.JobSpec job, SubmitResult result) =>
        result.Error?.Reason == ErrorReasons.UniqueConflict
        && Messages.ToUnique(job.Unique) is { OnConflict: UniqueConflict.Reject }
            ? null
            : result.Error;

    private async Task<SchedException?> TryApplyAsync(IMessage? operation, CancellationToken cancellationToken)
    {
        try
        {
            return operation switch
            {
                V1.CancelByKeyRequest cancel => await ApplyAsync(cancel, cancellationToken),
                V1.PutSchedule put => await ApplyAsync(put, cancellationToken),
                V1.ChangeSchedulesRequest delete => await ApplyAsync(delete, cancellationToken),
                _ => new SchedException(
                    ErrorCode.InvalidArgument,
                    ErrorReasons.InvalidField,
                    "The stored operation is corrupt, or was not prepared by SchedClient."),
            };
        }
        catch (SchedException error)
        {
            return error;
        }
    }

    private async Task<SchedException?> ApplyAsync(V1.CancelByKeyRequest cancel, CancellationToken cancellationToken)
    {
        cancel.Namespace = Namespace;
        await _core.Caller.CallAsync(
            (invoker, options) => new V1Jobs(invoker).CancelByKeyAsync(cancel, options), cancellationToken);
        return null;
    }

    private async Task<SchedException?> ApplyAsync(V1.PutSchedule put, CancellationToken cancellationToken)
    {
        var request = new V1.PutSchedulesRequest { Namespace = Namespace, Schedules = { put } };
        var response = await _core.Caller.CallAsync(
            (invoker, options) => new V1Schedules(invoker).PutSchedulesAsync(request, options), cancellationToken);
        return Messages.ToSchedule("", response.Results[0]).Error;
    }

    private async Task<SchedException?> ApplyAsync(
        V1.ChangeSchedulesRequest delete, CancellationToken cancellationToken)
    {
        delete.Namespace = Namespace;
        var response = await _core.Caller.CallAsync(
            (invoker, options) => new V1Schedules(invoker).DeleteSchedulesAsync(delete, options), cancellationToken);
        return Messages.ToSchedule("", response.Results[0]).Error;
    }
}
