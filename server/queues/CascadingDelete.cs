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
/// <param name="space">The namespace.</param>
/// <param name="queue">The queue; empty to delete the namespace itself.</param>
/// <param name="caller">The caller.</param>
internal sealed class CascadingDelete(Replica node, string space, string queue, Caller caller)
{
    private const int NamesMax = 10;
    private const int SchedulesPerCommand = 1_000;
    private const int PlacesPerStep = 1_000;

    // The time for a whole request. Clients abandon a node after 5 s.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Counts jobs, schedules and workers. Rejects the request if any of them block the deletion.</summary>
    public async Task<Deletion> CheckAsync(bool isForced)
    {
        var (_, _, left) = Look();
        left.ScheduleNames.Add(left.Schedules == 0
            ? []
            : (await FindSchedulesAsync(NamesMax)).Select(static name => Encoding.UTF8.GetString(name.Span)));
        ThrowIf(left.Workers > 0 || (!isForced && left.Jobs + left.Schedules + left.Batches > 0)
            ? NotEmpty(space, queue, left, isForced)
            : null);
        return left;
    }

    /// <summary>Deletes as much as possible within a few seconds.</summary>
    public async Task<Deletion> DeleteAsync(bool isForced)
    {
        await CheckAsync(isForced);
        if (isForced)
        {
            var since = node.Time.GetTimestamp();
            await DeleteSchedulesAsync(since);
            await CancelAsync(
                new() { Queue = queue, States = { JobState.Scheduled, JobState.Ready, JobState.Leased } }, since);
            await CancelAsync(
                new() { Queue = queue, States = { JobStateSets.FinalFailures }, Blocking = true }, since);
        }

        var applied = await node.Runtime.ProposeAsync(caller.Text, NewCommand(isForced));
        while (applied.Result.Code == ResultCode.Partial)
        {
            applied = await node.Runtime.ProposeAsync(caller.Text, NewCommand(isForced));
        }

        if (applied.Result.Code == ResultCode.NotEmpty)
        {
            // New jobs have arrived, or existing jobs are still being cancelled.
            return await CheckAsync(isForced);
        }

        ThrowIf(node.ErrorsOf(space).Of(applied.Result.Code, queue, queue));
        return new Deletion { IsDone = true, Revision = applied.Index };
    }

    private (uint Space, uint Queue, Deletion Left) Look()
    {
        var (code, found) = node.Host.Read(engine =>
        {
            if (engine.Namespaces.Find(space) is not { } view || !engine.Namespaces.TryGet(space, out var number))
            {
                return (ResultCode.NamespaceNotFound, default);
            }

            if (queue.Length == 0)
            {
                var blocking = engine.Queues.InNamespace(number).Sum(each => (long)engine.Queues.Get(each).BlockedKeys);
                return (ResultCode.Done, (number, 0U, new Deletion
                {
                    Jobs = view.LiveJobs + view.FollowUps + blocking,
                    BlockingJobs = blocking,
                    Schedules = view.Schedules,
                    Batches = engine.Batches.CountLive(number),
                    Workers = view.Sessions,
                }));
            }

            if (!engine.Queues.TryGet(number, queue, out var known))
            {
                return (ResultCode.QueueNotFound, default);
            }

            var counts = engine.Queues.Get(known);
            return (ResultCode.Done, (number, known, new Deletion
            {
                Jobs = counts.Scheduled + counts.Ready + counts.Leased + counts.FollowUps + counts.BlockedKeys,
                BlockingJobs = counts.BlockedKeys,
                Schedules = counts.Schedules,
                Workers = counts.Sessions,
            }));
        });
        ThrowIf(node.ErrorsOf(space).Of(code, queue, queue));
        return found;
    }

    // Deleting a namespace also removes its role grants, so that they do not apply to a new namespace with the same
    // name.
    private Command NewCommand(bool isForced) => queue.Length > 0
        ? new DeleteQueue(space, queue)
        : new DeleteNamespace(space)
        {
            Tokens =
            [
                .. node.Host.Read(static engine => engine.Cluster.Tokens).Select(TokenIndex.MessageOf)
                    .Where(token => token.Grants.Any(grant => grant.Namespace == space))
                    .Select(static token => token.Id),
            ],
            Setting = new DashboardSettingsStore(node).Without(space),
            EndsBatches = isForced,
        };

    private async Task DeleteSchedulesAsync(long since)
    {
        while (node.Time.GetElapsedTime(since) < Timeout
            && await FindSchedulesAsync(SchedulesPerCommand) is { Length: > 0 } names)
        {
            // If a schedule has too many runs to cancel in one log entry, the next iteration continues with it.
            var change = new ChangeSchedules(space, names, Engine.ScheduleChange.DeleteAndCancel);
            ThrowIf(ApiErrors.Of((await node.Runtime.ProposeAsync(caller.Text, change)).Result.Code, space));
        }
    }

    private async Task<ReadOnlyMemory<byte>[]> FindSchedulesAsync(int countMax)
    {
        var (number, of, left) = Look();
        var found = new List<long>();
        for (var place = 0; found.Count < Math.Min(countMax, left.Schedules);)
        {
            var views = new List<ScheduleView>();
            place = node.Host.Read(
                engine => engine.Schedules.List(number, ScheduleFilter.All, place, PlacesPerStep, views));
            found.AddRange(views.Where(view => of == 0 || view.Queue == of).Select(static view => view.Revision));
            if (place == 0)
            {
                break;
            }

            await Task.Yield();
        }

        // Records may be missing for schedules that were modified since the scan.
        var revisions = await node.Readers.ReadJobsAsync([.. found.Take(countMax)]);
        return [.. revisions.Where(static revision => revision.Seq > 0).Select(static revision => revision.Id)];
    }

    private async Task CancelAsync(JobFilter filter, long since)
    {
        var (number, of, left) = Look();
        var started = FindChange()?.Number;
        if ((filter.Blocking ? left.BlockingJobs : left.Jobs - left.BlockingJobs) > 0 && started is null)
        {
            var states = filter.States.Aggregate(0, static (states, state) => states | (1 << (int)state));
            var start = new StartBulkOperation(
                space, $"delete-{number}-{of}-{node.Host.AppliedIndex}",
                new BulkAction(BulkKind.Cancel, IsForced: true),
                new BulkScope(queue, (ushort)states, IsFailed: false), filter.ToByteArray())
            {
                Restrictions = caller.RestrictionsIn(space),
            };
            var result = (await node.Runtime.ProposeAsync(caller.Text, start)).Result;
            ThrowIf(ApiErrors.Of(result.Code, space));
            started = result.Number;
        }

        while (FindChange() is not null && node.Time.GetElapsedTime(since) < Timeout)
        {
            await Task.Delay(Pause, node.Time);
        }

        const ResultCode Denied = ResultCode.CommandRoleRequired;
        ThrowIf(node.Host.Read(engine => engine.BulkOperations.List(space)).Any(
            change => change.Number == started && change.Rejections.Any(static each => each.Code == Denied))
            ? ApiErrors.Of(Denied, queue)
            : null);
    }

    private BulkView? FindChange() => node.Host.Read(engine => engine.BulkOperations.List(space)).LastOrDefault(
        change => change.State == Engine.BulkState.Running
            && change.Command.Id.StartsWith("delete-", StringComparison.Ordinal)
            && change.Command.Scope.Queue == queue);
}
