using Google.Protobuf;
using V1Jobs = Sched.V1.JobService.JobServiceClient;
using V1Schedules = Sched.V1.ScheduleService.ScheduleServiceClient;

namespace Sched.Sdk;

public sealed partial class SchedClient
{
    // Kinds up to this value are reserved for later versions of the SDK. Any higher first byte is corrupt.
    private const byte MaxOperationKind = 63;

    /// <summary>
    /// Serializes a job for later submission with <see cref="ApplyPreparedAsync"/>, without sending anything. Use it
    /// to store the job in your own database transaction (the outbox pattern). Prefer a due time to a delay, because a
    /// delay would only start when the job is submitted.
    /// </summary>
    /// <param name="request">The job. It needs an ID, which makes repeated submissions idempotent.</param>
    /// <exception cref="ArgumentException">
    /// The request has no ID, has both a due time and a delay, belongs to a batch, or is a child.
    /// </exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/> or <see cref="ErrorReasons.PayloadTooLarge"/>, as from the cluster.
    /// </exception>
    public PreparedOperation PrepareSubmit(JobRequest request)
    {
        Check(request);
        if (request.Batch is not null)
        {
            throw new ArgumentException(
                "A job cannot be added to a batch later, because the batch may be done by then. Store the whole batch "
                + "with EnqueueBatch or PrepareBatch.",
                nameof(request));
        }

        ArgumentException.ThrowIfNullOrEmpty(request.Id);
        return Serialize(OperationKind.Submit, ToValidSpec(request, request.Id));
    }

    /// <summary>Serializes the cancellation of a unique key's jobs; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="uniqueKey">The unique key.</param>
    public static PreparedOperation PrepareCancelByUniqueKey(string uniqueKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(uniqueKey);
        FieldErrors.ThrowIfAny(errors => errors.Add("unique_key", FieldRules.CheckName(uniqueKey)));
        return Serialize(OperationKind.CancelByKey, new V1.CancelByUniqueKeyRequest { UniqueKey = uniqueKey });
    }

    /// <summary>Serializes the creation or replacement of a schedule; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="schedule">The complete definition.</param>
    /// <exception cref="ArgumentException">The job has an ID, a due time, a delay or a unique key.</exception>
    /// <exception cref="SchedException">As for a job. Time zones and timing rules are not validated.</exception>
    public static PreparedOperation PreparePutSchedule(ScheduleRequest schedule)
    {
        ScheduleClient.Check(schedule);
        Check(schedule.Job);
        var put = Messages.ToPut(schedule);
        FieldErrors.ThrowIfAny(errors => ScheduleValidator.Validate(errors, put));
        return Serialize(OperationKind.PutSchedule, put);
    }

    /// <summary>Serializes the deletion of a schedule; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="name">The schedule's name.</param>
    public static PreparedOperation PrepareDeleteSchedule(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        FieldErrors.ThrowIfAny(errors => errors.Add("name", FieldRules.CheckName(name)));
        return Serialize(OperationKind.DeleteSchedule, new V1.ChangeSchedulesRequest { Names = { name } });
    }

    /// <summary>
    /// Sends prepared operations concurrently; only their versions order them. Each is accepted or rejected
    /// individually. An operation that has nothing to do succeeds: it was superseded, its schedule is already deleted,
    /// or it is a job with <see cref="UniqueConflict.Reject"/> whose unique key is in use. An operation of a kind that
    /// only a newer SDK knows fails with <see cref="ErrorCode.Unimplemented"/>. The client's codec encodes the values.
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
            var ready = await Task.WhenAll(operations.Select(each => TryEncodeAsync(each, cancellationToken)));
            var parsed = Array.ConvertAll(ready, static each => each.Message);

