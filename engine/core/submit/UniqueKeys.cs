namespace Sched.Engine;

/// <summary>
/// Unique keys: at most one live job may hold a key. A key's record points to the last job that acquired it and is
/// valid only while that job is live, so keys are never explicitly released.
/// </summary>
internal sealed class UniqueKeys(
    ApplyContext entry, EntryRecordCache reads, RunTable runs, SavedStateTable savedStates, RunLookup lookup)
{
    /// <summary>
    /// Checks a new job against the live job that last acquired its unique key. Returns a result if the new job must
    /// not be submitted.
    /// </summary>
    public ItemResult? CheckConflict(uint ns, UniqueRule? unique, out UniqueKeyClaim claim)
    {
        claim = default;
        if (unique is not { } rule || !TryFindHolder(ns, rule.Key.Span, out var holder, out var terms))
        {
            return null;
        }

        var result = lookup.GetResult(holder);
        var hasBegun = result.State == RunState.Leased || savedStates.HasBegun(holder);
        var isReplacing = rule.OnConflict is UniqueConflict.Replace or UniqueConflict.Latest;

        // A job that has released its key, or is being cancelled, holds the key against nobody.
        var isReleased = terms.Scope == UniqueScope.WhilePending;
        var isFree = hasBegun && (isReleased || result.IsCancelling);
        if (isReplacing && !isFree && !terms.CanBeChangedBy(rule.Owner))
        {
            return new ItemResult(ResultCode.NotYourKey);
        }

        var inheritedOwner = isReplacing && rule.Owner == 0 ? terms.Owner : 0;
        if (isFree || (hasBegun && rule.OnConflict == UniqueConflict.Latest))
        {
            claim = new UniqueKeyClaim(
                LeasedHolderSeq: holder, terms, MustWaitForHolder: !isReleased, inheritedOwner,
                IsKeyTakenByForce: !isFree);
            return null;
        }

        if (!hasBegun && isReplacing)
        {
            // The new job replaces the existing one. If the existing job was blocked by a running job, so is the new
            // one.
            runs.KeyTakeovers.TryFindByNewerRun(holder, out var takeover);
            claim = new UniqueKeyClaim(
                takeover.OlderRunSeq, takeover.OlderRunTerms, takeover.NewerMustWait, inheritedOwner,
                ReplacedJobSeq: holder);
            return null;
        }

        return result with
        {
            Code = rule.OnConflict == UniqueConflict.ReturnExisting
                ? ResultCode.ReturnedExisting
                : ResultCode.UniqueConflict,
        };
    }

    /// <summary>The live job that holds this job's unique key; 0 for none.</summary>
    public long FindHolder(in JobRecord job) =>
        job.Spec.Unique is { } rule && TryFindHolder(job.NamespaceId, rule.Key.Span, out var seq, out _) ? seq : 0;

    /// <summary>Lets a job that has become live again go before the job that has taken its key meanwhile.</summary>
    public void PrecedeHolder(in JobRecord job, long holder) => runs.KeyTakeovers.Set(new UniqueKeyTakeover(
        job.Seq, holder, NewerMustWait: job.Spec.Unique!.Scope != UniqueScope.WhilePending,
        JobIds.HashUniqueKey(entry.HashKey, job.NamespaceId, job.Spec.Unique.Key.Span),
        UniqueKeyTerms.FromRule(job.Spec.Unique)));

    /// <summary>
    /// Whether another job has acquired the unique key of a job whose records are kept. Compaction may have removed
    /// that other job's key record, but it never brings back the older record.
    /// </summary>
    public bool HasLostKey(in JobRecord job) => job.Spec.Unique is { } rule
        && !(reads.TryGetName(JobIds.HashUniqueKey(entry.HashKey, job.NamespaceId, rule.Key.Span), out var key)
            && key.JobSeq == job.Seq);

    /// <summary>Assigns the unique key to a job that has just become live.</summary>
    public void AcquireKey(in JobRecord job, in UniqueKeyClaim claim = default)
    {
        if (job.Spec.Unique is not { } rule)
        {
            return;
        }

        var key = JobIds.HashUniqueKey(entry.HashKey, job.NamespaceId, rule.Key.Span);
        reads.Put(new NameRecord
        {
            LookupKey = key,
            JobSeq = job.Seq,
            ContentHash = UniqueKeyTerms.FromRule(rule).PackedBits,
        });
        if (claim.LeasedHolderSeq > 0)
        {
            runs.KeyTakeovers.Set(
                new UniqueKeyTakeover(claim.LeasedHolderSeq, job.Seq, claim.MustWaitForHolder, key, claim.HolderTerms));
        }
    }

    /// <summary>Finds the last job to acquire a key; false if there is none, or it has finished.</summary>
    public bool TryFindHolder(uint ns, ReadOnlySpan<byte> name, out long seq, out UniqueKeyTerms terms)
    {
        var isKnown = reads.TryGetName(JobIds.HashUniqueKey(entry.HashKey, ns, name), out var key);
        (seq, terms) = (key.JobSeq, new UniqueKeyTerms(key.ContentHash));
        return isKnown && runs.LiveSeqs[key.JobSeq];
    }
}

/// <summary>What happens to other jobs when a new job takes their unique key.</summary>
/// <param name="LeasedHolderSeq">The job that has begun, and whose key is taken over; 0 for none.</param>
/// <param name="HolderTerms">The terms on which the leased job holds the key.</param>
/// <param name="MustWaitForHolder">Whether the new job must wait for the leased job to finish.</param>
/// <param name="InheritedOwner">The owner that keeps the key when an operator replaces its job; 0 for none.</param>
/// <param name="ReplacedJobSeq">The job that the new job replaces; 0 for none.</param>
/// <param name="IsKeyTakenByForce">Whether the leased job has neither released its key nor is being cancelled.</param>
internal readonly record struct UniqueKeyClaim(
    long LeasedHolderSeq, UniqueKeyTerms HolderTerms, bool MustWaitForHolder, long InheritedOwner,
    long ReplacedJobSeq = 0, bool IsKeyTakenByForce = false);
