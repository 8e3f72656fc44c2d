namespace Sched.Sdk;

/// <summary>The running step, valid until it returns; see <see cref="JobContext.RunStepsAsync"/>.</summary>
public sealed class StepContext
{
    private readonly JobContext _job;
    private StepState _state;
    private bool _hasWaited;
    private volatile bool _isClosed;

    // The outcome that a wait has returned since the last save.
    private WaitOutcome? _outcome;

    internal StepContext(JobContext job, StepState state) => (_job, _state) = (job, state);

    /// <summary>The step's name.</summary>
    public string Name => _state.Step;

    /// <summary>
    /// The cursor that this step saved last, in any attempt; null if there is none. If a client in another language
    /// saved a value that is not a string, this is its JSON text.
    /// </summary>
    public string? Cursor => _state.Cursor;

    /// <summary>Saves the step's position. Work since the last save runs again in a later attempt.</summary>
    /// <param name="cursor">The position. It shares 4 KiB with the names of the steps.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The cursor may still be saved.</param>
    /// <exception cref="InvalidOperationException">The step has already returned.</exception>
    /// <exception cref="OperationCanceledException">See <see cref="JobContext.SaveStateAsync"/>.</exception>
    /// <exception cref="SchedException">See <see cref="JobContext.SaveStateAsync"/>.</exception>
    public async Task SaveAsync(string cursor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(cursor);
        ThrowIfClosed();
        var endsWait = _outcome is not null;
        var state = new StepState(_state.Done, Name) { Cursor = cursor, IsWaiting = _state.IsWaiting && !endsWait };
        await _job.SaveStateAsync(state.ToJson(), Name, cancellationToken);
        _state = state;
        if (endsWait)
        {
            (_outcome, _hasWaited) = (null, false);
        }
    }

    /// <summary>
    /// Waits for jobs or batches without occupying a slot. The first call suspends the job and ends the handler. The
    /// step then runs again from its start, and a call with the same targets returns the outcome. After a save, the
    /// step can wait again; its cursor must then make it skip the earlier wait. If the step throws after a timeout or
    /// an unsuccessful target, its retry waits again.
    /// </summary>
    /// <param name="targets">What to wait for. The outcome has the same order.</param>
    /// <param name="timeout">When the job starts again at the latest, 1 s to 30 days. Default: 1 day.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="JobSuspendedException">The job was suspended.</exception>
    /// <exception cref="InvalidOperationException">
    /// The step has not saved since its last wait, or has already returned.
    /// </exception>
    /// <exception cref="SchedException">See <see cref="JobContext.SuspendAsync"/>.</exception>
    public async Task<WaitOutcome> WaitForAsync(
        WaitTargets targets, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(targets);
        ThrowIfClosed();
        if (Interlocked.Exchange(ref _hasWaited, true))
        {
            throw new InvalidOperationException(
                $"Step '{Name}' waits twice. Pass all targets to one call, or save a cursor between the waits.");
        }

        try
        {
            var outcome = _state.IsWaiting ? Match(await _job.GetWaitOutcomeAsync(cancellationToken), targets) : null;
            if (outcome is null)
            {
                ThrowIfClosed();
                var waiting = _state with { IsWaiting = true };
                await _job.SuspendAsync(waiting.ToJson(), targets, timeout, Name, cancellationToken);
            }

            return _outcome = outcome!;
        }
        catch
        {
            _hasWaited = false;
            throw;
        }
    }

    internal async Task RunAsync(JobStep step, CancellationToken cancellationToken)
    {
        try
        {
            await step.RunAsync(this, cancellationToken);
        }
        catch (Exception) when (_job.StopReason == StopReason.None && _outcome is { } outcome && !IsSuccess(outcome))
        {
            // An outcome never changes, so every retry would fail in the same way unless it waits again.
            _isClosed = true;
            await _job.TrySaveStateAsync((_state with { IsWaiting = false }).ToJson(), Name);
            throw;
        }
        finally
        {
            _isClosed = true;
        }
    }

    private static bool IsSuccess(WaitOutcome outcome) =>
        !outcome.HasTimedOut && outcome.Targets.All(static target => target.Status == TargetStatus.Succeeded);

    // Returns the outcome in the order of the targets; null if it belongs to a wait for other targets.
    private static WaitOutcome? Match(WaitOutcome outcome, WaitTargets targets)
    {
        var found = outcome.Targets.ToLookup(static target => (target.JobId, target.BatchName));
        var wanted = targets.Jobs.Select(static id => (id, ""))
            .Concat(targets.Batches.Select(static name => ("", name)))
            .ToList();
        return wanted.Count > 0 && wanted.ToHashSet().SetEquals(found.Select(static group => group.Key))
            ? outcome with { Targets = [.. wanted.Select(key => found[key].First())] }
            : null;
    }

    private void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw new InvalidOperationException(
                $"Step '{Name}' has already returned. Await its saves and waits before it returns.");
        }
    }
}
