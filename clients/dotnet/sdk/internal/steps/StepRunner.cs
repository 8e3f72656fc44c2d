using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>Runs the unfinished steps of one attempt, and returns the stored values of the finished steps.</summary>
internal sealed partial class StepRunner(JobContext job)
{
    // Null until the attempt's first step.
    private SavedSteps? _state;
    private bool _hasState = !job.SavedState.IsEmpty;
    private bool _hasWarned;

    public StepSequence Sequence { get; } = new(job);

    /// <param name="name">The step's name.</param>
    /// <param name="body">The step's work.</param>
    /// <param name="type">The type of the step's value; null if it has none.</param>
    /// <param name="cancellationToken">Cancels the body's token, in addition to the handler's token.</param>
    public Task<T> RunAsync<T>(
        string name, Func<CancellationToken, Task<T>> body, JsonTypeInfo? type, CancellationToken cancellationToken) =>
        Sequence.RunAsync(name, async () =>
        {
            _state ??= SavedSteps.Parse(job.SavedState.Span) ?? throw job.Unreadable("the job's saved state", null);
            if (_state.Find(name) is null or { Status: SavedStep.Started or SavedStep.Waiting })
            {
                await PrepareAsync(name, _state);
                var step = new RunningStep(job, name, _state);
                try
                {
                    await step.RunAsync(body, type, cancellationToken);
                }
                finally
                {
                    _state = step.State;
                }
            }

            return ReadValue<T>(_state.Find(name)!, type);
        });

    // Finds every reason why the step could not be recorded, before it has any effect.
    private async Task PrepareAsync(string name, SavedSteps state)
    {
        if (state.With(RunningStep.NewLostMarker(name, int.MaxValue)).ToJson().Length > SavedSteps.MaxBytes)
        {
            throw job.Fail(
                $"Step '{name}' cannot run, because the {state.Steps.Count} earlier steps use {state.ToJson().Length} "
                + $"of the {SavedSteps.MaxBytes} bytes of saved state. Return references instead of data, and use a "
                + $"cursor or children instead of a step for each item. Then {job.StartOverHint}.");
        }

        await job.ReleaseIfRequestedAsync(resumePoint: null);
        if (!_hasState)
        {
            await job.SaveStepsAsync(state, name, isProgress: false, CancellationToken.None);
            _hasState = true;
        }

        if (!_hasWarned && state.Find(name) is null
            && state.Steps.FirstOrDefault(step => !Sequence.HasReached(step.Name)) is { } skipped)
        {
            _hasWarned = true;
            Log.StoredStepNotReached(job.Logger, job.Id, job.Type, name, skipped.Name);
        }
    }

    private T ReadValue<T>(SavedStep step, JsonTypeInfo? type) => step switch
    {
        { Status: SavedStep.Done } when type is null => default!,
        { Status: SavedStep.Done, Data: { } value } => job.Read<T>(value, type, $"the value of step '{step.Name}'"),
        { Status: SavedStep.Lost } => throw job.Fail(RunningStep.DescribeLoss(job, step, cause: null)),
        _ => throw job.Unreadable($"step '{step.Name}', which has the status '{step.Status}' and no value", null),
    };

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "Job '{Id}' ('{Type}') runs the new step '{Step}', but has not reached its stored step '{Stored}'. If a "
            + "step was renamed, its work is being repeated.")]
        public static partial void StoredStepNotReached(
            ILogger logger, string id, string type, string step, string stored);
    }
}
