using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Sched.Sdk;

/// <content>Steps, which run once and return their stored values in later attempts.</content>
public sealed partial class JobContext
{
    // A lambda fits several overloads. Without priorities, an async lambda would be ambiguous, and a ValueTask could
    // become the value of a synchronous step.
    private const int ReturnsTask = 2;
    private const int ReturnsValueTask = 1;

    private StepRunner? _steps;

    internal JsonSerializerOptions Json => Lease?.Holder?.Worker.Options.Json ?? JobWorkerOptions.DefaultJson;

    internal ILogger Logger => Lease?.Holder?.Worker.Options.Logger ?? NullLogger.Instance;

    private StepRunner Steps => LazyInitializer.EnsureInitialized(ref _steps, () => new StepRunner(this));

    /// <summary>
    /// Runs a step and stores its value, or returns the stored value if the step has finished in an earlier attempt.
    /// The handler runs from its start on every attempt, so code outside steps is repeated. A step that is interrupted
    /// before its value is stored runs again, so make it idempotent.
    /// </summary>
    /// <typeparam name="T">The value, which passes through JSON; see <see cref="JobWorkerOptions.Json"/>.</typeparam>
    /// <param name="name">
    /// Identifies the step among the job's steps and groups of children, 1 to 128 characters. Keep it unchanged while
    /// jobs are unfinished.
    /// </param>
    /// <param name="step">
    /// The work. Its token is cancelled when the handler must stop. Its value can have 256 KiB as JSON, and the
    /// values of all steps 4 MiB.
    /// </param>
    /// <param name="cancellationToken">Also cancels the step's token. The handler's token need not be passed.</param>
    /// <exception cref="OperationCanceledException">The handler must stop; see <see cref="StopReason"/>.</exception>
    /// <exception cref="InvalidOperationException">
    /// The name was used before, another step is running or has thrown, or the value cannot be stored. The job fails
    /// permanently, even if the handler catches this exception. If this build cannot read the stored value, the job
    /// waits for another build instead.
    /// </exception>
    /// <exception cref="SchedException">
    /// The cluster rejected the save, which ends the attempt. A job with only one attempt fails before its first step.
    /// </exception>
    [OverloadResolutionPriority(ReturnsTask)]
    public Task<T> StepAsync<T>(
        string name, Func<CancellationToken, Task<T>> step, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(step);

        // A type that no JSON context lists must fail before the work is done.
        return Steps.RunAsync(name, step, Json.GetTypeInfo(typeof(T)), cancellationToken);
    }

    /// <summary>
    /// Runs a step without a value, unless it has finished in an earlier attempt. See
    /// <see cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>.
    /// </summary>
    /// <inheritdoc cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsTask)]
    public Task StepAsync(
        string name, Func<CancellationToken, Task> step, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(step);
        return Steps.RunAsync(name, RunAsync, type: null, cancellationToken);

        async Task<bool> RunAsync(CancellationToken stop)
        {
            await step(stop);
            return true;
        }
    }

    /// <inheritdoc cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsTask)]
    public Task<T> StepAsync<T>(string name, Func<Task<T>> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, _ => step(), cancellationToken);

    /// <inheritdoc cref="StepAsync(string, Func{CancellationToken, Task}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsTask)]
    public Task StepAsync(string name, Func<Task> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, _ => step(), cancellationToken);

    /// <inheritdoc cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsValueTask)]
    public Task<T> StepAsync<T>(
        string name, Func<CancellationToken, ValueTask<T>> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, stop => step(stop).AsTask(), cancellationToken);

    /// <inheritdoc cref="StepAsync(string, Func{CancellationToken, Task}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsValueTask)]
    public Task StepAsync(
        string name, Func<CancellationToken, ValueTask> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, stop => step(stop).AsTask(), cancellationToken);

    /// <inheritdoc cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsValueTask)]
    public Task<T> StepAsync<T>(string name, Func<ValueTask<T>> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, _ => step().AsTask(), cancellationToken);

    /// <inheritdoc cref="StepAsync(string, Func{CancellationToken, Task}, CancellationToken)"/>
    [OverloadResolutionPriority(ReturnsValueTask)]
    public Task StepAsync(string name, Func<ValueTask> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, _ => step().AsTask(), cancellationToken);

