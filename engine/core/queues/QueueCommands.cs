namespace Sched.Engine;

/// <summary>Operator commands that create, change and pause namespaces and queues.</summary>
internal sealed class QueueCommands(
    ApplyContext entry,
    QueueTable queues,
    ReadyRuns ready,
    BulkTable bulk,
    AppBuildTable builds,
    BatchTable batches,
    TokenTable tokens,
    ClusterSettings settings)
{
    public Result Put(PutNamespace put)
    {
        if (put.ScheduleIntervalMs is < 0 or > Limits.ScheduleIntervalMsMax || !CommandBounds.IsValid(put.Limits))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        if (!queues.TryFindNamespace(put.Name, out var space))
        {
            if (!queues.HasCapacityForNamespace)
            {
                return Result.Of(ResultCode.TooManyNamespaces);
            }

            space = queues.AddNamespace(put.Name);
        }

        space.CreateQueues = put.CreateQueues ?? space.CreateQueues;
        space.ScheduleIntervalMs = put.ScheduleIntervalMs > 0 ? put.ScheduleIntervalMs : space.ScheduleIntervalMs;
        space.SetLimits(put.Limits, entry.SteadyMs);
        return Result.Of(ResultCode.Done);
    }

    public Result Put(PutQueue put)
    {
        if (!queues.TryFindNamespace(put.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(put.Defaults) || !CommandBounds.IsValid(put.Limits)
            || !CommandBounds.IsValid(put.History)
            || put.AgingMs is < 0 or > Limits.AgingMsMax || !Enum.IsDefined(put.Ordering))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var isKnown = space.Queues.TryGetValue(put.Name, out var number);
        if (!isKnown && put.Application != 0 && !space.CreateQueues)
        {
            return Result.Of(ResultCode.QueueNotFound);
        }

        if (!isKnown && queues.CapacityFor(space) is not ResultCode.Done and var rejection)
        {
            return Result.Of(rejection);
        }

        var queue = isKnown ? queues[number] : queues.AddQueue(space, put.Name);
        if (put.Application != 0)
        {
            return Result.Of(Declare(queue, put.Application, put.Limits));
        }

        var isSwitched = (put.Ordering == KeyOrdering.None) != (queue.Ordering == KeyOrdering.None);
        if ((put.Ordering != queue.Ordering && queue.BlockedKeys > 0)
            || (isSwitched && queue.Scheduled + queue.Ready + queue.Leased > 0))
        {
            return Result.Of(ResultCode.OrderingInUse);
        }

        // Every limit in an operator's command becomes the operator's, even if its value does not change.
        queue.Declared = put.ResetsDeclared ? LimitKinds.None : queue.Declared & ~put.Limits.Kinds;
        queue.Defaults = put.Defaults with { Delivery = Delivery.AtLeastOnce };
        (queue.AgingMs, queue.Ordering) = (put.AgingMs, put.Ordering);
        queues.SetHistory(queue, put.History);
        ready.SetLimits(queue, put.Limits.With(queue.Declared, queue.Limits));
        return Result.Of(ResultCode.Done);
    }

    /// <summary>Replaces the limits that an application has declared. An operator's limits stay as they are.</summary>
    private ResultCode Declare(QueueState queue, long application, QueueLimits limits)
    {
        if (queue.Declared != LimitKinds.None && queue.DeclaredBy != application)
        {
            return ResultCode.NotYourLimits;
        }

        var overridden = queue.Limits.Kinds & ~queue.Declared;
        (queue.Declared, queue.DeclaredBy) = (limits.Kinds & ~overridden, application);
        ready.SetLimits(queue, limits.With(overridden, queue.Limits));
        return queue.Declared == limits.Kinds ? ResultCode.Done : ResultCode.LimitOverridden;
    }

    public Result Delete(DeleteQueue delete)
    {
        if (!queues.TryFindNamespace(delete.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        return Result.Of(space.Queues.TryGetValue(delete.Name, out var number)
            ? Delete(queues[number])
            : ResultCode.QueueNotFound);
    }

    /// <summary>
    /// Deletes a namespace. If one log entry cannot delete all its queues and batches, returns
    /// <see cref="ResultCode.Partial"/>, and the command must be proposed again to continue.
    /// </summary>
    public Result Delete(DeleteNamespace delete)
    {
        if (!queues.TryFindNamespace(delete.Name, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        var hasBatches = batches.Index.CountUnfinished(space.Number) > 0
            || batches.Index.HasPendingFollowUp(space.Number);
        if (space.LiveJobs + space.FollowUps > 0 || space.Schedules > 0 || space.Sessions > 0
            || (hasBatches && !delete.EndsBatches) || space.Name == JobEngine.DefaultNamespace
            || space.Queues.Values.Any(queue => queues[queue].ReadOnlyRow.BlockedKeys > 0))
        {
            return Result.Of(ResultCode.NotEmpty);
        }

        while (space.Queues.Count > 0)
        {
            if (!entry.TrySpend(1))
            {
                return Result.Of(ResultCode.Partial);
            }

            var code = Delete(queues[space.Queues.First().Value]);
            Invariant.Holds(code == ResultCode.Done);
        }

        if (!batches.TryRemoveAll(space.Number))
        {
            return Result.Of(ResultCode.Partial);
        }

        bulk.RemoveAll(space.Name);
        builds.RemoveAll(space.Name);
        tokens.Revoke(delete.Tokens);
        if (delete.Setting is { } setting)
        {
            settings.Put(setting);
        }

        queues.DeleteNamespace(space);
        return Result.Of(ResultCode.Done);
    }

    private ResultCode Delete(QueueState queue)
    {
        if (queue.Scheduled + queue.Ready + queue.Leased + queue.FollowUps + queue.BlockedKeys > 0
            || queue.Schedules > 0 || queue.Sessions > 0)
        {
            return ResultCode.NotEmpty;
        }

        ready.SetLimits(queue, default);
        queues.Delete(queue);
        return ResultCode.Done;
    }

    public Result Pause(PauseQueue pause)
    {
        if (!queues.TryFindNamespace(pause.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!space.Queues.TryGetValue(pause.Name, out var number))
        {
            return Result.Of(ResultCode.QueueNotFound);
        }

        if (!CommandBounds.IsValidNote(pause.Note))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var queue = queues[number];
        var wasGrantable = queue.Grantable > 0;
        if (pause.IsPaused && !queue.IsPaused)
        {
            entry.Effects.Recalled.Add(queue.Number);
        }

        queue.IsPaused = pause.IsPaused;
        queue.Note = !pause.IsPaused ? "" : pause.Note.Length > 0 ? pause.Note : queue.Note;
        ready.NotifyIfGrantable(queue, wasGrantable);
        return Result.Of(ResultCode.Done);
    }
}
