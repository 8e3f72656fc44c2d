using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// The handler of all jobs of a <see cref="RandomForest"/>. It computes from the plan alone which groups are too large.
/// </summary>
internal sealed class ForestHandler(KeyedEngine cluster, RandomForest forest)
{
    private readonly SortedDictionary<long, (PlannedJob Plan, Usage OfAncestors)> _unfinished = [];
    private readonly long[] _rootSeqs = new long[forest.Roots.Length];

    /// <summary>The accepted jobs whose handlers have not finished.</summary>
    public IEnumerable<long> LiveJobs => _unfinished.Keys;

    public bool TrySubmitRoot(int root)
    {
        var result = cluster.SubmitOne(FamilyCommands.JobWith(forest.Roots[root].Spec));
        if (result.Code == ResultCode.Done)
        {
            _rootSeqs[root] = result.RunSeq;
            _unfinished.Add(result.RunSeq, (forest.Roots[root], default));
        }

        return result.Code == ResultCode.Done;
    }

    /// <summary>Runs an attempt from its start, one command at a time. Stop when the lease has ended.</summary>
    public IEnumerable<ResultCode> Run(LeaseRef lease)
    {
        var (plan, ofAncestors) = _unfinished[lease.Seq];
        var kept = ofAncestors + new Usage(0, 0, 1, 0);
        foreach (var (index, stage) in plan.Stages.Index())
        {
            var isFirstStep = Array.FindIndex(plan.Stages, static each => each.Children is null) == index;
            var codes = stage.Children is null
                ? RunStep(lease, index, stage)
                : RunGroup(lease, index, stage.Children, kept);
            foreach (var code in codes)
            {
                yield return code;
            }

            kept += stage.Children is { Length: var count }
                ? new Usage(0, count * Limits.MaxInlineResultBytes, 0, CountReferences(count))
                : new Usage(0, isFirstStep ? Limits.MaxSavedStateBytes : 0, 0, 0);
        }

        yield return Finish(lease, AckType.Success);
    }

    private static long CountReferences(int count) => Limits.ReferencesPerGroup + (count * Limits.ReferencesPerChild);

    // The length of the saved step's name is the number of finished stages.
    private IEnumerable<ResultCode> RunStep(LeaseRef lease, int index, PlannedStage step)
    {
        if (cluster.Engine.SavedStates.Find(lease.Seq) is { HasState: true } row && row.Step.Length > index)
        {
            yield break;
        }

        var targets = FindLiveRoot(step.AwaitedRoot);
        var finished = new string('x', targets is null ? index + 1 : index);
        var code = cluster.Apply(new SaveState(lease, index + 1, new byte[1], finished)
        {
            Suspension = targets is null ? null : new Suspension(targets, Limits.MaxSuspensionMs),
            ResumeLimits = forest.ResumeLimits,
        }).Code;
        Assert.Contains(code, new[] { ResultCode.Done, ResultCode.WaitsForCapacity });
        yield return code;
    }

    private IEnumerable<ResultCode> RunGroup(LeaseRef lease, int index, PlannedJob[] children, Usage kept)
    {
        var group = FamilyCommands.Group(lease, children.Length, $"{index}") with
        {
            QuotaBytes = children.Sum(static child => child.QuotaBytes),
            ResumeLimits = forest.ResumeLimits,
        };
        var usage = kept + new Usage(children.Length, group.QuotaBytes, 0, CountReferences(children.Length));
        Result result;
        while ((result = cluster.Apply(group)).Code == ResultCode.ChildrenMissing && !IsTooLarge(usage))
        {
            yield return result.Code;
            yield return SubmitChild(group, (int)result.ReturnValue, children, usage);
        }

        Assert.Equal(IsTooLarge(usage), result.Code == ResultCode.FamilyTooLarge);
        yield return result.Code;
        if (result.Code == ResultCode.FamilyTooLarge)
        {
            yield return Finish(lease, AckType.Fail);
        }

        Assert.Equal(ResultCode.Done, result.Code);
        Assert.DoesNotContain(cluster.ListChildren(lease.Seq, group.Name), child => _unfinished.ContainsKey(child.Seq));
    }

    private ResultCode SubmitChild(RunChildren group, int index, PlannedJob[] children, Usage ofAncestors)
    {
        var job = FamilyCommands.JobWith(children[index].Spec);
        if (FindLiveRoot(children[index].Dependency) is { } targets)
        {
            job = job with
            {
                Spec = job.Spec with { After = new byte[1] },
                Dependencies = new Dependencies(targets, WaitKind.RunOnFailure),
            };
        }

        var result = cluster.SubmitChild(group.Lease, index, job, group.Name);
        if (result.Code == ResultCode.TooManyWaitReferences)
        {
            Assert.Equal(ResultCode.Suspended, cluster.Apply(group with { Action = ChildrenAction.RetryLater }).Code);
        }
        else
        {
            Assert.Equal(ResultCode.Done, result.Code);
            _unfinished.Add(result.RunSeq, (children[index], ofAncestors));
        }

        return result.Code;
    }

    // A lone namespace gets half of a cluster-wide limit.
    private bool IsTooLarge(Usage usage) => usage.Jobs > forest.Quotas.Jobs
        || usage.Bytes > forest.Quotas.PayloadBytes
        || (cluster.Engine.FeatureLevel < 3 && usage.SavedStates > (forest.ResumeLimits.SavedStates + 1) / 2)
        || usage.References > (forest.ResumeLimits.WaitReferences + 1) / 2;

    // An operator cancels a dead job at once, because it would keep its state and its children's results.
    private ResultCode Finish(LeaseRef lease, AckType ack)
    {
        Assert.Equal(ResultCode.Done, cluster.AckLease(lease, ack).Code);
        Assert.True(ack == AckType.Success || cluster.CancelJob(lease.Seq).State == RunState.Cancelled);
        _unfinished.Remove(lease.Seq);
        return ResultCode.Done;
    }

    private WaitTarget[]? FindLiveRoot(int? root) => root is { } index && _unfinished.ContainsKey(_rootSeqs[index])
        ? [new WaitTarget(_rootSeqs[index], IsBatch: false)]
        : null;

    private readonly record struct Usage(long Jobs, long Bytes, long SavedStates, long References)
    {
        public static Usage operator +(Usage one, Usage other) => new(
            one.Jobs + other.Jobs, one.Bytes + other.Bytes, one.SavedStates + other.SavedStates,
            one.References + other.References);
    }
}
