using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Jobs;

/// <summary>Reads a job's groups of children and their outcomes. Use it after a read barrier.</summary>
internal sealed class FamilyReader(Replica node)
{
    // With results of 4 KiB, that is 1 MiB. Larger results end the page at that size.
    private const int MaxOutcomesPerPage = 256;
    private const int MaxPageBytes = MaxOutcomesPerPage * Limits.MaxInlineResultBytes;

    private const int MaxGroupsListed = 100;
    private const int MaxFailuresListed = 10;

    /// <summary>Returns a page of the fixed outcomes of a leased job's children.</summary>
    /// <exception cref="Grpc.Core.RpcException">The lease has ended, or the group has not finished.</exception>
    public async Task<ListChildOutcomesResponse> ListOutcomesAsync(LeaseHandle lease, string name, int firstIndex)
    {
        var (children, areWhole) = node.Host.Read(engine =>
            lease.FindRun(engine) is null ? throw ResumeErrors.LeaseLost(lease.Token).ToException()
            : engine.Families.FindGroup(lease.JobSeq, name) is not { IsFinished: true } group
                ? throw ResumeErrors.GroupNotFinished(name).ToException()
            : (engine.Families.ListChildren(group, firstIndex, MaxOutcomesPerPage)
                .Select(child => (child.Seq, Outcome: ToOutcome(engine, group, child))).ToArray(),
                group.ReturnsWholeResults));
        var successes = Array.FindAll(children, static each => each.Outcome.Status == V1.TargetStatus.TargetSucceeded);
        var records = successes.Length == 0
            ? []
            : await node.RecordReader.ReadOutcomesAsync(Array.ConvertAll(successes, static each => each.Seq));
        var (page, bytes, next) = (new ListChildOutcomesResponse(), 0, 0);
        foreach (var (_, outcome) in children.TakeWhile(_ => bytes < MaxPageBytes))
        {
            if (outcome.Status == V1.TargetStatus.TargetSucceeded && records[next++] is var record)
            {
                (outcome.Result, outcome.ResultTruncated) = StoredResult.Decode(
                    areWhole ? await node.RecordReader.ReadResultAsync(record) : record.ResultOrError);
            }

            page.Outcomes.Add(outcome);
            bytes += outcome.Result.Length;
        }

        // The results are kept only while the parent can run again, which may have ended during the read.
        ApiErrors.ThrowIf(node.Host.Read(lease.FindRun) is null ? ResumeErrors.LeaseLost(lease.Token) : null);
        return page;
    }

    /// <summary>
    /// Summarizes a job's groups, from the engine or else the store. Null if the job has no children, or finished below
    /// feature level 3, or was deleted.
    /// </summary>
    public static async Task<ChildrenSummary?> ReadSummaryAsync(Replica node, long seq) =>
        node.Host.Read(engine => engine.Families.Summarize(seq))
        ?? (await node.RecordReader.ReadValuesAsync([new ValueKey(seq, ValueKind.Children)])
            is [{ Key.RunSeq: > 0 } record] ? ChildrenSummary.FromBytes(record.Value) : null);

    /// <summary>Adds a job's groups. Of children that the caller cannot see, it adds only the counts.</summary>
    /// <param name="message">The job, with its own wait reason.</param>
    /// <param name="seq">The job's sequence number.</param>
    /// <param name="caller">The caller.</param>
    /// <param name="explainAsync">Returns the wait reason of a child; empty if the caller cannot see it.</param>
    public async Task AddGroupsAsync(Job message, long seq, Caller caller, Func<long, Task<string>> explainAsync)
    {
        if (message is { State: JobState.Succeeded, Deleted: false })
        {
            message.Children.Add(
                (await ReadSummaryAsync(node, seq))?.Groups.TakeLast(MaxGroupsListed).Select(ToMessage) ?? []);
            return;
        }

        var (groups, awaited) = node.Host.Read(engine => (
            engine.Families.ListGroups(seq).TakeLast(MaxGroupsListed).ToArray(),
            FamilyWaitReason.FindAwaitedGroup(engine, seq)?.Number));
        foreach (var each in groups)
        {
            var (group, failures, waitingSeq) = node.Host.Read(engine => ReadGroup(engine, each.Number));
            if (group is null)
            {
                continue;
            }

            await HideDeletedErrorsAsync(failures);
            group.Failures.Add(await FilterVisibleAsync(failures, caller));
            group.WaitReason = waitingSeq == 0 ? "" : await explainAsync(waitingSeq);
            message.Children.Add(group);
            if (each.Number == awaited && group.WaitReason.Length > 0)
            {
                // The advice to run the child now would seem to apply to the parent.
                message.WaitReason +=
                    $" The first waiting child: {group.WaitReason.Split(JobWaitReason.RunNowAdvice)[0].TrimEnd()}";
            }
        }
    }

