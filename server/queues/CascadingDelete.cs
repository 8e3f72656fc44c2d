using System.Text;
using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>
/// Deletes a queue or a namespace. A forced delete first deletes the schedules and cancels the jobs, in the same
/// bounded steps as a bulk operation. An interrupted deletion resumes when the request is retried.
/// </summary>
/// <param name="node">The leader.</param>
/// <param name="ns">The namespace.</param>
/// <param name="queue">The queue; empty to delete the namespace itself.</param>
/// <param name="caller">The caller.</param>
internal sealed class CascadingDelete(Replica node, string ns, string queue, Caller caller)
{
    private const int MaxScheduleNamesListed = 10;
    private const int SchedulesPerCommand = 1_000;
    private const int SchedulesScannedPerLock = 10_000;

    // The time for a whole request. Clients abandon a node after 5 s.
    private static readonly TimeSpan RequestTimeLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CancelPollInterval = TimeSpan.FromMilliseconds(50);

    private JobFilter LiveJobs =>
        new() { Queue = queue, States = { JobState.Scheduled, JobState.Ready, JobState.Leased } };

    /// <summary>Counts jobs, schedules and workers. Rejects the request if any of them block the deletion.</summary>
    public async Task<Deletion> CheckDeletableAsync(bool isForced)
    {
        var (_, _, remaining) = CountRemainingContents();
        remaining.ScheduleNames.Add(remaining.Schedules == 0
            ? []
            : (await FindScheduleNamesAsync(MaxScheduleNamesListed))
                .Select(static name => Encoding.UTF8.GetString(name.Span)));
        ThrowIf(remaining.Workers > 0 || (!isForced && remaining.Jobs + remaining.Schedules + remaining.Batches > 0)
            ? QueueOrNamespaceNotEmpty(ns, queue, remaining, isForced)
            : null);
        return remaining;
    }