    /// <inheritdoc cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    public Task<T> StepAsync<T>(
        string name, Func<CancellationToken, T> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, stop => Task.FromResult(step(stop)), cancellationToken);

    /// <inheritdoc cref="StepAsync{T}(string, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    public Task<T> StepAsync<T>(string name, Func<T> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, _ => Task.FromResult(step()), cancellationToken);

    /// <inheritdoc cref="StepAsync(string, Func{CancellationToken, Task}, CancellationToken)"/>
    public Task StepAsync(string name, Action<CancellationToken> step, CancellationToken cancellationToken = default) =>
        StepAsync(name, ToAsync(step), cancellationToken);

    /// <inheritdoc cref="StepAsync(string, Func{CancellationToken, Task}, CancellationToken)"/>
    public Task StepAsync(string name, Action step, CancellationToken cancellationToken = default) =>
        StepAsync(name, ToAsync(_ => step()), cancellationToken);

    /// <summary>Returns the cursor that the running step saved last, in any attempt.</summary>
    /// <typeparam name="T">The cursor's type.</typeparam>
    /// <returns>The cursor, or the type's default value if the step has saved none.</returns>
    /// <exception cref="InvalidOperationException">No step is running. The job fails permanently.</exception>
    public T? GetCursor<T>() => RunningStep.Of(this, nameof(GetCursor)).GetCursor<T>();

    /// <summary>
    /// Saves the running step's position, so that a later attempt can continue there. Commit the work that the cursor
    /// describes first. When the task completes, the cursor is on disk on a majority of the nodes.
    /// </summary>
    /// <typeparam name="T">The cursor's type.</typeparam>
    /// <param name="cursor">The position. As JSON, it has the limits of a step's value.</param>
    /// <param name="cancellationToken">
    /// Stops waiting for the response. The save is sent once even if the handler's token is already cancelled.
    /// </param>
    /// <exception cref="OperationCanceledException">
    /// The handler must stop; see <see cref="StopReason"/>. A worker that is shutting down stops the handler after the
    /// save, and releases the job without using an attempt.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// No step is running, or the cursor cannot be stored. The job fails permanently.
    /// </exception>
    public async Task SaveCursorAsync<T>(T cursor, CancellationToken cancellationToken = default) =>
        await RunningStep.Of(this, nameof(SaveCursorAsync)).SaveCursorAsync(cursor, UnlessStopping(cancellationToken));

    /// <summary>
    /// Waits inside a step for existing jobs or batches, without using a slot or an attempt. The first call suspends
    /// the job and ends the handler. When all targets have finished, successfully or not, the step runs again from its
    /// start, and the call returns the outcome. If the step then throws after a timeout or an unsuccessful target, its
    /// retry waits again. To submit jobs and wait for them, use
    /// <see cref="RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)"/>.
    /// </summary>
    /// <param name="targets">
    /// What to wait for. The outcome has the same order. The worker's API token must be allowed to read the results.
    /// </param>
    /// <param name="timeout">When the job starts again at the latest, 1 s to 30 days. Default: 1 day.</param>
    /// <param name="cancellationToken">Prevents further retries. The job may still be suspended.</param>
    /// <exception cref="JobSuspendedException">The job was suspended. The handler's result is ignored.</exception>
    /// <exception cref="InvalidOperationException">
    /// No step is running, the targets differ from those before the suspension, or the step has not saved a cursor
    /// since its last wait. The job fails permanently.
    /// </exception>
    /// <exception cref="SchedException">
    /// For example <see cref="ErrorReasons.JobNotFound"/>, <see cref="ErrorReasons.BatchNotFound"/> or
    /// <see cref="ErrorReasons.DependencyCycle"/>.
    /// </exception>
    public async Task<WaitOutcome> WaitForAsync(
        WaitTargets targets, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(targets);
        return await RunningStep.Of(this, nameof(WaitForAsync)).WaitForAsync(targets, timeout, cancellationToken);
    }

    private static Func<CancellationToken, Task> ToAsync(Action<CancellationToken> step) => stop =>
    {
        step(stop);
        return Task.CompletedTask;
    };
}
