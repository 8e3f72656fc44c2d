namespace Sched.Engine;

/// <summary>Operator commands that create, change and pause namespaces and queues.</summary>
internal sealed class QueueCommands(
    ApplyContext entry,
    QueueTable queues,
    LimitUpdater updater,
    BulkTable bulk,
    AppBuildTable builds,
    BatchTable batches,
    TokenTable tokens,
    ClusterSettings settings,
    KeySettingsTable keySettings,
    WaitTable waits,
    FamilyTable families,
    UndoTable undo)
{
    public Result Put(PutNamespace put)
    {
        if (put.ScheduleIntervalMs is < 0 or > Limits.MaxScheduleIntervalFloorMs || !CommandBounds.IsValid(put.Limits))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        if (!queues.TryFindNamespace(put.Name, out var ns))
        {
            if (!queues.HasCapacityForNamespace)
            {
                return Result.FromCode(ResultCode.TooManyNamespaces);
            }

            ns = queues.AddNamespace(put.Name);
        }

        ns.AutoCreatesQueues = put.CreateQueues ?? ns.AutoCreatesQueues;
        ns.MinScheduleIntervalMs = put.ScheduleIntervalMs > 0 ? put.ScheduleIntervalMs : ns.MinScheduleIntervalMs;
        ns.SetLimits(put.Limits, entry.SteadyMs);
        return Result.FromCode(ResultCode.Done);
    }

    public Result Put(PutQueue put)
    {
        if (!queues.TryFindNamespace(put.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(put.Defaults) || !CommandBounds.IsValid(put.Limits)
            || !CommandBounds.IsValid(put.History) || !CommandBounds.IsValidMaxHandlerPause(put.MaxHandlerPauseMs)
            || put.AgingMs is < 0 or > Limits.MaxPriorityAgingMs || !Enum.IsDefined(put.Ordering))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var isKnown = ns.QueueNumbersByName.TryGetValue(put.Name, out var number);
        if (!isKnown && put.Application != 0 && !ns.AutoCreatesQueues)
        {
            return Result.FromCode(ResultCode.QueueNotFound);
        }

        if (!isKnown && queues.CheckQueueQuota(ns) is not ResultCode.Done and var rejection)
        {
            return Result.FromCode(rejection);
        }

        var queue = isKnown ? queues[number] : queues.AddQueue(ns, put.Name);
        if (put.Application != 0)
        {
            return Result.FromCode(put.Ordering == KeyOrdering.None
                ? SetDeclaredLimits(queue, put.Application, put.Limits)
                : TurnOnOrdering(queue, put.Ordering));
        }

        var togglesOrdering = (put.Ordering == KeyOrdering.None) != (queue.Ordering == KeyOrdering.None);
        if ((put.Ordering != queue.Ordering && queue.BlockedKeyCount > 0)
            || (togglesOrdering && HasLiveRuns(queue)))
        {
            return Result.FromCode(ResultCode.OrderingInUse);
        }

        // Every limit in an operator's command becomes the operator's, even if its value does not change.
        queue.DeclaredLimitKinds = put.ResetsDeclared
            ? LimitKinds.None
            : queue.DeclaredLimitKinds & ~put.Limits.ConfiguredLimitKinds;
        queue.DefaultPolicy = put.Defaults with { Delivery = Delivery.AtLeastOnce };
        (queue.PriorityAgingMs, queue.Ordering) = (put.AgingMs, put.Ordering);
        queue.MaxHandlerPauseMs = put.MaxHandlerPauseMs;
        queues.SetRetention(queue, put.History);
        updater.SetQueueLimits(queue, put.Limits.WithLimitsFrom(queue.DeclaredLimitKinds, queue.Limits));
        return Result.FromCode(ResultCode.Done);
    }

    private static bool HasLiveRuns(QueueState queue) =>
        queue.ScheduledCount + queue.ReadyCount + queue.LeasedCount > 0;

    /// <summary>Orders an empty queue. Only an operator changes the ordering of a queue that has one.</summary>
    private static ResultCode TurnOnOrdering(QueueState queue, KeyOrdering ordering)
    {
        if (queue.Ordering != ordering && (queue.Ordering != KeyOrdering.None || HasLiveRuns(queue)))
        {
            return ResultCode.OrderingInUse;
        }

        queue.Ordering = ordering;
        return ResultCode.Done;
    }

    /// <summary>Replaces the limits that an application has declared. An operator's limits stay as they are.</summary>
    private ResultCode SetDeclaredLimits(QueueState queue, long application, QueueLimits limits)
    {
        if (queue.DeclaredLimitKinds != LimitKinds.None && queue.DeclaringAppId != application)
        {
            return ResultCode.NotYourLimits;
        }

        var overridden = queue.Limits.ConfiguredLimitKinds & ~queue.DeclaredLimitKinds;
        (queue.DeclaredLimitKinds, queue.DeclaringAppId) = (limits.ConfiguredLimitKinds & ~overridden, application);
        updater.SetQueueLimits(queue, limits.WithLimitsFrom(overridden, queue.Limits));
        return queue.DeclaredLimitKinds == limits.ConfiguredLimitKinds ? ResultCode.Done : ResultCode.LimitOverridden;
    }

    public Result Delete(DeleteQueue delete)
    {
        if (!queues.TryFindNamespace(delete.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        return Result.FromCode(ns.QueueNumbersByName.TryGetValue(delete.Name, out var number)
            ? Delete(queues[number])
            : ResultCode.QueueNotFound);
    }

    /// <summary>
    /// Deletes a namespace. If one log entry cannot delete everything in it, returns
    /// <see cref="ResultCode.Partial"/>, and the command must be proposed again to continue.
    /// </summary>
    public Result Delete(DeleteNamespace delete)
    {
        if (!queues.TryFindNamespace(delete.Name, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        var hasBatches = batches.Index.CountUnfinished(ns.Number) > 0
            || batches.Index.HasPendingFollowUp(ns.Number);
        if (ns.LiveJobCount + ns.PendingFollowUpCount > 0 || ns.ScheduleCount > 0 || ns.SessionCount > 0
            || (hasBatches && !delete.EndsBatches) || ns.Name == JobEngine.DefaultNamespace
            || ns.QueueNumbersByName.Values.Any(queue => queues[queue].ReadOnlyRow.BlockedKeyCount > 0))
        {
            return Result.FromCode(ResultCode.NotEmpty);
        }

        while (ns.QueueNumbersByName.Count > 0)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return Result.FromCode(ResultCode.Partial);
            }

            var code = Delete(queues[ns.QueueNumbersByName.First().Value]);
            Invariant.Holds(code == ResultCode.Done);
        }

        // Dead jobs keep their waits and saved state, but nobody can requeue or delete them without the namespace.
        if ((entry.Rules.DropsWaitsWithNamespace
                && !(waits.TryRemoveAllInNamespace(ns.Number) && families.TryRemoveAllInNamespace(ns.Number)))
            || !batches.TryRemoveAllInNamespace(ns.Number))
        {
            return Result.FromCode(ResultCode.Partial);
        }

        bulk.RemoveAllInNamespace(ns.Name);
        undo.RemoveAllInNamespace(ns.Number);
        builds.RemoveNamespaceSets(ns.Name);
        tokens.Revoke(delete.Tokens);
        if (delete.Setting is { } setting)
        {
            settings.Put(setting);
        }

        queues.DeleteNamespace(ns);
        return Result.FromCode(ResultCode.Done);
    }

    private ResultCode Delete(QueueState queue)
    {
        if (queue.ScheduledCount + queue.ReadyCount + queue.LeasedCount + queue.PendingFollowUpCount
                + queue.BlockedKeyCount > 0
            || queue.ScheduleCount > 0 || queue.SessionCount > 0)
        {
            return ResultCode.NotEmpty;
        }

        queue.LimitsAtDeletion = entry.Rules.RestoresQueueSettings ? queue.Limits : default;
        updater.SetQueueLimits(queue, default);
        updater.RemoveKeySettings(queue);
        queues.Delete(queue);
        return ResultCode.Done;
    }

    public Result Pause(PauseQueue pause)
    {
        if (!queues.TryFindNamespace(pause.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!ns.QueueNumbersByName.TryGetValue(pause.Name, out var number))
        {
            return Result.FromCode(ResultCode.QueueNotFound);
        }

        if (!CommandBounds.IsValidNote(pause.Note))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var queue = queues[number];
        var change = pause.IsPaused
            ? new PauseView(PauseSource.Operator, long.MaxValue, pause.Note.Length > 0 ? pause.Note : queue.PauseNote)
            : PauseView.None(PauseSource.Operator);
        updater.SetPause(queue, keySettings.Get(queue, ""), change);
        return Result.FromCode(ResultCode.Done);
    }
}