    /// <summary>Deletes as much as possible within a few seconds.</summary>
    public async Task<Deletion> DeleteAsync(bool isForced)
    {
        await CheckDeletableAsync(isForced);
        if (isForced)
        {
            var startedAt = node.Time.GetTimestamp();
            await DeleteSchedulesAsync(startedAt);
            await CancelJobsAsync(LiveJobs, startedAt);
            await CancelJobsAsync(
                new() { Queue = queue, States = { JobStateSets.FinalFailures }, Blocking = true }, startedAt);
        }

        if (queue.Length == 0)
        {
            if (CountRemainingContents().Left is not { Jobs: 0, Schedules: 0, Workers: 0 })
            {
                return await CheckDeletableAsync(isForced);
            }

            // This comes first, so that no failure in between can leave a channel for a new namespace with this name.
            await UnsubscribeChannelsAsync();
        }

        var applied = await node.ProposeAsync(caller, CreateDeleteCommand(isForced));
        while (applied.Result.Code == ResultCode.Partial)
        {
            applied = await node.ProposeAsync(caller, CreateDeleteCommand(isForced));
        }

        if (applied.Result.Code == ResultCode.NotEmpty)
        {
            // New jobs have arrived, or existing jobs are still being cancelled.
            return await CheckDeletableAsync(isForced);
        }

        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(applied.Result.Code, queue, queue));
        return new Deletion { IsDone = true, Revision = applied.LogIndex };
    }

    /// <summary>Cancels what an undo could restore to a queue that was already deleted.</summary>
    public async Task CancelUndoableJobsAsync()
    {
        var (number, queueIds) = node.Host.Read(engine =>
            engine.Namespaces.TryGetNumber(ns, out var found) && engine.BulkOperations.HasUndoableJobs(found)
                ? (found, engine.Queues.ListNumbersIncludingDeleted(found, queue))
                : (0, []));
        if (queueIds.Length > 0)
        {
            await RunBulkCancelAsync(LiveJobs, $"{number}-{queueIds[^1]}", node.Time.GetTimestamp());
        }
    }

    private (uint Space, uint Queue, Deletion Left) CountRemainingContents()
    {
        var (code, found) = node.Host.Read(engine =>
        {
            if (engine.Namespaces.Find(ns) is not { } view || !engine.Namespaces.TryGetNumber(ns, out var number))
            {
                return (ResultCode.NamespaceNotFound, default);
            }

            if (queue.Length == 0)
            {
                var blocking = engine.Queues.ListNumbersInNamespace(number)
                    .Sum(each => (long)engine.Queues.GetView(each).BlockedKeyCount);
                return (ResultCode.Done, (number, 0U, new Deletion
                {
                    Jobs = view.LiveJobCount + view.PendingFollowUpCount + blocking,
                    BlockingJobs = blocking,
                    Schedules = view.ScheduleCount,
                    Batches = engine.Batches.CountUnfinished(number),
                    Workers = view.SessionCount,
                }));
            }

            if (!engine.Queues.TryGetNumber(number, queue, out var known))
            {
                return (ResultCode.QueueNotFound, default);
            }

            var counts = engine.Queues.GetView(known);
            return (ResultCode.Done, (number, known, new Deletion
            {
                Jobs = counts.ScheduledCount + counts.ReadyCount + counts.LeasedCount
                    + counts.PendingFollowUpCount + counts.BlockedKeyCount,
                BlockingJobs = counts.BlockedKeyCount,
                Schedules = counts.ScheduleCount,
                Workers = counts.SessionCount,
            }));
        });
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(code, queue, queue));
        return found;
    }

    // Deleting a namespace also removes its role grants, so that they do not apply to a new namespace with the same
    // name.
    private Command CreateDeleteCommand(bool isForced) => queue.Length > 0
        ? new DeleteQueue(ns, queue)
        : new DeleteNamespace(ns)
        {
            Tokens =
            [
                .. node.Host.Read(static engine => engine.Cluster.ApiTokens).Select(TokenIndex.ToApiToken)
                    .Where(token => token.Grants.Any(grant => grant.Namespace == ns))
                    .Select(static token => token.Id),
            ],
            Setting = new DashboardSettingsStore(node).CreateRevokeNamespaceCommand(ns),
            EndsBatches = isForced,
        };

    // A channel without another namespace is deleted, because an empty list would mean all namespaces.
    private async Task UnsubscribeChannelsAsync()
    {
        var settings = new EncryptedSettings(node);
        foreach (var (name, _) in settings.ListDecrypted(EncryptedSettings.ChannelSettingPrefix))
        {
            var hash = settings.GetValueHash(name);
            var channel = NotificationChannel.Parser.ParseFrom(settings.FindDecrypted(name) ?? []);
            string[] others = [.. channel.Namespaces.Where(each => each != ns)];
            if (others.Length < channel.Namespaces.Count)
            {
                channel.Namespaces.Clear();
                channel.Namespaces.Add(others);
                var value = others.Length == 0 ? null : channel.ToByteArray();
                ThrowIf(ApiErrors.FromResultCode(await settings.PutAsync(caller.DisplayName, name, value, hash), name));
            }
        }
    }

    private async Task DeleteSchedulesAsync(long startedAt)
    {
        while (node.Time.GetElapsedTime(startedAt) < RequestTimeLimit
            && await FindScheduleNamesAsync(SchedulesPerCommand) is { Length: > 0 } names)
        {
            // If a schedule has too many runs to cancel in one log entry, the next iteration continues with it.
            var command = new ChangeSchedules(ns, names, Engine.ScheduleChange.DeleteAndCancel);
            ThrowIf(ApiErrors.FromResultCode(
                (await node.ProposeAsync(caller, command)).Result.Code, ns));
        }
    }

    private async Task<ReadOnlyMemory<byte>[]> FindScheduleNamesAsync(int maxCount)
    {
        var (number, queueId, remaining) = CountRemainingContents();
        var (found, chunk) = (new List<long>(), new List<ScheduleRef>());
        for (var position = 0; found.Count < Math.Min(maxCount, remaining.Schedules);)
        {
            chunk.Clear();
            position = node.Host.Read(
                engine => engine.Schedules.ListRefs(number, position, SchedulesScannedPerLock, chunk));
            found.AddRange(chunk
                .Where(schedule => queueId == 0 || schedule.QueueNumber == queueId)
                .Select(static schedule => schedule.Revision));
            if (position == 0)
            {
                break;
            }

            await node.Scheduler.YieldAsync();
        }

        // Records may be missing for schedules that were modified since the scan.
        var revisions = await node.RecordReader.ReadWithoutSpecsAsync([.. found.Take(maxCount)]);
        return [.. revisions.Where(static revision => revision.Seq > 0).Select(static revision => revision.Id)];
    }

    private async Task CancelJobsAsync(JobFilter filter, long startedAt)
    {
        var (number, queueId, remaining) = CountRemainingContents();

        // The cancel also selects the cancelled jobs that an undo could restore.
        var hasJobs = filter.Blocking ? remaining.BlockingJobs > 0 : remaining.Jobs > remaining.BlockingJobs
            || (queueId != 0 && node.Host.Read(engine => engine.BulkOperations.HasUndoableJobs(number)));
        if (hasJobs || FindRunningBulkCancel() is not null)
        {
            await RunBulkCancelAsync(filter, $"{number}-{queueId}", startedAt);
        }
    }

    private async Task RunBulkCancelAsync(JobFilter filter, string name, long startedAt)
    {
        var started = FindRunningBulkCancel()?.Number;
        if (started is null)
        {
            var states = filter.States.Aggregate(0, static (states, state) => states | (1 << (int)state));
            var start = new StartBulkOperation(
                ns, $"delete-{name}-{node.Host.AppliedIndex}",
                new BulkAction(BulkKind.Cancel, IsForced: true),
                new BulkScope(queue, (ushort)states, IsFailedOnly: false), filter.ToByteArray())
            {
                Restrictions = caller.GetRestrictions(ns),
            };
            var result = (await node.ProposeAsync(caller, start)).Result;
            ThrowIf(ApiErrors.FromResultCode(result.Code, ns));
            started = result.ReturnValue;
        }

        while (FindRunningBulkCancel() is not null && node.Time.GetElapsedTime(startedAt) < RequestTimeLimit)
        {
            await caller.Seat.WaitWithoutSeatAsync(Task.Delay(CancelPollInterval, node.Time));
        }

        const ResultCode Denied = ResultCode.CommandRoleRequired;
        ThrowIf(node.Host.Read(engine => engine.BulkOperations.ListInNamespace(ns)).Any(
            command => command.Number == started && command.Rejections.Any(static each => each.Code == Denied))
            ? ApiErrors.FromResultCode(Denied, queue)
            : null);
    }

    private BulkView? FindRunningBulkCancel() => node.Host.Read(engine => engine.BulkOperations.ListInNamespace(ns))
        .LastOrDefault(command => command.State == Engine.BulkState.Running
            && command.StartCommand.Id.StartsWith("delete-", StringComparison.Ordinal)
            && command.StartCommand.Scope.QueueName == queue);
}
