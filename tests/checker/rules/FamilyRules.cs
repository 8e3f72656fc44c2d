using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks families (P22): only a parent's current lease creates children, each once and in order; the parent then waits
/// for them; and no child of a cancelled parent can run again. Call it after the other rules have seen the fact.
/// </summary>
internal sealed class FamilyRules(JobTable jobs, Counts counts)
{
    private readonly Dictionary<RunFacts, Family> _families = [];

    public void Check(Fact fact, long index)
    {
        switch (fact)
        {
            case JobSubmitted { Code: ResultCode.Done, Child: { } child } submitted:
                Add(jobs.RunOf(submitted.Seq), child);
                break;
            case LeaseSuspended { Group: { } name } suspended:
                var family = _families.GetValueOrDefault(jobs.FindLease(suspended.Token)!.Run);
                if (family?.Groups.GetValueOrDefault(name) is { } children && children.Count == suspended.Count)
                {
                    family.Awaited ??= (children, index);
                }

                break;
            case StartOverRequested requested when _families.TryGetValue(jobs.RunOf(requested.Seq), out var started):
                (started.Awaited, started.MayHaveStartedOver) = (null, [.. started.Groups.Keys]);
                break;
            case LeaseGranted granted when _families.TryGetValue(jobs.RunOf(granted.Seq), out var resumed):
                var live = resumed.Awaited is var (awaited, since)
                    ? awaited.Find(child => child.Job.IsLiveSince(since))
                    : null;
                Rule.Hold("P22", live is null, $"{granted} did not wait for the child {live}.");
                resumed.Awaited = null;
                break;
        }
    }

    /// <summary>Checks the state in which no work is left.</summary>
    public void CheckRest(long clockMs)
    {
        foreach (var (parent, family) in _families.Where(static each => each.Key.State == RunState.Cancelled))
        {
            var left = family.Groups.Values.SelectMany(static children => children).FirstOrDefault(
                child => !child.IsSettled && !child.HasExpired(clockMs) && !child.Job.IsForgotten);
            Rule.Hold("P22", left is null, $"{left} was not cancelled with its parent {parent}.");
        }
    }

    private void Add(RunFacts child, ChildPosition position)
    {
        var lease = jobs.FindLease(position.Token);
        var isCurrent = lease is { IsOver: false } && lease.Run.Lease == lease;
        Rule.Hold("P22", isCurrent, $"{child} was created by the ended lease {position.Token}.");
        if (!_families.TryGetValue(lease!.Run, out var family))
        {
            _families.Add(lease.Run, family = new Family());
        }

        if (!family.Groups.TryGetValue(position.Group, out var children)
            || (position.Index == 0 && family.MayHaveStartedOver.Remove(position.Group)))
        {
            family.Groups[position.Group] = children = [];
        }

        Rule.Hold("P22", position.Index == children.Count, $"{child} is {position}, after {children.Count} children.");
        children.Add(child);
        counts.Children++;
    }

    private sealed class Family
    {
        public Dictionary<string, List<RunFacts>> Groups { get; } = new(StringComparer.Ordinal);

        /// <summary>The groups that existed when the parent was last asked to start over.</summary>
        public HashSet<string> MayHaveStartedOver { get; set; } = [];

        /// <summary>The children for which the parent waits, and the log index at which it began to.</summary>
        public (List<RunFacts> Children, long Since)? Awaited { get; set; }
    }
}
