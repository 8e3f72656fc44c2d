namespace Sched.Engine;

/// <summary>Creates and replaces schedule definitions.</summary>
internal sealed partial class ScheduleHandler
{
    /// <summary>
    /// Creates or replaces schedules. A replacement rewrites the run records of waiting occurrences, which counts
    /// against the log entry's byte budget. Once the budget is spent, processing stops at the next schedule that needs
    /// a rewrite. That schedule and all later ones get <see cref="ResultCode.Partial"/> and must be proposed again.
    /// </summary>
    public Result Put(PutSchedules put)
    {
        if (!queues.TryFindNamespace(put.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        var results = new ItemResult[put.Schedules.Length];
        for (var i = 0; i < results.Length; i++)
        {
            ref readonly var spec = ref put.Schedules[i];
            results[i] = i > 0 && results[i - 1].Code == ResultCode.Partial
                ? new ItemResult(ResultCode.Partial)
                : Put(ns, in spec, put.Queues[spec.Job.QueueIndex], new ChangeAuthor(entry.CallerName, put.Call));
        }

        return new Result(ResultCode.Done, results, []);
    }

    /// <summary>
    /// Checks whether a schedule definition would be accepted now, given its expected revision and the quotas. Has no
    /// side effects, so dry runs can use it.
    /// </summary>
    /// <param name="ns">The schedule's namespace.</param>
    /// <param name="spec">The definition.</param>
    /// <param name="createdCount">How many schedules the same request creates before this one.</param>
    /// <param name="addedBytes">The total <see cref="GetByteGrowth"/> of the request's earlier schedules.</param>
    public ItemResult ValidatePut(NamespaceState ns, in ScheduleSpec spec, int createdCount = 0, long addedBytes = 0)
    {
        if (!CommandBounds.IsValid(in spec))
        {
            return new ItemResult(ResultCode.OutOfBounds);
        }

        var isKnown = schedules.TryGetSlotByName(ComputeNameHash(ns, in spec), out var slot);
        var revision = isKnown ? schedules[slot].Revision : 0;
        var version = GetVersionStamp(ns, in spec);

        // A definition that does not grow needs no bytes, not even for its version, so a full namespace can shrink it.
        var growth = GetByteGrowth(ns, in spec);
        var needsBytes = !isKnown || growth > 0;
        var bytes = addedBytes + growth + (keyVersions.NeedsNewRow(in version) ? Limits.QuotaBytesPerVersion : 0);
        var versionCapacity = keyVersions.CheckQuotas(ns, in version, needsBytes);
        var hasCapacity = spec.Job.Spec.Policy is not { } requested
            || runs.Policies.HasCapacityFor(ns.Number, requested);
        return new ItemResult(
            keyVersions.IsSuperseded(in version) ? ResultCode.Superseded
            : versionCapacity != ResultCode.Done ? versionCapacity
            : isKnown && schedules[slot].ContentHash == spec.Job.ContentHash ? ResultCode.Duplicate
            : spec.Revision != 0 && spec.Revision != (isKnown ? revision : -1) ? ResultCode.RevisionConflict
            : !isKnown && !HasClusterCapacity(ns, createdCount + 1) ? ResultCode.TooManySchedules
            : !isKnown && !ns.HasCapacityForSchedules(createdCount + 1) ? ResultCode.ScheduleQuota
            : needsBytes && ns.CheckByteQuota(bytes) != ResultCode.Done ? ResultCode.PayloadQuota
            : spec.Rules.CalendarName is { } calendar && schedules.Calendars.Find(ns.Name, calendar) is null
                ? ResultCode.CalendarNotFound
            : hasCapacity ? ResultCode.Done
            : ResultCode.TooManyPolicies,
            revision);
    }

    /// <summary>The bytes that a put would add to the namespace's usage; negative if the definition shrinks.</summary>
    public int GetByteGrowth(NamespaceState ns, in ScheduleSpec spec) =>
        !schedules.TryGetSlotByName(ComputeNameHash(ns, in spec), out var slot) ? spec.QuotaBytes
        : schedules.PeekRow(slot).ContentHash == spec.Job.ContentHash ? 0
        : spec.QuotaBytes - schedules.PeekRow(slot).DefinitionBytes;

    private bool HasClusterCapacity(NamespaceState ns, int count) => SharedCapacity.AllowsWithReserve(
        entry.Rules, Limits.MaxSchedules, schedules.Count, ns.ScheduleCount, count);

    private long ComputeNameHash(NamespaceState ns, in ScheduleSpec spec) =>
        JobIds.ComputeKeyHash(entry.HashKey, ns.Number, spec.Name.Span);

    private VersionStamp GetVersionStamp(NamespaceState ns, in ScheduleSpec spec) =>
        keyVersions.CreateScheduleStamp(ns, spec.Name.Span, spec.Version, spec.VersionOwner);

    private ItemResult Put(NamespaceState ns, in ScheduleSpec spec, string queueName, ChangeAuthor author)
    {
        if (schedules.TryGetSlotByName(ComputeNameHash(ns, in spec), out var existingSlot)
            && entry.CommandRestrictions.IsNewerThanAuthorized(schedules[existingSlot].Revision))
        {
            return new ItemResult(ResultCode.ChangedConcurrently);
        }

        var result = PutDefinition(ns, in spec, queueName, author);
        if (spec.Version == 0 || result.Code is not (ResultCode.Done or ResultCode.Duplicate))
        {
            return result;
        }

        keyVersions.RecordVersion(ns, GetVersionStamp(ns, in spec), isSubmission: true);

        // An unfinished delete has paused the schedule. If this put supersedes it, nothing else would end the pause.
        if (schedules.TryGetSlotByName(ComputeNameHash(ns, in spec), out var slot) && schedules[slot].IsDeleting)
        {
            Resume(slot, catchesUp: false, author);
        }

        return result;
    }

    private ItemResult PutDefinition(NamespaceState ns, in ScheduleSpec spec, string queueName, ChangeAuthor author)
    {
        var validation = ValidatePut(ns, in spec);
        if (validation.Code != ResultCode.Done)
        {
            return validation;
        }

        var (name, revision) = (ComputeNameHash(ns, in spec), validation.RunSeq);
        var isKnown = schedules.TryGetSlotByName(name, out var slot);
        if (isKnown && schedules[slot].WaitingOccurrenceCount > 0 && entry.ScheduleRunBytesLeft <= 0)
        {
            return new ItemResult(ResultCode.Partial);
        }

        var queueCode = queues.FindOrCreateQueue(ns, queueName, out var queue);
        if (queueCode != ResultCode.Done)
        {
            return new ItemResult(queueCode);
        }

        if (isKnown && !(TryFireDueOccurrences(slot) && TryFirePostponedOccurrences(slot, spec.Rules)))
        {
            return new ItemResult(ResultCode.NotSettled, revision);
        }

        // From here on the command cannot fail.
        var policy = -1;
        if (spec.Job.Spec.Policy is { } requested)
        {
            var isAcquired = runs.Policies.TryInternPolicy(ns.Number, requested, out policy);
            Invariant.Holds(isAcquired);
        }

        var change = new RecordedChange(
            ScheduleChangeKind.Put, author, revision, WasPaused: isKnown && schedules[slot].IsPaused);
        revision = WriteRevisionRecord(in spec, ns.Number, queue, change);
        slot = isKnown ? slot : schedules.Add(name, ns, revision, in spec);
        ApplyDefinition(slot, revision, in spec, queues[queue], policy);
        scheduleRuns.AdoptOrphans(slot);
        return new ItemResult(ResultCode.Done, revision);
    }

    private long WriteRevisionRecord(in ScheduleSpec spec, uint ns, uint queue, RecordedChange change)
    {
        var record = new JobRecord
        {
            Seq = runs.AllocateSeq(),
            Id = spec.Name,
            NamespaceId = ns,
            QueueId = queue,
            SubmittedMs = entry.ClockMs,
            Spec = spec.Job.Spec,
            ScheduleTemplate = new ScheduleTemplate(spec.Rules, spec.Definition),
            RecordedChange = change,
        };
        reads.Put(in record);
        history.PinRecord(record.Seq);
        return record.Seq;
    }

    /// <summary>Sets a schedule's definition, effective immediately. A paused schedule stays paused.</summary>
    private void ApplyDefinition(int slot, long revision, in ScheduleSpec spec, QueueState queue, int policy)
    {
        ref var row = ref schedules[slot];
        if (row.Revision != 0)
        {
            schedules.DisarmOccurrences(slot);
            row.PlannedUntilMs = GetPlannedUntilAfterPut(in row, spec.Rules);
            runs.ReleasePolicy(row.Terms.PolicyIndex);
            queues.AdjustScheduleCount(row.Terms.OriginalQueueId, -1);
        }

        queues.AdjustScheduleCount(queue.Number, 1);

        if (!row.IsBackfill)
        {
            changeLog.AddRevision(in row, queue.NamespaceNumber, revision);
        }
        else if (row.Revision != 0)
        {
            history.UnpinRecord(row.Revision);
        }

        var (job, hasMoved) = (spec.Job.Spec, row.CalendarMovesRuns);
        LinkCalendar(in row, spec.Rules, queues.GetNamespace(queue.NamespaceNumber).Name);
        queues.GetNamespace(queue.NamespaceNumber).ScheduleBytes += spec.QuotaBytes - row.DefinitionBytes;
        row.DefinitionBytes = spec.QuotaBytes;
        row.Revision = revision;
        schedules.NewestRevisions.Record(slot, revision);
        row.ContentHash = spec.Job.ContentHash;
        row.NamespaceId = queue.NamespaceNumber;
        row.Priority = job.Priority;
        row.Terms = RunOptions.FromJobSpec(in job, queue.Number, policy, entry.HashKey);
        row.SetPolicy(spec.Rules);
        row.ConsecutiveFailures = 0;
        row.IsExhausted = row.HasReachedRunLimit = row.IsPutAwaitingSkips = false;
        if (!hasMoved)
        {
            schedules.ClearFiredRanges(ref row);
        }

        if (row.HasFixedDelay)
        {
            // They would start one after another, without the delay.
            schedules.WaitingOccurrences.DropAllDueBy(ref row, ScheduleOutcome.DroppedBuffer);
        }

        if (row.WaitingOccurrenceCount > 0)
        {
            firing.RewriteWaitingRuns(slot, spec.Job with { Id = spec.Name });

            // Recheck the waiting occurrences, because the new policy may allow more concurrent runs.
            schedules.Timers.RequestRecheck(in row);
        }

        schedules.UnplannedSchedules.UpdateMembership(ref row);
    }

    /// <summary>
    /// Before a put changes the fire times, fires the occurrences whose fire time has passed but that the calendar has
    /// postponed. They wait for their moved time. Returns false if the put must wait for the leader to plan them.
    /// </summary>
    private bool TryFirePostponedOccurrences(int slot, in SchedulePolicy rules)
    {
        ref var row = ref schedules[slot];
        if (!row.CalendarMovesRuns || row.IsBackfill || KeepsMovedFireTimes(in row, in rules))
        {
            return true;
        }

        var link = schedules.Calendars[row.ScheduleId];
        if (row.IsPaused)
        {
            row.IsPutAwaitingSkips = !row.IsExhausted && row.PlannedUntilMs < link.MergeBoundaryMs;
        }
        else if (row.ArmedCount > 0 && link.MergedRangeSpansTime(row.FirstArmed.FireTimeMs, entry.ClockMs))
        {
            // Only the leader knows how many of the merged occurrences have passed.
            schedules.Calendars[row.ScheduleId] = link with { MergeBoundaryMs = entry.ClockMs };
            schedules.DisarmOccurrences(slot);
        }
        else
        {
            firing.FireArmedOccurrences(slot, long.MinValue, entry.ClockMs);
        }

        schedules.UnplannedSchedules.UpdateMembership(ref row);
        return !row.NeedsOccurrences;
    }

    private bool KeepsMovedFireTimes(in ScheduleRow row, in SchedulePolicy rules) =>
        row.CalendarMovesRuns && rules.MovesOccurrences
        && schedules.Calendars[row.ScheduleId].TimesHash == rules.FireTimesHash;

    // New fire times apply from now on, or from the start of the pause, but after the occurrences that fired early.
    private long GetPlannedUntilAfterPut(in ScheduleRow row, in SchedulePolicy rules)
    {
        var fromMs = row.IsPaused ? row.PlannedUntilMs : entry.ClockMs;
        return row.IsBackfill || KeepsMovedFireTimes(in row, in rules) ? row.PlannedUntilMs
            : rules.HasFixedDelay ? Math.Min(fromMs, entry.ClockMs)
            : Math.Max(fromMs, schedules.History.GetHistory(in row).LastProcessedFireMs);
    }

    // Call this before the row gets the new definition.
    private void LinkCalendar(in ScheduleRow row, in SchedulePolicy rules, string ns)
    {
        // The occurrences of a pause are handled on resume, even if the definition has changed in between.
        var isActive = row is not { IsPaused: true, Revision: not 0 };
        var link = KeepsMovedFireTimes(in row, in rules) ? schedules.Calendars[row.ScheduleId] : new CalendarLink
        {
            TimesHash = rules.FireTimesHash,
            MovedOccurrenceCutoffMs = rules.MovesOccurrences && !row.IsBackfill && isActive ? entry.ClockMs : null,
            IsFirstDefinition = row.Revision == 0,
        };
        schedules.Calendars.UnlinkSchedule(in row);
        if (rules.CalendarName is { } calendar)
        {
            schedules.Calendars.LinkSchedule(row.ScheduleId, ns, calendar, link);
        }
    }
}
