using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sched.Sdk.Internal;

/// <summary>One execution of a step: its body, its cursor, its waits, and the save of its value.</summary>
internal sealed class RunningStep(JobContext job, string name, SavedSteps state)
{
    private static readonly AsyncLocal<RunningStep?> Current = new();

    // Protects the other fields, and keeps saves from several threads in the order of their states.
    private readonly Lock _lock = new();
    private readonly JobContext _job = job;
    private StepExecution? _execution;
    private bool _hasReturned;
    private bool _hasWaited;

    // The outcome that a wait has returned since the last save.
    private WaitOutcome? _outcome;

    /// <summary>The step whose body is calling; null if there is none.</summary>
    public static RunningStep? Calling =>
        Current.Value is { } step && !Volatile.Read(ref step._hasReturned) ? step : null;

    public StepExecution Execution =>
        LazyInitializer.EnsureInitialized(ref _execution, () => new StepExecution(this, name));

    /// <summary>The state of the latest save. If the cluster rejects that save, the attempt ends.</summary>
    public SavedSteps State { get; private set; } = state;

    /// <summary>Returns the step whose body is calling. Fails the job if there is none.</summary>
    public static RunningStep Of(JobContext job, string method)
    {
        job.ThrowIfEnded();
        return Calling is { } step && step._job == job
            ? step
            : throw job.Fail($"{method} was called outside a step. Call it, and await it, inside StepAsync.");
    }

    public static SavedStep NewLostMarker(string name, int? size) => new(
        name,
        SavedStep.Lost,
        size is { } bytes
            ? SavedSteps.ParseValue(Encoding.UTF8.GetBytes(bytes.ToString(CultureInfo.InvariantCulture)))
            : null);

    public static string DescribeLoss(JobContext job, SavedStep step, Exception? cause) =>
        $"Step '{step.Name}' has finished, but its value "
        + (step.Data is { } size
            ? $"of {size} bytes does not fit into the {SavedSteps.MaxBytes} bytes that all steps share. Store the "
                + "data elsewhere and return a reference."
            : $"cannot be serialized as JSON. {cause?.Message ?? "Return another type."}")
        + $" To repeat all steps, {job.StartOverHint}.";

    /// <summary>Runs the body and records the step as finished.</summary>
    public async Task RunAsync<T>(
        Func<CancellationToken, Task<T>> body, JsonTypeInfo? type, CancellationToken cancellationToken)
    {
        var value = await RunBodyAsync(body, cancellationToken);

        // A step that was asked to stop may have returned early.
        await _job.ThrowIfEndedOrStoppedAsync();
        cancellationToken.ThrowIfCancellationRequested();
        _job.RunSaveChecks();
        var (step, cause) = type is null ? (new SavedStep(name, SavedStep.Done), null) : ToFinishedStep(value, type);
        var isLost = step.Status == SavedStep.Lost;
        await SaveAsync(current => current.With(step), isProgress: !isLost, CancellationToken.None);
        if (isLost)
        {
            throw _job.Fail(DescribeLoss(_job, step, cause), cause);
        }
    }

    public T? GetCursor<T>() => State.Find(name)?.Data is { } cursor
        ? _job.Read<T>(cursor, _job.Json.GetTypeInfo(typeof(T)), $"the cursor of step '{name}'")
        : default;

    public async Task SaveCursorAsync<T>(T cursor, CancellationToken cancellationToken)
    {
        var data = SerializeCursor(cursor);
        cancellationToken.ThrowIfCancellationRequested();
        _job.RunSaveChecks();
        await SaveAsync(current => WithCursor(current, data), isProgress: true, cancellationToken);
    }

