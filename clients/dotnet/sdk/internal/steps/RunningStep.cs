using System.Diagnostics;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using static Sched.V1.StepState;

namespace Sched.Sdk.Internal;

/// <summary>One execution of a step: its body, its cursor, its waits, and the save of its value.</summary>
internal sealed class RunningStep(JobContext job, string name, SavedSteps steps)
{
    private static readonly AsyncLocal<RunningStep?> Current = new();

    // Protects _outcome and _hasWaited while a cursor is saved.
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

    /// <summary>The cursor of the latest save; empty if there is none.</summary>
    public ByteString Cursor => steps.Find(name)?.Value ?? ByteString.Empty;

    private bool IsWaiting => steps.Find(name)?.State == StepWaiting;

    /// <summary>Returns the step whose body is calling. Fails the job if there is none.</summary>
    public static RunningStep Of(JobContext job, string method)
    {
        job.ThrowIfEnded();
        return Calling is { } step && step._job == job
            ? step
            : throw job.Fail($"{method} was called outside a step. Call it, and await it, inside StepAsync.");
    }

    /// <summary>Runs the body and records the step as finished.</summary>
    public async Task RunAsync<T>(
        Func<CancellationToken, Task<T>> body, JsonTypeInfo? type, CancellationToken cancellationToken)
    {
        var value = await RunBodyAsync(body, cancellationToken);

        // A step that was asked to stop may have returned early, or from its catch block.
        _job.HasStepReturnedAfterStop |= _job.StopReason == StopReason.WorkerStopping;
        await _job.ThrowIfEndedOrStoppedAsync();
        cancellationToken.ThrowIfCancellationRequested();
        _job.RunSaveChecks();
        await SaveAsync(StepFinished, type is null ? ByteString.Empty : Serialize(value, type, "value"), default);
    }

    public T? GetCursor<T>() => Cursor is { IsEmpty: false } cursor
        ? _job.Read<T>(cursor, _job.Json.GetTypeInfo(typeof(T)), $"the cursor of step '{name}'")
        : default;

    public async Task SaveCursorAsync<T>(T cursor, CancellationToken cancellationToken)
    {
        var value = Serialize(cursor, _job.Json.GetTypeInfo(typeof(T)), "cursor");
        cancellationToken.ThrowIfCancellationRequested();
        _job.RunSaveChecks();
        await SaveAsync(TakeStateForCursor(), value, cancellationToken);
        await steps.AskIfNeededAsync(name);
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
            if (IsWaiting && await _job.GetWaitOutcomeAsync(cancellationToken) is { Targets.Count: > 0 } outcome)
            {
                return _outcome = Match(outcome, targets);
            }

            _job.ThrowIfEnded();
            var request = new V1.SaveStepRequest
            {
                Step = new V1.Step { Name = name, State = StepWaiting, Value = Cursor },
                Wait = Messages.ToSuspension(targets, timeout),
            };
            await steps.SuspendAsync(request, cancellationToken);
            throw new UnreachableException();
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
            await steps.SaveAsync(new V1.Step { Name = name, State = StepStarted, Value = Cursor }, default)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            throw;
        }
        finally
        {
            Volatile.Write(ref _hasReturned, true);
        }
    }

    private async Task SaveAsync(V1.StepState state, ByteString value, CancellationToken cancellationToken)
    {
        await steps.SaveAsync(new V1.Step { Name = name, State = state, Value = value }, cancellationToken);
        await _job.ReleaseIfRequestedAsync($"{name} {state} {value.GetHashCode()}");
    }

    // A save before a resumed wait keeps the wait's outcome. A save after it lets the step wait again.
    private V1.StepState TakeStateForCursor()
    {
        lock (_lock)
        {
            if (_outcome is null)
            {
                return IsWaiting ? StepWaiting : StepStarted;
            }

            (_outcome, _hasWaited) = (null, false);
            return StepStarted;
        }
    }

    private ByteString Serialize(object? value, JsonTypeInfo type, string noun)
    {
        const string Requeue = "Then requeue the job, which repeats only this step.";
        ByteString json;
        try
        {
            json = SavedSteps.Serialize(value, type);
        }
        catch (Exception error)
        {
            // The value's getters and converters can throw anything, and a retry would only repeat the step's effect.
            throw _job.Fail(
                $"The {noun} of step '{name}' cannot be serialized as JSON. {error.Message} Use another type. "
                + Requeue,
                error);
        }

        // A codec changes the size, so only the cluster can check it then.
        return json.Length <= SavedSteps.MaxValueBytes || _job.Encoder.HasCodec ? json : throw _job.Fail(
            $"The {noun} of step '{name}' has {json.Length} bytes; the limit is {SavedSteps.MaxValueBytes}. Store the "
            + $"data elsewhere, and use a reference to it. {Requeue}");
    }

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
