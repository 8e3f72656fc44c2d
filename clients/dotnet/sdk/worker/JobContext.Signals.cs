using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Sched.Sdk;

/// <content>Sleeps and waits for signals: steps that suspend the job, without using a slot or an attempt.</content>
public sealed partial class JobContext
{
    /// <summary>
    /// Continues the job later. The first call suspends the job and ends the handler. After the duration, the handler
    /// runs again from its start, and the call returns. It is a step, so do not call it inside another step.
    /// </summary>
    /// <param name="name">Identifies the sleep among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="duration">How long to sleep, counted from the first call. A job sleeps for at least 1 s.</param>
    /// <param name="cancellationToken">Prevents further retries. The handler's token need not be passed.</param>
    /// <exception cref="JobSuspendedException">The job was suspended. The handler's result is ignored.</exception>
    /// <exception cref="InvalidOperationException">
    /// The name was used before, or a step is running or has thrown. The job fails permanently.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException">The duration is infinite.</exception>
    public Task SleepAsync(string name, TimeSpan duration, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentOutOfRangeException.ThrowIfEqual(duration, Timeout.InfiniteTimeSpan);
        var step = new V1.Step { Name = name, State = V1.StepState.StepFinished };
        return Steps.SuspendOnceAsync(new() { Step = step, Sleep = ToWaitDuration(duration) }, cancellationToken);
    }

    /// <summary>
    /// Returns the value of the job's signal with this name. If the signal has not arrived, the first call suspends the
    /// job and ends the handler. After the signal or the timeout, the handler runs again from its start, and the call
    /// returns. It is a step, so do not call it inside another step. See <see cref="SchedClient.SignalAsync"/>.
    /// </summary>
    /// <typeparam name="T">The value's type; see <see cref="JobWorkerOptions.Json"/>.</typeparam>
    /// <param name="name">The signal's name, 1 to 128 characters. No other step or group may have it.</param>
    /// <param name="timeout">How long to wait, counted from the first call, and at least 1 s. Default: forever.</param>
    /// <param name="cancellationToken">Prevents further retries. The handler's token need not be passed.</param>
    /// <returns>The signal's value, or null after the timeout. Every attempt gets the same answer.</returns>
    /// <exception cref="JobSuspendedException">The job was suspended. The handler's result is ignored.</exception>
    /// <exception cref="InvalidOperationException">
    /// The name was used before, or a step is running or has thrown. The job fails permanently. If the value is not a
    /// <typeparamref name="T"/>, the job waits for a build that can read it.
    /// </exception>
    public async Task<T?> WaitForSignalAsync<T>(
        string name, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
        where T : class => (T?)await ReadSignalAsync<T>(name, timeout, cancellationToken);

    /// <summary>Returns null after the timeout.</summary>
    internal async Task<object?> ReadSignalAsync<T>(string name, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        var type = Json.GetTypeInfo(typeof(T));
        var request = new V1.SaveStepRequest
        {
            Step = new V1.Step { Name = name, State = V1.StepState.StepWaiting },
            Signal = new V1.SignalWait
            {
                Timeout = timeout is { } limit && limit != Timeout.InfiniteTimeSpan ? ToWaitDuration(limit) : null,
            },
        };
        var value = await Steps.SuspendOnceAsync(request, cancellationToken);
        return value.IsEmpty ? null : ReadSignalValue<T>(name, value, type);
    }

    // A protobuf duration holds 10,000 years, and the cluster treats far less as forever.
    private static Duration ToWaitDuration(TimeSpan time) =>
        Duration.FromTimeSpan(TimeSpan.FromTicks(Math.Clamp(time.Ticks, 0, 36_500 * TimeSpan.TicksPerDay)));

    // A person may have typed the value without quotes.
    private object? ReadSignalValue<T>(string name, ByteString value, JsonTypeInfo type) =>
        typeof(T) == typeof(string) && value.Span is not [(byte)'"', .., (byte)'"']
            ? value.ToStringUtf8()
            : Read<T>(value, type, $"the value of signal '{name}'");
}
