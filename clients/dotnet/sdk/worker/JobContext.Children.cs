namespace Sched.Sdk;

/// <content>Groups of children, which the job submits once and waits for without a slot.</content>
public sealed partial class JobContext
{
    /// <summary>
    /// Submits a group of children and waits for them, without using a slot or an attempt. The first call suspends the
    /// job and ends the handler. When all children have finished, the handler runs again from its start, and the call
    /// returns. Each child is created once, whenever the parent is interrupted. Do not call it inside a step.
    /// </summary>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="children">
    /// 0 to 10,000 jobs without an ID or a batch. Every attempt must pass the same items in the same order, or the job
    /// waits for another build. Unless it sets its own, a child inherits this job's queue, fairness key, priority,
    /// headers and labels.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    /// <exception cref="JobSuspendedException">The job was suspended. The handler's result is ignored.</exception>
    /// <exception cref="ChildFailedException">All children have finished, and some have not succeeded.</exception>
    /// <exception cref="InvalidOperationException">
    /// The name was used before, a step is running or has thrown, or there are too many children. The job fails
    /// permanently, even if the handler catches this exception.
    /// </exception>
    /// <exception cref="SchedException">
    /// The cluster rejected the group or a child. If a retry cannot help, as with
    /// <see cref="ErrorReasons.FamilyTooLarge"/>, <see cref="ErrorReasons.DependencyCycle"/> or an invalid child, the
    /// job fails permanently.
    /// </exception>
    public async Task RunChildrenAsync(
        string name, IEnumerable<JobRequest> children, CancellationToken cancellationToken = default) =>
        ThrowIfFailed(await RunChildrenWithOutcomesAsync(name, children, cancellationToken));

    /// <summary>
    /// Like <see cref="RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)"/>, and returns the
    /// children's results in their order. If a result was truncated or is not JSON, the job fails permanently.
    /// </summary>
    /// <typeparam name="TResult">The result type; see <see cref="JobWorkerOptions.Json"/>.</typeparam>
    /// <inheritdoc cref="RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)"/>
    public async Task<IReadOnlyList<TResult>> RunChildrenAsync<TResult>(
        string name, IEnumerable<JobRequest> children, CancellationToken cancellationToken = default)
    {
        var type = Json.GetTypeInfo(typeof(TResult));
        var outcomes = await RunChildrenWithOutcomesAsync(name, children, cancellationToken);
        ThrowIfFailed(outcomes);
        return [.. outcomes.Select(outcome => outcome.ReadResult<TResult>(type))];
    }

    /// <summary>
    /// Like <see cref="RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)"/>, but returns the
    /// children's outcomes in their order, instead of throwing if a child has failed.
    /// </summary>
    /// <inheritdoc cref="RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)" path="/param"/>
    public Task<IReadOnlyList<ChildOutcome>> RunChildrenWithOutcomesAsync(
        string name, IEnumerable<JobRequest> children, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(children);
        return Steps.Sequence.RunAsync<IReadOnlyList<ChildOutcome>>(name, async () =>
        {
            var call = new ChildGroupCall(this, name, children);
            await call.RunAsync(cancellationToken);
            if (call.Outcomes.Exists(static outcome => !outcome.IsSuccess))
            {
                // The next step may compensate for the failure, so a requeue must not run the children again.
                Steps.Saved.AskBeforeNextStep();
            }

            return call.Outcomes.AsReadOnly();
        });
    }

    /// <summary>
    /// Like <see cref="RunChildrenAsync{TResult}"/>, but returns the children's outcomes in their order, instead of
    /// throwing if a child has failed.
    /// </summary>
    /// <typeparam name="TResult">The result type; see <see cref="JobWorkerOptions.Json"/>.</typeparam>
    /// <inheritdoc cref="RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)" path="/param"/>
    public async Task<IReadOnlyList<ChildOutcome<TResult>>> RunChildrenWithOutcomesAsync<TResult>(
        string name, IEnumerable<JobRequest> children, CancellationToken cancellationToken = default)
    {
        var type = Json.GetTypeInfo(typeof(TResult));
        var outcomes = await RunChildrenWithOutcomesAsync(name, children, cancellationToken);
        return [.. outcomes.Select(outcome => new ChildOutcome<TResult>(outcome, type))];
    }

    private static void ThrowIfFailed(IReadOnlyList<ChildOutcome> outcomes)
    {
        if (outcomes.FirstOrDefault(static outcome => !outcome.IsSuccess) is { } failed)
        {
            throw new ChildFailedException(failed.Group);
        }
    }
}
