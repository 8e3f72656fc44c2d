using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>
/// Random families, and limits that are too small for all of them at once. A family waits only for roots with a lower
/// index, so there is no cycle. Root <c>i</c> has the ordered key <c>i</c>.
/// </summary>
internal sealed class RandomForest
{
    private const int MaxDepth = 4;

    private readonly Random _random;
    private int _jobsLeft;

    public RandomForest(Random random)
    {
        _random = random;
        Quotas = new NamespaceLimits(
            Jobs: random.Next(4, 17), PayloadBytes: random.Next(3) == 0 ? 1 << 24 : random.Next(30_000, 150_000));
        ResumeLimits = new ResumeLimits(
            random.Next(2) == 0 ? Limits.MaxSavedStates : random.Next(4, 24),
            random.Next(2) == 0 ? Limits.MaxWaitReferences : random.Next(40, 160));
        HasLinks = random.Next(2) == 0;
        Roots = [.. Enumerable.Range(0, random.Next(3, 9)).Select(CreateRoot)];
    }

    public NamespaceLimits Quotas { get; }

    public ResumeLimits ResumeLimits { get; }

    /// <summary>Whether jobs may wait for, depend on or queue behind the roots of other families.</summary>
    public bool HasLinks { get; }

    public PlannedJob[] Roots { get; }

    private static JobSpec WithKey(int root) => new() { Key = Encoding.UTF8.GetBytes($"{root}") };

    private PlannedJob CreateRoot(int root)
    {
        _jobsLeft = _random.Next(5, 25);
        return new PlannedJob(WithKey(root), CreateStages(root, depth: 0));
    }

    private PlannedStage[] CreateStages(int root, int depth) =>
    [
        .. Enumerable.Range(0, _random.Next(depth == 0 ? 1 : 0, 4)).Select(_ =>
            depth < MaxDepth && _jobsLeft > 0 && _random.Next(3) > 0
                ? new PlannedStage(CreateChildren(root, depth + 1), AwaitedRoot: null)
                : new PlannedStage(Children: null, PickOtherRoot(root))),
    ];

    private PlannedJob[] CreateChildren(int root, int depth)
    {
        var count = _random.Next(_random.Next(3) == 0 ? 7 : 4);
        _jobsLeft -= count;
        return [.. Enumerable.Range(0, count).Select(_ => CreateChild(root, depth))];
    }

    // A child that shares an ordered key with other families must wait for none of them.
    private PlannedJob CreateChild(int root, int depth) => PickOtherRoot(root) is { } ahead
        ? new PlannedJob(WithKey(ahead), CreateStages(root: 0, depth))
        : new PlannedJob(new JobSpec { Body = new byte[_random.Next(3_000)] }, CreateStages(root, depth))
        {
            Dependency = PickOtherRoot(root),
        };

    private int? PickOtherRoot(int root) => HasLinks && root > 0 && _random.Next(6) == 0 ? _random.Next(root) : null;
}

/// <summary>A job, and what its handler does.</summary>
internal sealed record PlannedJob(JobSpec Spec, PlannedStage[] Stages)
{
    /// <summary>The root that the job depends on, if that is live.</summary>
    public int? Dependency { get; init; }

    /// <summary>The most that the job adds to the byte quota as a child.</summary>
    public long QuotaBytes => Dependency is null
        ? RunChildren.GetQuotaBytes(Spec, 0)
        : RunChildren.GetQuotaBytes(Spec with { After = new byte[1] }, 1);
}

/// <summary>A group of children, or else a step, which first waits for a root if that is live.</summary>
internal sealed record PlannedStage(PlannedJob[]? Children, int? AwaitedRoot);
