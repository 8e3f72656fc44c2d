namespace Sched.Sdk.Internal;

/// <summary>
/// Sends the requests of one call, concurrently unless they share a key: a queue and fairness key, or a unique key. A
/// request with dependents waits for all earlier requests. If a job fails, its dependents are not sent. If its failure
/// stops the call, all unsent jobs get its error.
/// </summary>
/// <typeparam name="T">A job.</typeparam>
/// <param name="specOf">Returns a job's fields.</param>
/// <param name="send">Sends jobs, retries them, and returns their final results.</param>
/// <param name="fail">Returns the result of a job that is not sent.</param>
/// <param name="stopsCall">Whether a failed job stops the call.</param>
internal sealed class SubmitPipeline<T>(
    Func<T, V1.JobSpec> specOf,
    Func<T[], Task<IReadOnlyList<SubmitResult>>> send,
    Func<T, SchedException, SubmitResult> fail,
    Predicate<SubmitResult> stopsCall)
{
    private readonly FailedDependencies _failedDependencies = new();

    // The buffer of ShareKey.
    private readonly HashSet<OrderKey> _earlierKeys = [];
    private SchedException? _stopError;

    /// <summary>Returns the results in the order of the jobs.</summary>
    public async Task<IReadOnlyList<SubmitResult>> SendAsync(IEnumerable<T[]> requests)
    {
        var results = new List<SubmitResult>();
        var inFlight = new Queue<(T[] Jobs, Task<SubmitResult[]> Results)>();
        foreach (var jobs in requests)
        {
            var hasDependents = Array.Exists(jobs, job => specOf(job).After is not null);
            while (hasDependents && inFlight.TryDequeue(out var earlier))
            {
                results.AddRange(await earlier.Results);
            }

            while (inFlight.Count == SubmitLane.MaxRequestsInFlight || inFlight.Any(each => ShareKey(each.Jobs, jobs)))
            {
                results.AddRange(await inFlight.Dequeue().Results);
            }

            inFlight.Enqueue((jobs, SendOneAsync(jobs)));
        }

        while (inFlight.TryDequeue(out var last))
        {
            results.AddRange(await last.Results);
        }

        return results;
    }

    private bool ShareKey(T[] earlier, T[] later)
    {
        _earlierKeys.Clear();
        foreach (var job in earlier)
        {
            if (FairnessKeyOf(job) is { } key)
            {
                _earlierKeys.Add(key);
            }

            if (UniqueKeyOf(job) is { } unique)
            {
                _earlierKeys.Add(unique);
            }
        }

        return _earlierKeys.Count > 0 && Array.Exists(later, job =>
            (FairnessKeyOf(job) is { } key && _earlierKeys.Contains(key))
            || (UniqueKeyOf(job) is { } unique && _earlierKeys.Contains(unique)));
    }

    private async Task<SubmitResult[]> SendOneAsync(T[] jobs)
    {
        var (results, sent) = (new SubmitResult[jobs.Length], new List<int>(jobs.Length));
        for (var i = 0; i < jobs.Length; i++)
        {
            if ((_failedDependencies.FindError(specOf(jobs[i])) ?? _stopError) is { } error)
            {
                results[i] = Record(jobs[i], fail(jobs[i], error));
            }
            else
            {
                sent.Add(i);
            }
        }

        if (sent.Count > 0)
        {
            foreach (var (i, result) in sent.Zip(await send([.. sent.Select(position => jobs[position])])))
            {
                results[i] = Record(jobs[i], result);
            }
        }

        return results;
    }

    private SubmitResult Record(T job, SubmitResult result)
    {
        _failedDependencies.AddIfFailed(specOf(job), result);
        _stopError ??= result.Error is { } error && stopsCall(result) ? error : null;
        return result;
    }

    private OrderKey? FairnessKeyOf(T job) =>
        specOf(job) is { Key.Length: > 0 } spec ? new OrderKey(spec.Queue.OrNull() ?? "default", spec.Key) : null;

    private OrderKey? UniqueKeyOf(T job) => specOf(job).Unique is { } rule ? new OrderKey(Queue: null, rule.Key) : null;

    // A unique key has no queue.
    private readonly record struct OrderKey(string? Queue, string Key);
}
