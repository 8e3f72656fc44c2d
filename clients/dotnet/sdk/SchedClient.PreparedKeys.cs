using Google.Protobuf;
using Grpc.Core;
using V1Queues = Sched.V1.QueueService.QueueServiceClient;

namespace Sched.Sdk;

/// <content>Prepared changes of a fairness key's override and pause.</content>
public sealed partial class SchedClient
{
    /// <summary>Serializes a key's override; see <see cref="PrepareSubmit"/> and <see cref="KeyClient"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="limits">The complete override, with at least one property set.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.InvalidField"/>, as from the cluster.</exception>
    public static PreparedOperation PrepareSetKeyOverride(string queue, string key, KeyLimits limits)
    {
        var put = Messages.ToPutOverride("", queue, key, limits);
        FieldErrors.ThrowIfAny(errors => KeyValidator.ValidateLimits(errors, put.Limits));
        return SerializeForKey(OperationKind.PutKeyOverride, put, queue, key);
    }

    /// <summary>Serializes the removal of a key's override; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    public static PreparedOperation PrepareRemoveKeyOverride(string queue, string key) =>
        SerializeForKey(OperationKind.DeleteKeyOverride, Messages.ToDeleteOverride("", queue, key), queue, key);

    /// <summary>Serializes the application's pause of a key; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="until">When the key resumes. A past time ends the pause. Default: no end.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    public static PreparedOperation PreparePauseKey(
        string queue, string key, DateTimeOffset? until = null, string? note = null)
    {
        var pause = Messages.ToPauseKey("", queue, key, PauseSource.Application, until, note);
        FieldErrors.ThrowIfAny(errors =>
            errors.Add("note", FieldRules.CheckLine(pause.Note, FieldRanges.PauseKeyRequest.NoteLength)));
        return SerializeForKey(OperationKind.PauseKey, pause, queue, key);
    }

    /// <summary>Serializes the end of the application's pause of a key; see <see cref="PrepareSubmit"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    public static PreparedOperation PrepareResumeKey(string queue, string key) => SerializeForKey(
        OperationKind.ResumeKey, Messages.ToResumeKey("", queue, key, PauseSource.Application), queue, key);

    private static PreparedOperation SerializeForKey(OperationKind kind, IMessage request, string queue, string key)
    {
        FieldErrors.ThrowIfAny(errors => KeyValidator.ValidateNames(errors, queue, key));
        return Serialize(kind, request);
    }

    private async Task<SchedException?> ApplyAsync(V1.PutKeyOverrideRequest put, CancellationToken cancellationToken)
    {
        put.Namespace = Namespace;
        await _core.Caller.CallAsync(
            (invoker, options) => new V1Queues(invoker).PutKeyOverrideAsync(put, options), cancellationToken);
        return null;
    }

    private Task<SchedException?> ApplyAsync(V1.DeleteKeyOverrideRequest delete, CancellationToken cancellationToken)
    {
        delete.Namespace = Namespace;
        return RemoveKeySettingAsync(
            (invoker, options) => new V1Queues(invoker).DeleteKeyOverrideAsync(delete, options), cancellationToken);
    }

    private async Task<SchedException?> ApplyAsync(V1.PauseKeyRequest pause, CancellationToken cancellationToken)
    {
        pause.Namespace = Namespace;
        await _core.Caller.CallAsync(
            (invoker, options) => new V1Queues(invoker).PauseKeyAsync(pause, options), cancellationToken);
        return null;
    }

    private Task<SchedException?> ApplyAsync(V1.ResumeKeyRequest resume, CancellationToken cancellationToken)
    {
        resume.Namespace = Namespace;
        return RemoveKeySettingAsync(
            (invoker, options) => new V1Queues(invoker).ResumeKeyAsync(resume, options), cancellationToken);
    }

    private async Task<SchedException?> RemoveKeySettingAsync(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<V1.ChangeKeyResponse>> start, CancellationToken cancellationToken)
    {
        try
        {
            await _core.Caller.CallAsync(start, cancellationToken);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.QueueNotFound)
        {
            // A missing queue has no overrides or pauses, so nothing is left to do.
        }

        return null;
    }
}
