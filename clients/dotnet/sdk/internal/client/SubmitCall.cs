namespace Sched.Sdk.Internal;

/// <summary>
/// Sends jobs in one request, and retries those without a final result until the deadline. If the whole request fails,
/// it is halved, so that no job fails only because it shared a request. Otherwise each remaining job gets that error;
/// nothing is thrown.
/// </summary>
internal sealed class SubmitCall(UnaryCaller caller, Func<ulong> random)
{
    /// <inheritdoc cref="UnaryCaller.NewCall"/>
    public long NewCall() => caller.NewCall();

    /// <summary>Fills <paramref name="results"/> as responses arrive, and returns it.</summary>
    /// <remarks>After a result for which <paramref name="stopsCall"/> is true, no further half is sent.</remarks>
    public async Task<SubmitResult[]> SendAsync(
        string namespaceName,
        IReadOnlyList<V1.JobSpec> jobs,
        CallDeadline deadline,
        SubmitResult[] results,
        Predicate<SubmitResult> stopsCall,
        CancellationToken cancellationToken)
    {
        deadline = deadline.Call == 0 ? deadline with { Call = NewCall() } : deadline;
        var failedDependencies = new FailedDependencies();
        var parts = new Stack<List<int>>([[.. Enumerable.Range(0, jobs.Count)]]);
        SchedException? stopError = null;
        while (parts.TryPop(out var part))
        {
            var open = part.FindAll(index => !TryFail(index, failedDependencies.FindError(jobs[index]) ?? stopError));
            try
            {
                for (var backoff = new Backoff(random); open.Count > 0;)
                {
                    await SendOpenAsync(namespaceName, jobs, open, results, deadline, cancellationToken);
                    open = open.FindAll(index => MustRetry(jobs[index], ref results[index], failedDependencies));
                    if (open is [var first, ..])
                    {
                        await caller.PauseAsync(
                            backoff.Next(), deadline.Start, results[first].Error!, cancellationToken);
                    }
                }
            }
            catch (SchedException error) when (open.Count > 1 && Errors.MayBeCausedBySharing(error))
            {
                parts.Push(open[(open.Count / 2)..]);
                parts.Push(open[..(open.Count / 2)]);
                part.RemoveAll(open.ToHashSet().Contains);
            }
            catch (SchedException error)
            {
                open.ForEach(index => TryFail(index, error));
            }

            if (parts.Count > 0)
            {
                stopError ??= part.Select(index => results[index]).FirstOrDefault(result => stopsCall(result))?.Error
                    ?? (caller.Remaining(deadline.Start) > TimeSpan.Zero ? null : new SchedException(
                        ErrorCode.Unavailable, "", "No node confirmed the submission within the timeout."));
            }
        }

        return results;

        bool TryFail(int index, SchedException? error)
        {
            if (error is not null)
            {
                failedDependencies.AddIfFailed(jobs[index], results[index] = new SubmitResult(jobs[index].Id, error));
            }

            return error is not null;
        }
    }

    // Call it in the order of the jobs. It fails a job whose dependency will not be sent again.
    private static bool MustRetry(V1.JobSpec job, ref SubmitResult result, FailedDependencies failedDependencies)
    {
        if (result.Error is { IsTransient: true })
        {
            if (failedDependencies.FindError(job) is not { } error)
            {
                return true;
            }

            result = new SubmitResult(job.Id, error);
        }

        failedDependencies.AddIfFailed(job, result);
        return false;
    }

    private async Task SendOpenAsync(
        string namespaceName,
        IReadOnlyList<V1.JobSpec> jobs,
        List<int> open,
        SubmitResult[] results,
        CallDeadline deadline,
        CancellationToken cancellationToken)
    {
        var request = new V1.SubmitJobsRequest { Namespace = namespaceName };
        request.Jobs.AddRange(open.Select(index => jobs[index]));
        var response = await caller.CallAsync(
            (invoker, callOptions) =>
                new V1.JobService.JobServiceClient(invoker).SubmitJobsAsync(request, callOptions),
            open.Count > 1 ? deadline.ForSplittable(request.CalculateSize()) : deadline,
            cancellationToken);
        if (response.Results.Count != open.Count)
        {
            throw new SchedException(
                ErrorCode.Internal, "", $"Sent {open.Count} jobs but received {response.Results.Count} results.");
        }

        for (var i = 0; i < open.Count; i++)
        {
            results[open[i]] = ToResult(jobs[open[i]].Id, response.Results[i]);
        }
    }

    public static SubmitResult ToResult(string id, V1.SubmitResult result) =>
        result.ResultCase == V1.SubmitResult.ResultOneofCase.Submitted
            ? new SubmitResult(id, Messages.ToSubmitted(result.Submitted))
            : new SubmitResult(
                id, Errors.From(result.Error ?? new V1.ItemError { Code = (int)ErrorCode.Internal }));
}