    // The group is null if it has been removed. The sequence number is that of the first child that is not running.
    private static (ChildGroup? Group, (long Seq, FailedChild Child)[] Failures, long WaitingSeq) ReadGroup(
        JobEngine engine, long number)
    {
        if (engine.Families.FindGroup(number) is not { } group)
        {
            return (null, [], 0);
        }

        var counts = group.Current;
        var live = counts.Live == 0 ? [] : engine.Families.ListLiveChildren(group, Limits.MaxChildrenPerGroup);
        var hasFailures = counts.Total > counts.Live + counts.Succeeded;

        // A finished group would report the outcomes that its parent has seen, although a child may have run since.
        var current = group with { Stage = GroupStage.Running };
        var failures = hasFailures ? engine.Families.ListFailures(current, MaxFailuresListed) : [];
        var message = new ChildGroup
        {
            Name = group.Name,
            Count = group.Count,
            Finished = group.IsFinished,
            Uncaught = engine.Families.FindGroupToReopen(group.ParentSeq)?.Number == number,
            States = { ToStateCounts(counts, live) },
        };
        return (
            message, [.. failures.Select(child => (child.Seq, ToFailure(engine, group, child)))],
            live.FirstOrDefault(static child => child.State != RunState.Leased).Seq);
    }

    private static ChildGroup ToMessage(GroupSummary group) => new()
    {
        Name = group.Name,
        Count = group.Counts.Total,
        Finished = true,
        States = { ToStateCounts(group.Counts, []) },
    };

    private static IEnumerable<StateCount> ToStateCounts(
        ChildCounts counts, IReadOnlyList<(long Seq, RunState State)> live)
    {
        (JobState State, int Count)[] all =
        [
            (JobState.Dead, counts.Dead), (JobState.Unknown, counts.Unknown), (JobState.Expired, counts.Expired),
            (JobState.Cancelled, counts.Cancelled),
            .. live.CountBy(static child => (JobState)child.State).OrderBy(static each => each.Key)
                .Select(static each => (each.Key, each.Value)),
            (JobState.Succeeded, counts.Succeeded),
        ];
        return all.Where(static each => each.Count > 0)
            .Select(static each => new StateCount { State = each.State, Count = each.Count });
    }

    private static FailedChild ToFailure(JobEngine engine, ChildGroupView group, ChildView child) => new()
    {
        Id = GetId(engine, group, child),
        Index = child.Index,
        State = (JobState)child.State,
        Error = GetError(child),
    };

    private static AwaitedTarget ToOutcome(JobEngine engine, ChildGroupView group, ChildView child) => new()
    {
        Job = GetId(engine, group, child),
        Status = child.State switch
        {
            RunState.Succeeded => V1.TargetStatus.TargetSucceeded,
            RunState.Cancelled => V1.TargetStatus.TargetCancelled,
            RunState.Expired => V1.TargetStatus.TargetExpired,
            _ => V1.TargetStatus.TargetFailed,
        },
        Error = GetError(child),
    };

    private static string GetId(JobEngine engine, ChildGroupView group, ChildView child) =>
        Encoding.UTF8.GetString(engine.Families.CreateChildId(group.ParentSeq, group.Name, child.Index));

    // It must not use the child's record, which changes if the child runs again.
    private static string GetError(ChildView child) => child.State switch
    {
        _ when !child.Error.IsEmpty => Encoding.UTF8.GetString(child.Error.Span),
        RunState.Dead => "Its last attempt ended without an error message. It may have timed out or lost its worker.",
        RunState.Unknown => "The worker was lost. The handler may have run.",
        RunState.Expired => "No worker picked it up before its start deadline.",
        RunState.Cancelled => "It was cancelled.",
        _ => "",
    };

    // The group keeps a deleted child's error only for the parent's handler, whose outcomes must not change.
    private async Task HideDeletedErrorsAsync((long Seq, FailedChild Child)[] failures)
    {
        var outcomes = failures.Length == 0
            ? []
            : await node.RecordReader.ReadOutcomesAsync(Array.ConvertAll(failures, static each => each.Seq));
        foreach (var ((_, child), _) in failures.Zip(outcomes).Where(static each => each.Second.IsDeleted))
        {
            child.Error = "";
        }
    }

    private async Task<IEnumerable<FailedChild>> FilterVisibleAsync(
        (long Seq, FailedChild Child)[] failures, Caller caller)
    {
        var isVisibleBySeq = !caller.IsLimitedToOwnJobs ? null : await node.RecordReader.SelectJobsAsync(
            failures.Select(static each => each.Seq), job => job.Seq > 0 && caller.CanSeeJob(in job));
        return failures.Where(each => isVisibleBySeq?[each.Seq] != false).Select(static each => each.Child);
    }
}
