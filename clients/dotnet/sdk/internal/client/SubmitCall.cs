namespace Sched.Sdk.Internal;

/// <summary>
/// Sends jobs in one request, and retries those without a final result until the deadline. If the whole request fails,
/// each remaining job gets that error; nothing is thrown.
/// </summary>
internal sealed class SubmitCall(UnaryCaller caller, Func<ulong> random)
{
    /// <summary>Fills <paramref name="results"/> as responses arrive, and returns it.</summary>
    public async Task<SubmitResult[]> SendAsync(
        string namespaceName,
        IReadOnlyList<V1.JobSpec> jobs,
        CallDeadline deadline,
        SubmitResult[] results,
        CancellationToken cancellationToken)
    {
        var open = Enumerable.Range(0, jobs.Count).ToList();
        var (backoff, failedDependencies) = (new Backoff(random), new FailedDependencies());
        try
        {
            while (true)
            {
                await SendOpenAsync(namespaceName, jobs, open, results, deadline, cancellationToken);
                open = open.FindAll(index => MustRetry(jobs[index], ref results[index], failedDependencies));
                if (open.Count == 0)
                {
                    return results;
                }

                await caller.PauseAsync(backoff.Next(), deadline.Start, results[open[0]].Error!, cancellationToken);
            }
        }
        catch (SchedException error)
        {
            foreach (var index in open)
            {
                results[index] = new SubmitResult(jobs[index].Id, error);
            }

            return results;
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
            deadline,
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
