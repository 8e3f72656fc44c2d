using Google.Protobuf;
using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <content>Signals, for which a handler waits with <see cref="JobContext.WaitForSignalAsync{T}"/>.</content>
public sealed partial class SchedClient
{
    /// <summary>
    /// Sends a signal to a job that can still run, even a dead one. The job keeps it until its handler waits for it.
    /// The first signal with a name wins, and a repeat with the same value succeeds again.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="name">The name of the handler's wait, 1 to 128 characters.</param>
    /// <param name="value">JSON other than <c>null</c>, up to 256 KiB. Default: <c>true</c>.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still get the signal.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobNotFound"/>, or <see cref="ErrorReasons.SignalTooLate"/>: another value came first,
    /// the wait has timed out, or the job has finished.
    /// </exception>
    public Task SignalAsync(
        string id, string name, ReadOnlyMemory<byte> value = default, CancellationToken cancellationToken = default)
    {
        var signal = ToSignal(id, name, value, checksSize: !_core.Caller.Encoder.HasCodec);
        return _core.Executor.RunAsync(() => ApplyAsync(signal, cancellationToken));
    }

    /// <summary>Serializes a signal; see <see cref="PrepareSubmit"/>.</summary>
    /// <inheritdoc cref="SignalAsync" path="/param[not(@name='cancellationToken')]"/>
    /// <exception cref="SchedException"><see cref="ErrorReasons.InvalidField"/>, as from the cluster.</exception>
    public static PreparedOperation PrepareSignal(string id, string name, ReadOnlyMemory<byte> value = default) =>
        Serialize(OperationKind.Signal, ToSignal(id, name, value, checksSize: true));

    // A codec changes the size, so only the cluster can check it then.
    private static V1.SignalJobRequest ToSignal(string id, string name, ReadOnlyMemory<byte> value, bool checksSize)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        ArgumentException.ThrowIfNullOrEmpty(name);
        FieldErrors.ThrowIfAny(errors =>
        {
            errors.Add("name", FieldRules.CheckLine(name));
            errors.Add("value", checksSize || FieldRules.CheckValue(value.Span) is null
                ? FieldRules.CheckSignalValue(value.Span)
                : null);
        });
        return new V1.SignalJobRequest { Id = id, Name = name, Value = ByteString.CopyFrom(value.Span) };
    }

    private async Task<SchedException?> ApplyAsync(V1.SignalJobRequest signal, CancellationToken cancellationToken)
    {
        signal.Namespace = Namespace;
        if (_core.Caller.Encoder.HasCodec)
        {
            var get = new V1.GetJobRequest { Namespace = Namespace, Id = signal.Id };
            var job = await _core.Caller.CallAsync(
                (invoker, options) => new V1Jobs(invoker).GetJobAsync(get, options), cancellationToken);
            var value = signal.Value.IsEmpty ? ByteString.CopyFrom("true"u8) : signal.Value;
            signal.Value = await _core.Caller.Encoder.EncodeAsync(
                value, job.Spec.Key, $"{signal.Id}/{signal.Name}", cancellationToken);
        }

        await _core.Caller.CallAsync(
            (invoker, options) => new V1Jobs(invoker).SignalJobAsync(signal, options), cancellationToken);
        return null;
    }
}
