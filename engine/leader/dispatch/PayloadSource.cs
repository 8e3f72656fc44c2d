using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>Loads the jobs for leased runs from the cache, falling back to the store.</summary>
internal sealed partial class PayloadSource(
    EngineHost host,
    IPayloadReader reader,
    LeaderClock clock,
    TimeProvider time,
    LeaderOptions options,
    ILogger logger)
{
    // Other acks wait for the read of a key, so it is not retried indefinitely.
    private const int MaxKeyReadAttempts = 3;

    private readonly DeliveryReadLimiter _readLimiter = new();

    /// <summary>
    /// Loads the jobs for a block of leases. Retries failed reads until the worker disconnects, because giving up would
    /// leave the runs leased but undelivered.
    /// </summary>
    public async Task<DeliveredBlock> LoadLeasedJobsAsync(
        FencingToken firstToken, LeaseView[] leases, Func<bool> isConnected)
    {
        // Look up the names now rather than caching them, because queue IDs can be reused.
        var queue = leases[0].QueueNumber;
        var (queueName, ns, namespaceName) = GetQueueAndNamespace(queue);

        // Read the saved state before the store. A job that finishes during that read would otherwise appear to have
        // none, and its handler would start from the beginning. For the same reason, omit jobs that have finished.
        var (resumed, finished) = host.Read(engine => (ReadSavedStates(engine, leases), FindFinished(engine, leases)));
        if (!firstToken.IsNone && resumed is null && finished is null
            && await TryReadColumnarAsync(ns, leases) is { } columnar)
        {
            return new DeliveredBlock(queue, queueName, namespaceName, firstToken, []) { ColumnarLeases = columnar };
        }

        var jobs = new JobRecord[leases.Length];
        var missing = FillFromCache(leases, jobs);
        while ((missing.Length > 0 || Array.Exists(resumed ?? [], IsUnread)) && isConnected())
        {
            try
            {
                if (missing.Length > 0)
                {
                    var read = await _readLimiter.RunAsync(ns, queue, () => reader.ReadJobsForDeliveryAsync(missing));
                    FillMissingJobs(leases, jobs, missing, read);
                    missing = [];
                }

                await ReadStatesAsync(resumed ?? []);
                break;
            }
            catch (Exception error)
            {
                Log.CannotRead(logger, leases.Length, error);
                await Task.Delay(options.RetryDelay, time);
            }
        }

        finished?.ForEach(i => jobs[i] = default);
        for (var i = 0; i < resumed?.Length; i++)
        {
            jobs[i] = IsUnread(resumed[i]) ? default : jobs[i];
        }

        var runs = PairLeasesWithJobs(leases, jobs, resumed);
        var isComplete = runs.Length == leases.Length;
        return new DeliveredBlock(queue, queueName, namespaceName, isComplete ? firstToken : FencingToken.None, runs)
        {
            UnreadableLeases = isComplete ? [] : host.Read(
                engine => leases.Where((lease, i) => jobs[i].Seq == 0 && engine.Runs.IsLive(lease.Run.Seq)).ToArray()),
        };
    }

    /// <summary>
    /// Sets <see cref="AckItem.Key"/> in the acks that pause a key. It stays empty if the job's record is unreadable,
    /// or if the session does not hold the lease: anyone can guess a fencing token.
    /// </summary>
    public async Task<AckItem[]> AddKeysAsync(uint session, AckItem[] items)
    {
        var seqs = host.Read(engine => items
            .Where(item => item.AckType == AckType.KeyRateLimited
                && engine.Runs.FindStartedRun(item.Seq) is { State: RunState.Leased } run
                && run.LeaseToken == item.Token && run.SessionNumber == session)
            .Select(static item => item.Seq).ToArray());
        var keys = await ReadKeysOrNoneAsync(seqs);
        return Array.ConvertAll(items, item => item.AckType == AckType.KeyRateLimited
            ? item with { Key = keys.GetValueOrDefault(item.Seq) }
            : item);
    }

    private async Task<Dictionary<long, byte[]>> ReadKeysOrNoneAsync(long[] seqs)
    {
        for (var attempt = 0; attempt < MaxKeyReadAttempts && seqs.Length > 0; attempt++)
        {
            try
            {
                // Copy the key, because a slice would keep the whole record in memory.
                return await reader.SelectJobsAsync(seqs, static job => job.Seq == 0 ? [] : job.Spec.Key.ToArray());
            }
            catch (Exception error)
            {
                Log.CannotRead(logger, seqs.Length, error);
                await Task.Delay(options.RetryDelay, time);
            }
        }

        return [];
    }

    // Returns the positions of the leases whose jobs have finished since the grant, or null if no job has.
    private static List<int>? FindFinished(JobEngine engine, LeaseView[] leases)
    {
        List<int>? finished = null;
        for (var i = 0; i < leases.Length; i++)
        {
            if (leases[i].Run.Seq <= engine.Runs.LastSeq && !engine.Runs.IsLive(leases[i].Run.Seq))
            {
                (finished ??= []).Add(i);
            }
        }

        return finished;
    }

    private static bool IsUnread(ResumedRun? run) => run?.State is { StateKey: not null, State.IsEmpty: true };

    // A state stays unread if its record is corrupt, or its job has finished or started over meanwhile.
    private Task ReadStatesAsync(ResumedRun?[] resumed) => Task.WhenAll(resumed.Select(async (run, i) =>
    {
        try
        {
            if (IsUnread(run) && await reader.ReadValuesAsync([run!.State.StateKey!.Value]) is [var state])
            {
                resumed[i] = run with { State = run.State with { State = state.Value } };
            }
        }
        catch (CorruptRecordException)
        {
            // The reader has reported it.
        }
    }));

    // Returns the saved state for each lease, or null if no job has any.
    private static ResumedRun?[]? ReadSavedStates(JobEngine engine, LeaseView[] leases)
    {
        ResumedRun?[]? resumed = null;
        for (var i = 0; i < leases.Length; i++)
        {
            if (engine.SavedStates.Find(leases[i].Run.Seq) is { HasState: true } state)
            {
                resumed ??= new ResumedRun?[leases.Length];
                resumed[i] = new ResumedRun(state, engine.Waits.FindSuspension(state.RunSeq) is { HasTimedOut: true });
            }
        }

        return resumed;
    }

    // Tries to read the leased jobs in columnar form. Returns null if there are too few, they are already cached, or
    // they must be read one by one.
    private async ValueTask<ColumnarLeases?> TryReadColumnarAsync(uint ns, LeaseView[] leases)
    {
        if (leases.Length < ColumnarLeases.MinLeaseCount || host.JobCache.Contains(leases[0].Run.Seq)
            || AreScattered(leases))
        {
            return null;
        }

        try
        {
            var seqs = Array.ConvertAll(leases, static lease => lease.Run.Seq);
            var slices = await _readLimiter.RunAsync(
                ns, leases[0].QueueNumber, () => reader.ReadBlockSlicesAsync(seqs));
            return slices is null ? null : new ColumnarLeases(leases, slices, clock.NowMs());
        }
        catch (Exception error)
        {
            Log.CannotRead(logger, leases.Length, error);
            return null;
        }
    }

    // Whether few jobs follow their predecessor in submit order, as when keys alternated in the submission. Such jobs
    // form no slices, and the attempt to read slices would cost two lookups per job.
    private static bool AreScattered(LeaseView[] leases)
    {
        var adjacentCount = 0;
        for (var i = 1; i < leases.Length; i++)
        {
            adjacentCount += leases[i].Run.Seq == leases[i - 1].Run.Seq + 1 ? 1 : 0;
        }

        return adjacentCount < leases.Length / 2;
    }

    // Returns the uncached jobs in submit order, so that records adjacent on disk are read together. Leases are in
    // another order if keys take turns.
    private long[] FillFromCache(LeaseView[] leases, JobRecord[] jobs)
    {
        var missing = new List<long>();
        for (var i = 0; i < leases.Length; i++)
        {
            var seq = leases[i].Run.Seq;
            if (!host.JobCache.TryTake(seq, out jobs[i]))
            {
                missing.Add(seq);
            }
        }

        missing.Sort();
        return [.. missing];
    }

    private static void FillMissingJobs(LeaseView[] leases, JobRecord[] jobs, long[] sortedSeqs, JobRecord[] read)
    {
        for (var i = 0; i < jobs.Length; i++)
        {
            if (jobs[i].Seq == 0)
            {
                jobs[i] = read[Array.BinarySearch(sortedSeqs, leases[i].Run.Seq)];
            }
        }
    }

    // Pairs each lease with its job. Leases without a job record are omitted: the run may have finished in the
    // meantime, and then there is nothing to deliver.
    private DeliveredRun[] PairLeasesWithJobs(LeaseView[] leases, JobRecord[] jobs, ResumedRun?[]? resumed)
    {
        var nowMs = clock.NowMs();
        var batches = host.Read(
            engine => Array.ConvertAll(leases, lease => engine.Batches.GetBatchNameOfRun(lease.Run.Seq)));
        var runs = new List<DeliveredRun>(leases.Length);
        for (var i = 0; i < leases.Length; i++)
        {
            if (jobs[i].Seq != 0)
            {
                var run = DeliveredRun.Create(nowMs, leases[i], jobs[i], batches[i]);
                runs.Add(resumed?[i] is { } saved
                    ? run with { SavedState = saved.State, HasWaitTimedOut = saved.HasWaitTimedOut }
                    : run);
            }
        }

        return [.. runs];
    }

    private (string Queue, uint NamespaceNumber, string Namespace) GetQueueAndNamespace(uint queue) =>
        host.Read(engine =>
        {
            var view = engine.Queues.GetView(queue);
            return (view.Name, view.NamespaceNumber, engine.Namespaces.GetName(view.NamespaceNumber));
        });

    private sealed record ResumedRun(SavedStateView State, bool HasWaitTimedOut);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "The payloads of {Count} leased jobs could not be read. Retrying.")]
        public static partial void CannotRead(ILogger logger, int count, Exception error);
    }
}
