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
        if (!queues.TryFindNamespace(put.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        var results = new ItemResult[put.Schedules.Length];
        for (var i = 0; i < results.Length; i++)
        {
            ref readonly var spec = ref put.Schedules[i];
            results[i] = i > 0 && results[i - 1].Code == ResultCode.Partial
                ? new ItemResult(ResultCode.Partial)
                : Put(space, in spec, put.Queues[spec.Job.Queue], new ChangeAuthor(entry.Caller, put.Call));
        }

        return new Result(ResultCode.Done, results, []);
    }

    /// <summary>
    /// Checks whether a schedule definition would be accepted now, given its expected revision and the quotas. Has no
    /// side effects, so dry runs can use it.
    /// </summary>
    /// <param name="space">The schedule's namespace.</param>
    /// <param name="spec">The definition.</param>
    /// <param name="created">How many schedules the same request creates before this one.</param>
    /// <param name="addedBytes">The total <see cref="GrowthOf"/> of the request's earlier schedules.</param>
    public ItemResult Admit(NamespaceState space, in ScheduleSpec spec, int created = 0, long addedBytes = 0)
    {
        if (!CommandBounds.IsValid(in spec))
        {
            return new ItemResult(ResultCode.OutOfBounds);
        }

        var isKnown = schedules.TryGetSlotByName(NumberOf(space, in spec), out var slot);
        var revision = isKnown ? schedules[slot].Revision : 0;
        var version = VersionOf(space, in spec);

        // A definition that does not grow needs no bytes, not even for its version, so a full namespace can shrink it.
        var growth = GrowthOf(space, in spec);
        var needsBytes = !isKnown || growth > 0;
        var bytes = addedBytes + growth + (queues.Versions.IsNew(in version) ? Limits.VersionBytes : 0);
        var versionCapacity = queues.Versions.CapacityFor(space, in version, needsBytes);
        var hasCapacity = spec.Job.Spec.Policy is not { } requested
            || runs.Policies.HasCapacityFor(space.Number, requested);
        return new ItemResult(
            queues.Versions.IsSuperseded(in version) ? ResultCode.Superseded
            : versionCapacity != ResultCode.Done ? versionCapacity
            : isKnown && schedules[slot].ContentHash == spec.Job.ContentHash ? ResultCode.Duplicate
            : spec.Revision != 0 && spec.Revision != (isKnown ? revision : -1) ? ResultCode.RevisionConflict
            : !isKnown && schedules.Count + created >= Limits.SchedulesMax ? ResultCode.TooManySchedules
            : !isKnown && !space.HasCapacityForSchedules(created + 1) ? ResultCode.ScheduleQuota
            : needsBytes && space.CapacityForBytes(bytes) != ResultCode.Done ? ResultCode.PayloadQuota
            : spec.Rules.Calendar is { } calendar && schedules.Calendars.Find(space.Name, calendar) is null
                ? ResultCode.CalendarNotFound
            : hasCapacity ? ResultCode.Done
            : ResultCode.TooManyPolicies,
            revision);
    }

    /// <summary>The bytes that a put would add to the namespace's usage; negative if the definition shrinks.</summary>
    public int GrowthOf(NamespaceState space, in ScheduleSpec spec) =>
        !schedules.TryGetSlotByName(NumberOf(space, in spec), out var slot) ? spec.Bytes
        : schedules.Peek(slot).ContentHash == spec.Job.ContentHash ? 0
        : spec.Bytes - schedules.Peek(slot).Bytes;

    private long NumberOf(NamespaceState space, in ScheduleSpec spec) =>
        JobIds.KeyNumberOf(entry.HashKey, space.Number, spec.Name.Span);

    private VersionStamp VersionOf(NamespaceState space, in ScheduleSpec spec) =>
        queues.Versions.StampForSchedule(space, spec.Name.Span, spec.Version, spec.VersionOwner);

    private ItemResult Put(NamespaceState space, in ScheduleSpec spec, string queueName, ChangeAuthor by)
    {
        if (schedules.TryGetSlotByName(NumberOf(space, in spec), out var known)
            && entry.Restrictions.IsUnchecked(schedules[known].Revision))
        {
            return new ItemResult(ResultCode.ChangedConcurrently);
        }

        var result = PutDefinition(space, in spec, queueName, by);
        if (spec.Version == 0 || result.Code is not (ResultCode.Done or ResultCode.Duplicate))
        {
            return result;
        }

        queues.Versions.Record(space, VersionOf(space, in spec), isSubmission: true);

        // An unfinished delete has paused the schedule. If this put supersedes it, nothing else would end the pause.
        if (schedules.TryGetSlotByName(NumberOf(space, in spec), out var slot) && schedules[slot].IsDeleting)
        {
            Resume(slot, catchesUp: false, by);
        }

        return result;
    }

    private ItemResult PutDefinition(NamespaceState space, in ScheduleSpec spec, string queueName, ChangeAuthor by)
    {
        var admitted = Admit(space, in spec);
        if (admitted.Code != ResultCode.Done)
        {
            return admitted;
        }

        var (name, revision) = (NumberOf(space, in spec), admitted.Seq);
        var isKnown = schedules.TryGetSlotByName(name, out var slot);
        if (isKnown && schedules[slot].Waiting > 0 && entry.ScheduleBytesLeft <= 0)
        {
            return new ItemResult(ResultCode.Partial);
        }

        var found = queues.FindOrCreate(space, queueName, out var queue);
        if (found != ResultCode.Done)
        {
            return new ItemResult(found);
        }

        if (isKnown && !(TrySettle(slot) && TrySettlePostponed(slot, spec.Rules)))
        {
            return new ItemResult(ResultCode.NotSettled, revision);
        }

        // From here on the command cannot fail.
        var policy = -1;
        if (spec.Job.Spec.Policy is { } requested)
        {
            var isTaken = runs.Policies.TryAcquire(space.Number, requested, out policy);
            Invariant.Holds(isTaken);
        }

        var change = new RecordedChange(
            ScheduleChangeKind.Put, by, revision, WasPaused: isKnown && schedules[slot].IsPaused);
        revision = WriteRecord(in spec, space.Number, queue, change);
        slot = isKnown ? slot : schedules.Add(name, space, revision, in spec);
        Define(slot, revision, in spec, queues[queue], policy);
        scheduleRuns.AdoptOrphans(slot);
        return new ItemResult(ResultCode.Done, revision);
    }

    private long WriteRecord(in ScheduleSpec spec, uint space, uint queue, RecordedChange change)
    {
        var record = new JobRecord
        {
            Seq = runs.NextSeq(),
            Id = spec.Name,
            Namespace = space,
            Queue = queue,
            SubmittedMs = entry.ClockMs,
            Spec = spec.Job.Spec,
            Template = new ScheduleTemplate(spec.Rules, spec.Definition),
            Change = change,
        };
        reads.Put(in record);
        history.PinRecord(record.Seq);
        return record.Seq;
    }

    /// <summary>Sets a schedule's definition, effective immediately. A paused schedule stays paused.</summary>
    private void Define(int slot, long revision, in ScheduleSpec spec, QueueState queue, int policy)
    {
        ref var row = ref schedules[slot];
        if (row.Revision != 0)
        {
            schedules.Disarm(slot);
            row.PlannedUntilMs = PlannedUntilAfterPut(in row, spec.Rules);
            runs.ReleasePolicy(row.Terms.Policy);
            queues.CountSchedule(row.Terms.Queue, -1);
        }

        queues.CountSchedule(queue.Number, 1);

        if (!row.IsBackfill)
        {
            schedules.Changes.AddRevision(in row, queue.Namespace, revision);
        }
        else if (row.Revision != 0)
        {
            history.UnpinRecord(row.Revision);
        }

        var (job, hasMoved) = (spec.Job.Spec, row.MovesOccurrences);
        LinkCalendar(in row, spec.Rules, queues.Namespace(queue.Namespace).Name);
        queues.Namespace(queue.Namespace).ScheduleBytes += spec.Bytes - row.Bytes;
        row.Bytes = spec.Bytes;
        row.Revision = revision;
        row.ContentHash = spec.Job.ContentHash;
        row.Namespace = queue.Namespace;
        row.Priority = job.Priority;
        row.Terms = RunOptions.Of(in job, queue.Number, policy, entry.HashKey);
        row.SetRules(spec.Rules);
        row.Failures = 0;
        row.IsExhausted = row.HasReachedRunLimit = row.IsSettling = false;
        if (!hasMoved)
        {
            schedules.ClearFiredRanges(ref row);
        }

        if (row.HasFixedDelay)
        {
            // They would start one after another, without the delay.
            schedules.Waiting.DropAll(ref row, ScheduleOutcome.DroppedBuffer);
        }

        if (row.Waiting > 0)
        {
            firing.ChangeWaiting(slot, spec.Job with { Id = spec.Name });

            // Recheck the waiting occurrences, because the new policy may allow more concurrent runs.
            schedules.Timers.Recheck(in row);
        }

        schedules.Unplanned.Update(ref row);
    }

    /// <summary>
    /// Before a put changes the fire times, fires the occurrences whose fire time has passed but that the calendar has
    /// postponed. They wait for their moved time. Returns false if the put must wait for the leader to plan them.
    /// </summary>
    private bool TrySettlePostponed(int slot, in SchedulePolicy rules)
    {
        ref var row = ref schedules[slot];
        if (!row.MovesOccurrences || row.IsBackfill || KeepsMovedTimes(in row, in rules))
        {
            return true;
        }

        var link = schedules.Calendars[row.Seq];
        if (row.IsPaused)
        {
            row.IsSettling = !row.IsExhausted && row.PlannedUntilMs < link.SplitMs;
        }
        else if (row.Armed > 0 && link.Straddles(row.First.FireTimeMs, entry.ClockMs))
        {
            // Only the leader knows how many of the merged occurrences have passed.
            schedules.Calendars[row.Seq] = link with { SplitMs = entry.ClockMs };
            schedules.Disarm(slot);
        }
        else
        {
            firing.FireArmed(slot, long.MinValue, entry.ClockMs);
        }

        schedules.Unplanned.Update(ref row);
        return !row.NeedsOccurrences;
    }

    private bool KeepsMovedTimes(in ScheduleRow row, in SchedulePolicy rules) =>
        row.MovesOccurrences && rules.MovesOccurrences && schedules.Calendars[row.Seq].TimesHash == rules.TimesHash;

    // New fire times apply from now on, or from the start of the pause, but after the occurrences that fired early.
    private long PlannedUntilAfterPut(in ScheduleRow row, in SchedulePolicy rules)
    {
        var fromMs = row.IsPaused ? row.PlannedUntilMs : entry.ClockMs;
        return row.IsBackfill || KeepsMovedTimes(in row, in rules) ? row.PlannedUntilMs
            : rules.HasFixedDelay ? Math.Min(fromMs, entry.ClockMs)
            : Math.Max(fromMs, schedules.History.Of(in row).ProcessedMs);
    }

    // Call this before the row gets the new definition.
    private void LinkCalendar(in ScheduleRow row, in SchedulePolicy rules, string space)
    {
        // The occurrences of a pause are handled on resume, even if the definition has changed in between.
        var isActive = row is not { IsPaused: true, Revision: not 0 };
        var link = KeepsMovedTimes(in row, in rules) ? schedules.Calendars[row.Seq] : new CalendarLink
        {
            TimesHash = rules.TimesHash,
            MovedAfterMs = rules.MovesOccurrences && !row.IsBackfill && isActive ? entry.ClockMs : null,
            IsFirstDefinition = row.Revision == 0,
        };
        schedules.Calendars.Unlink(in row);
        if (rules.Calendar is { } calendar)
        {
            schedules.Calendars.Link(row.Seq, space, calendar, link);
        }
    }
}
