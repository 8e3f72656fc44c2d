using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using static Sched.V1.StepState;

namespace Sched.Sdk.Internal;

/// <summary>Runs the unfinished steps of one attempt, and returns the stored values of the finished steps.</summary>
internal sealed partial class StepRunner(JobContext job)
{
    private bool _hasWarned;

    public StepSequence Sequence { get; } = new(job);

    public SavedSteps Saved { get; } = new(job);

    /// <param name="name">The step's name.</param>
    /// <param name="body">The step's work.</param>
    /// <param name="type">The type of the step's value; null if it has none.</param>
    /// <param name="cancellationToken">Cancels the body's token, in addition to the handler's token.</param>
    public Task<T> RunAsync<T>(
        string name, Func<CancellationToken, Task<T>> body, JsonTypeInfo? type, CancellationToken cancellationToken) =>
        Sequence.RunAsync(name, async () =>
        {
            if (await PrepareIfUnfinishedAsync(name))
            {
                await new RunningStep(job, name, Saved).RunAsync(body, type, cancellationToken);
            }

            return type is null ? default! : job.Read<T>(Saved.Find(name)!.Value, type, $"the value of step '{name}'");
        });

    /// <summary>Runs a sleep or a wait for a signal. Returns the signal's value; empty if there is none.</summary>
    public Task<ByteString> SuspendOnceAsync(V1.SaveStepRequest request, CancellationToken cancellationToken) =>
        Sequence.RunAsync(request.Step.Name, async () =>
        {
            if (await PrepareIfUnfinishedAsync(request.Step.Name))
            {
                await Saved.SuspendAsync(request, cancellationToken);
            }

            return Saved.Find(request.Step.Name)!.Value;
        });

    // Finds every reason why the step could not be recorded, before it has any effect.
    private async Task<bool> PrepareIfUnfinishedAsync(string name)
    {
        await Saved.LoadAsync();
        var stored = Saved.Find(name);
        if (stored is { State: not (StepStarted or StepWaiting) })
        {
            return stored.State == StepFinished
                ? false
                : throw job.Unreadable($"step '{name}', which has the state {stored.State}", null);
        }

        if (stored is null && Saved.Names.Count >= SavedSteps.MaxSteps)
        {
            throw job.Fail(
                $"Step '{name}' cannot run, because a job can have only {SavedSteps.MaxSteps} steps. Use a cursor or "
                + $"children instead of a step for each item. Then {job.StartOverHint}.");
        }

        await job.ReleaseIfRequestedAsync(resumePoint: null);
        await Saved.AskIfNeededAsync(name);
        if (!_hasWarned && stored is null && job.HasSaved
            && Saved.Names.FirstOrDefault(each => !Sequence.HasReached(each)) is { } skipped)
        {
            _hasWarned = true;
            Log.StoredStepNotReached(job.Logger, job.Id, job.Type, name, skipped);
        }

        return true;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "Job '{Id}' ('{Type}') runs the new step '{Step}', but has not reached its stored step '{Stored}'. If a "
            + "step was renamed, its work is being repeated.")]
        public static partial void StoredStepNotReached(
            ILogger logger, string id, string type, string step, string stored);
    }
}
