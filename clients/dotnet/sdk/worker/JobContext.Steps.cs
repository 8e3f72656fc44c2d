namespace Sched.Sdk;

/// <content>Named steps, built on saved state.</content>
public sealed partial class JobContext
{
    /// <summary>
    /// Runs steps in order, and saves after each, so that a later attempt skips the finished steps. Work since the last
    /// save runs again. Call it once in a handler, and do not combine it with <see cref="SaveStateAsync"/>. A step that
    /// returns after the handler was asked to stop is not finished. A step that has saved a cursor or is waiting
    /// continues first, even if a new build has inserted steps before it.
    /// </summary>
    /// <param name="steps">The steps, with distinct names.</param>
    /// <param name="cancellationToken">The handler's token. It is passed to each step.</param>
    /// <exception cref="ArgumentException">A name is empty or repeated.</exception>
    /// <exception cref="InvalidOperationException">
    /// The job was saved in a step that is not in the list, or its state was not saved by this method.
    /// </exception>
    /// <exception cref="OperationCanceledException">See <see cref="SaveStateAsync"/>.</exception>
    /// <exception cref="SchedException">See <see cref="SaveStateAsync"/>.</exception>
    public async Task RunStepsAsync(IReadOnlyList<JobStep> steps, CancellationToken cancellationToken = default)
    {
        var saved = ReadStepState(CheckNames(steps));
        var done = saved.Done;
        var resumed = saved.Cursor is not null || saved.IsWaiting ? saved.Step : "";
        var left = new Queue<JobStep>(
            steps.ExceptBy(done, static step => step.Name).OrderBy(step => step.Name != resumed));
        while (left.TryDequeue(out var step))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var state = step.Name == resumed ? saved : new StepState(done, step.Name);
            await new StepContext(this, state).RunAsync(step, cancellationToken);

            // A step that was asked to stop may have returned early.
            await ThrowIfStoppedAsync();
            cancellationToken.ThrowIfCancellationRequested();
            done = [.. done, step.Name];
            var next = new StepState(done, left.TryPeek(out var following) ? following.Name : "");
            await SaveStateAsync(next.ToJson(), next.Step, CancellationToken.None);
        }
    }

    private static HashSet<string> CheckNames(IReadOnlyList<JobStep> steps)
    {
        ArgumentNullException.ThrowIfNull(steps);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var step in steps)
        {
            if (string.IsNullOrEmpty(step.Name) || !names.Add(step.Name))
            {
                throw new ArgumentException(
                    $"The step name '{step.Name}' is empty or repeated. Give each step its own name.", nameof(steps));
            }
        }

        return names;
    }

    private StepState ReadStepState(HashSet<string> names)
    {
        var state = StepState.Parse(SavedState) ?? throw new InvalidOperationException(
            "The job's state was not saved by steps. Deploy a build that can read it, or run "
            + $"`schedctl job requeue {Id} --start-over`.");
        return state.Step.Length == 0 || names.Contains(state.Step) ? state : throw new InvalidOperationException(
            $"The job was saved in step '{state.Step}', which this handler does not have. Deploy a build that has it, "
            + $"or run `schedctl job requeue {Id} --start-over`.");
    }
}