            // These jobs have no order, so a job that exceeds a quota must not hold back the others.
            var submitting = SendAllAsync(
                [.. parsed.OfType<V1.JobSpec>()], static result => result.Error!.IsTransient, cancellationToken);
            var others = new Queue<SchedException?>(await Task.WhenAll(ready
                .Where(static each => each.Message is not V1.JobSpec)
                .Select(async each => each.Error ?? await TryApplyAsync(each.Message!, cancellationToken))));
            var jobs = new Queue<SubmitResult>(await submitting);
            return [.. parsed.Select(each => each is V1.JobSpec job ? ErrorOf(job, jobs.Dequeue()) : others.Dequeue())];
        });
    }

    internal static PreparedOperation RequireCodec(PreparedOperation operation) => NeedsCodec(operation)
        ? operation
        : operation with { Bytes = (byte[])[(byte)OperationKind.NeedsCodec, .. operation.Bytes.Span] };

    internal static bool CanBeDiscarded(PreparedOperation operation) => TryParse(operation) is V1.JobSpec job
        && Messages.ToUnique(job.Unique) is { OnConflict: UniqueConflict.Reject or UniqueConflict.ReturnExisting };

    internal static string? FindUniqueKey(PreparedOperation operation) => TryParse(operation) switch
    {
        V1.JobSpec job => job.Unique?.Key.OrNull(),
        V1.CancelByUniqueKeyRequest cancel => cancel.UniqueKey,
        _ => null,
    };

    internal static WaitTargets? FindDependencies(PreparedOperation operation) => TryParse(operation) switch
    {
        V1.JobSpec job => Messages.ToTargets(job.After),
        V1.SignalJobRequest signal => WaitTargets.ForJobs(signal.Id),
        V1.SubmitJobsRequest add when add.Jobs.Any(static job => job.After is not null) => new WaitTargets
        {
            Jobs = [.. add.Jobs.SelectMany(static job => job.After?.Jobs ?? []).Distinct()],
            Batches = [.. add.Jobs.SelectMany(static job => job.After?.Batches ?? []).Distinct()],
        },
        _ => null,
    };

    // Validates the job with its trace headers, which count against the limits.
    private V1.JobSpec ToValidSpec(JobRequest request, string id)
    {
        using var activity = Telemetry.StartSubmit(request, Namespace)?.SetTag("messaging.message.id", id);
        var job = ToSpec(request, id);
        FieldErrors.ThrowIfAny(errors => JobValidator.Validate(errors, job));
        return job;
    }

    private static PreparedOperation Serialize(OperationKind kind, IMessage message)
    {
        byte[] bytes = [(byte)kind, .. message.ToByteArray()];
        return new PreparedOperation(bytes);
    }

    private static bool NeedsCodec(PreparedOperation operation) =>
        operation.Bytes.Span is [(byte)OperationKind.NeedsCodec, ..];

    private static ReadOnlySpan<byte> WithoutPrefix(PreparedOperation operation) =>
        operation.Bytes.Span[(NeedsCodec(operation) ? 1 : 0)..];

    // Returns either the message to send or an error.
    private async Task<(IMessage? Message, SchedException? Error)> TryEncodeAsync(
        PreparedOperation operation, CancellationToken cancellationToken)
    {
        if (NeedsCodec(operation) && !_core.Caller.Encoder.HasCodec)
        {
            return (null, new SchedException(
                ErrorCode.Unimplemented,
                ErrorReasons.NotSupported,
                "The stored operation must be encoded, so it waits for an application that has the payload codec."));
        }

        try
        {
            return TryParse(operation) is { } message
                ? (await _core.Caller.Encoder.EncodeAsync(message, cancellationToken), null)
                : (null, NewUnreadableError(operation));
        }
        catch (CodecException error)
        {
            return (null, error);
        }
    }

    // Returns the operation's message with its headers and version, or null for corrupt data.
    private static IMessage? TryParse(PreparedOperation operation)
    {
        try
        {
            return WithoutPrefix(operation) is [var kind, .. var rest]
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
        OperationKind.CancelByKey => V1.CancelByUniqueKeyRequest.Parser.ParseFrom(bytes),
        OperationKind.PutSchedule => V1.PutSchedule.Parser.ParseFrom(bytes),
        OperationKind.DeleteSchedule => V1.ChangeSchedulesRequest.Parser.ParseFrom(bytes),
        OperationKind.OpenBatch => V1.OpenBatchRequest.Parser.ParseFrom(bytes),
        OperationKind.AddToBatch => V1.SubmitJobsRequest.Parser.ParseFrom(bytes),
        OperationKind.CloseBatch => V1.CloseBatchRequest.Parser.ParseFrom(bytes),
        OperationKind.PutKeyOverride => V1.PutKeyOverrideRequest.Parser.ParseFrom(bytes),
        OperationKind.DeleteKeyOverride => V1.DeleteKeyOverrideRequest.Parser.ParseFrom(bytes),
        OperationKind.PauseKey => V1.PauseKeyRequest.Parser.ParseFrom(bytes),
        OperationKind.ResumeKey => V1.ResumeKeyRequest.Parser.ParseFrom(bytes),
        OperationKind.Signal => V1.SignalJobRequest.Parser.ParseFrom(bytes),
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
            case V1.CancelByUniqueKeyRequest cancel:
                cancel.Version = version;
                break;
            case V1.PutSchedule put:
                put.Version = version;
                break;
            case V1.ChangeSchedulesRequest delete:
                delete.Versions.Add(version);
                break;
            case V1.PutKeyOverrideRequest putOverride:
                putOverride.Version = version;
                break;
            case V1.DeleteKeyOverrideRequest deleteOverride:
                deleteOverride.Version = version;
                break;
            case V1.PauseKeyRequest pause:
                pause.Version = version;
                break;
            case V1.ResumeKeyRequest resume:
                resume.Version = version;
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

    private static SchedException NewUnreadableError(PreparedOperation operation) =>
        WithoutPrefix(operation) is [> 0 and <= MaxOperationKind and var kind, ..]
            && !Enum.IsDefined((OperationKind)kind)
            ? new SchedException(
                ErrorCode.Unimplemented,
                ErrorReasons.NotSupported,
                $"The stored operation is of kind {kind}, which requires a newer SDK. Upgrade this application.")
            : new SchedException(
                ErrorCode.InvalidArgument,
                ErrorReasons.InvalidField,
                "The stored operation is corrupt, or does not come from SchedClient.");

    private async Task<SchedException?> TryApplyAsync(IMessage message, CancellationToken cancellationToken)
    {
        try
        {
            return message switch
            {
                V1.CancelByUniqueKeyRequest cancel => await ApplyAsync(cancel, cancellationToken),
                V1.PutSchedule put => await ApplyAsync(put, cancellationToken),
                V1.ChangeSchedulesRequest delete => await ApplyAsync(delete, cancellationToken),
                V1.OpenBatchRequest open => await ApplyAsync(open, cancellationToken),
                V1.SubmitJobsRequest add => await ApplyAsync(add, cancellationToken),
                V1.CloseBatchRequest close => await ApplyAsync(close, cancellationToken),
                V1.PutKeyOverrideRequest putOverride => await ApplyAsync(putOverride, cancellationToken),
                V1.DeleteKeyOverrideRequest deleteOverride => await ApplyAsync(deleteOverride, cancellationToken),
                V1.PauseKeyRequest pause => await ApplyAsync(pause, cancellationToken),
                V1.ResumeKeyRequest resume => await ApplyAsync(resume, cancellationToken),
                _ => await ApplyAsync((V1.SignalJobRequest)message, cancellationToken),
            };
        }
        catch (SchedException error)
        {
            return error;
        }
    }

    private async Task<SchedException?> ApplyAsync(
        V1.CancelByUniqueKeyRequest cancel, CancellationToken cancellationToken)
    {
        cancel.Namespace = Namespace;
        await _core.Caller.CallAsync(
            (invoker, options) => new V1Jobs(invoker).CancelByUniqueKeyAsync(cancel, options), cancellationToken);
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
