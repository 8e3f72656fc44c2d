using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Rules for creating the cluster, its terms, namespaces and queues.</summary>
internal sealed class BootstrapRules(ModelState state)
{
    private const string DefaultNamespace = "default";

    /// <summary>
    /// Checks that <c>Genesis</c> is the first command and occurs only once. Returns false if the command was rejected
    /// for this reason.
    /// </summary>
    public bool Permits(Command command, Result result)
    {
        if (command is Genesis != state.IsBootstrapped)
        {
            return true;
        }

        if (result.Items.Length > 0)
        {
            throw new ModelMismatchException("Items are answered in the wrong era.");
        }

        Expect.Code(result, ResultCode.BootstrapOutOfOrder);
        return false;
    }

    public void Check(Command command, Result result, EffectsReader effects)
    {
        switch (command)
        {
            case Genesis genesis:
                Expect.Code(result, ResultCode.Done);
                state.IsBootstrapped = true;
                state.FeatureLevel = genesis.Level;
                state.HashKey = genesis.HashKey;
                state.Namespaces[DefaultNamespace] = new(DefaultNamespace, state) { CreateQueues = true };
                break;
            case NewTerm:
                Expect.Code(result, ResultCode.Done);
                state.TermStartMs = state.ClockMs;
                break;
            case ResumeCluster:
                // Resuming changes nothing here, because the model is never used with a paused cluster.
                Expect.Code(result, ResultCode.Done);
                Expect.Number(result.ReturnValue, state.ClockMs, "The clock");
                break;
            case RecordAuditEvent:
                Expect.Code(result, ResultCode.Done);
                break;
            case PutNamespace put:
                Put(put, result);
                break;
            case PutQueue put:
                Put(put, result);
                break;
            case DeleteQueue delete:
                Delete(delete, result);
                break;
            case DeleteNamespace delete:
                Delete(delete, result);
                break;
            case PauseQueue pause:
                Pause(pause, result, effects);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(command));
        }
    }

    private void Put(PutNamespace put, Result result)
    {
        if (put.ScheduleIntervalMs is < 0 or > 86_400_000 || !AreInBounds(put.Limits))
        {
            Expect.Code(result, ResultCode.OutOfBounds);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        state.Namespaces.TryAdd(put.Name, new ModelNamespace(put.Name, state) { CreateQueues = true });
        var space = state.Namespaces[put.Name];
        space.CreateQueues = put.CreateQueues ?? space.CreateQueues;
        space.SetLimits(put.Limits, state.SteadyMs);
    }

    private static bool AreInBounds(NamespaceLimits limits) =>
        limits is
        {
            Queues: >= 0 and <= 1_000_000,
            Schedules: >= 0 and <= 10_000_000,
            Jobs: >= 0 and <= 1_000_000_000,
            PayloadBytes: >= 0 and <= 1L << 46,
            SubmitsPerSecond: >= 0 and <= 1_000_000,
            KeyOverrides: >= 0 and <= 1_000_000,
        };

    private void Put(PutQueue put, Result result)
    {
        if (!state.Namespaces.TryGetValue(put.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        if (put.MaxHandlerPauseMs is not (0 or (>= 1_000 and <= 7 * 86_400_000)))
        {
            Expect.Code(result, ResultCode.OutOfBounds);
            return;
        }

        var mayCreate = put.Application == 0 || space.CreateQueues;
        if (!space.Queues.ContainsKey(put.Name) && !(mayCreate && space.HasCapacityForQueue(state)))
        {
            Expect.Code(result, mayCreate ? ResultCode.QueueQuota : ResultCode.QueueNotFound);
            return;
        }

        space.Queues.TryAdd(put.Name, new ModelQueue(space, put.Name));
        var queue = space.Queues[put.Name];
        if (put.Application != 0 && put.Ordering != KeyOrdering.None)
        {
            if (queue.Order.Ordering == KeyOrdering.None && CountLive(queue) == 0)
            {
                queue.SetOrdering(put.Ordering);
            }

            Expect.Code(result, queue.Order.Ordering == put.Ordering ? ResultCode.Done : ResultCode.OrderingInUse);
            return;
        }

        if (put.Application != 0 && queue.Declared.Values.Any(by => by != put.Application))
        {
            Expect.Code(result, ResultCode.NotYourLimits);
            return;
        }

        if (put.Application == 0 && !MayChangeOrdering(queue, put.Ordering))
        {
            Expect.Code(result, ResultCode.OrderingInUse);
            return;
        }

        Apply(queue, put, result);
    }

    private void Apply(ModelQueue queue, PutQueue put, Result result)
    {
        var isOverridden = false;
        var limits = new QueueLimits(
            new RunLimit(
                Choose(0, put.Limits.WholeQueue.MaxConcurrency, queue.Limits.WholeQueue.MaxConcurrency),
                Choose(1, put.Limits.WholeQueue.Rate, queue.Limits.WholeQueue.Rate)),
            new RunLimit(
                Choose(2, put.Limits.PerKey.MaxConcurrency, queue.Limits.PerKey.MaxConcurrency),
                Choose(3, put.Limits.PerKey.Rate, queue.Limits.PerKey.Rate)));
        Expect.Code(result, isOverridden ? ResultCode.LimitOverridden : ResultCode.Done);
        queue.SetLimits(limits);
        if (queue.Rate.Rule != limits.WholeQueue.Rate)
        {
            queue.Rate = new ModelRate(limits.WholeQueue.Rate, state.SteadyMs);
        }

        if (put.Application == 0)
        {
            SetPolicy(queue, put);
        }

        // Returns the value that one limit has after the command. The default value means no limit.
        T Choose<T>(int limit, T wanted, T current)
            where T : struct
        {
            var (isWanted, isDeclared) = (!wanted.Equals(default(T)), queue.Declared.ContainsKey(limit));
            if (put.Application == 0 && isDeclared && !isWanted && !put.ResetsDeclared)
            {
                return current;
            }

            if (put.Application != 0 && !isDeclared && !current.Equals(default(T)))
            {
                isOverridden |= isWanted;
                return current;
            }

            queue.Declared.Remove(limit);
            if (put.Application != 0 && isWanted)
            {
                queue.Declared[limit] = put.Application;
            }

            return wanted;
        }
    }

    private void SetPolicy(ModelQueue queue, PutQueue put)
    {
        var runTimeoutMs = put.Defaults.RunTimeoutMs == 0 ? RunPolicy.NoTimeoutMs : put.Defaults.RunTimeoutMs;
        var retries = put.Defaults.MaxAttempts == 0 ? RunPolicy.Default : put.Defaults;
        queue.Defaults = retries with { RunTimeoutMs = runTimeoutMs, Delivery = Delivery.AtLeastOnce };
        queue.History = put.History;
        state.LongestHistoryHours = Math.Max(
            state.LongestHistoryHours, Math.Max(put.History.SucceededHours, put.History.FailedHours));
        queue.AgingMs = put.AgingMs;
        queue.MaxHandlerPauseMs = put.MaxHandlerPauseMs;
        queue.SetOrdering(put.Ordering);
    }

    private static bool MayChangeOrdering(ModelQueue queue, KeyOrdering ordering) => ordering == queue.Order.Ordering
        || (!queue.Order.Blocking.Any()
            && (CountLive(queue) == 0 || (ordering != KeyOrdering.None && queue.Order.Ordering != KeyOrdering.None)));

    private static long CountLive(ModelQueue queue) =>
        queue.Count(RunState.Scheduled) + queue.Count(RunState.Ready) + queue.Count(RunState.Leased);

    private void Delete(DeleteQueue delete, Result result)
    {
        if (!state.Namespaces.TryGetValue(delete.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        if (!space.Queues.TryGetValue(delete.Name, out var queue))
        {
            Expect.Code(result, ResultCode.QueueNotFound);
            return;
        }

        var isEmpty = IsEmpty(queue);
        Expect.Code(result, isEmpty ? ResultCode.Done : ResultCode.NotEmpty);
        if (isEmpty)
        {
            space.Delete(queue, state.SteadyMs);
            queue.SetLimits(state.FeatureLevel >= 3 ? queue.Limits : default);
        }
    }

    private void Delete(DeleteNamespace delete, Result result)
    {
        if (!state.Namespaces.TryGetValue(delete.Name, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        var isEmpty = delete.Name != DefaultNamespace && space.Queues.Values.All(IsEmpty)
            && !state.IsOwed(queue => queue.Namespace == delete.Name)
            && (delete.EndsBatches || !state.Batches.Exists(batch => batch.Namespace == delete.Name
                && (!batch.IsOver || state.OwedBy(batch).Any())));
        Expect.Code(result, isEmpty ? ResultCode.Done : ResultCode.NotEmpty);
        if (isEmpty)
        {
            state.Namespaces.Remove(delete.Name);
            state.Waits.Holders.Where(run => run.Queue.Namespace == delete.Name).ToList().ForEach(state.Forget);
            state.Groups.FindAll(group => group.Parent.Queue.Space == space)
                .ForEach(static group => group.Enter(GroupStage.Dropping));
            state.RemoveBatches(batch => batch.Namespace == delete.Name);
            space.IsDeleted = true;
        }
    }

    private bool IsEmpty(ModelQueue queue) =>
        CountLive(queue) == 0 && !queue.Order.Blocking.Any()
        && !state.IsOwed(owing => owing == queue)
        && state.Schedules.Values.All(schedule => schedule.Queue != queue)
        && state.Sessions.Values.All(session => !session.Queues.Contains(queue));

    private void Pause(PauseQueue pause, Result result, EffectsReader effects)
    {
        if (!state.Namespaces.TryGetValue(pause.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        if (!space.Queues.TryGetValue(pause.Name, out var queue))
        {
            Expect.Code(result, ResultCode.QueueNotFound);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        if (pause.IsPaused)
        {
            var note = pause.Note.Length > 0 ? pause.Note : queue.Note;
            KeySettingsRules.Pause(queue, "", new PauseView(PauseSource.Operator, long.MaxValue, note), effects);
        }
        else
        {
            queue.SettingsOf("").Pauses.Remove(PauseSource.Operator);
        }
    }
}