    public async Task<WaitOutcome> WaitForAsync(
        WaitTargets targets, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _hasWaited, true))
        {
            throw _job.Fail(
                $"Step '{name}' waits twice. Pass all targets to one call, or put each wait into its own step.");
        }

        try
        {
            if (State.Find(name) is { Status: SavedStep.Waiting }
                && await _job.GetWaitOutcomeAsync(cancellationToken) is { Targets.Count: > 0 } outcome)
            {
                return _outcome = Match(outcome, targets);
            }

            // The cluster keeps only the last suspension's outcome, so any other step must wait again.
            var waiting = new SavedStep(name, SavedStep.Waiting, State.Find(name)?.Data);
            var json = CheckSize(State.WithoutWaitsExcept(name).With(waiting)).ToJson();
            _job.ThrowIfEnded();
            return await _job.SuspendAsync(json, targets, timeout, name, cancellationToken);
        }
        catch
        {
            _hasWaited = false;
            throw;
        }
    }

    private async Task<T> RunBodyAsync<T>(Func<CancellationToken, Task<T>> body, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var handlerToken = _job.Lease?.Stop.Token ?? cancellationToken;
        using var linked = cancellationToken.CanBeCanceled && cancellationToken != handlerToken
            ? CancellationTokenSource.CreateLinkedTokenSource(handlerToken, cancellationToken)
            : null;
        Current.Value = this;
        try
        {
            return await body(linked?.Token ?? handlerToken);
        }
        catch (Exception) when (_job is { StopReason: StopReason.None, End: null } && IsUnsuccessful(_outcome))
        {
            // An outcome never changes, so every retry would fail in the same way unless it waits again.
            Volatile.Write(ref _hasReturned, true);
            await SaveAsync(static current => current.WithoutWaitsExcept(null), false, CancellationToken.None)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            throw;
        }
        finally
        {
            Volatile.Write(ref _hasReturned, true);
        }
    }

    private Task SaveAsync(Func<SavedSteps, SavedSteps> change, bool isProgress, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            State = change(State);
            return _job.SaveStepsAsync(State, name, isProgress, cancellationToken);
        }
    }

    // A save before a resumed wait keeps the wait's outcome. A save after it lets the step wait again.
    private SavedSteps WithCursor(SavedSteps current, JsonElement cursor)
    {
        var isWaiting = current.Find(name) is { Status: SavedStep.Waiting } && _outcome is null;
        if (_outcome is not null)
        {
            (_outcome, _hasWaited) = (null, false);
        }

        return CheckSize(current.With(new SavedStep(name, isWaiting ? SavedStep.Waiting : SavedStep.Started, cursor)));
    }

    private JsonElement SerializeCursor<T>(T cursor)
    {
        var type = _job.Json.GetTypeInfo(typeof(T));
        try
        {
            return SavedSteps.ParseValue(CheckedJson.Write(cursor, type));
        }
        catch (Exception error) when (CheckedJson.IsSerializerError(error))
        {
            throw _job.Fail($"The cursor of step '{name}' cannot be serialized as JSON. {error.Message}", error);
        }
    }

    private (SavedStep Step, Exception? Cause) ToFinishedStep(object? value, JsonTypeInfo type)
    {
        try
        {
            var data = SavedSteps.ParseValue(CheckedJson.Write(value, type));
            var done = new SavedStep(name, SavedStep.Done, data);
            var fits = State.With(done).ToJson().Length <= SavedSteps.MaxBytes;
            return (fits ? done : NewLostMarker(name, SavedSteps.SizeOf(data)), null);
        }
        catch (Exception error)
        {
            // The value's getters and converters can throw anything, and the step must not run again.
            return (NewLostMarker(name, size: null), error);
        }
    }

    private SavedSteps CheckSize(SavedSteps next) => next.ToJson().Length is var size && size <= SavedSteps.MaxBytes
        ? next
        : throw _job.Fail(
            $"With the cursor of step '{name}', the saved state has {size} bytes; the limit is {SavedSteps.MaxBytes}. "
            + "Save a position, such as an offset or an ID, instead of data.");

    // Returns the outcome in the order of the targets.
    private WaitOutcome Match(WaitOutcome outcome, WaitTargets targets)
    {
        var found = outcome.Targets.ToLookup(static target => (target.JobId, target.BatchName));
        var wanted = targets.Jobs.Select(static id => (id, ""))
            .Concat(targets.Batches.Select(static batch => ("", batch)))
            .ToList();
        return wanted.ToHashSet().SetEquals(found.Select(static group => group.Key))
            ? outcome with { Targets = [.. wanted.Select(key => found[key].First())] }
            : throw _job.Fail(
                $"Step '{name}' waits for other targets than before its suspension, because it runs again from its "
                + "start. To submit jobs and wait for them, use RunChildrenAsync. Otherwise, return the targets from "
                + "an earlier step.");
    }

    private static bool IsUnsuccessful(WaitOutcome? outcome) => outcome is not null
        && (outcome.HasTimedOut || outcome.Targets.Any(static target => target.Status != TargetStatus.Succeeded));
}
