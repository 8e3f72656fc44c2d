namespace Sched.Engine;

/// <summary>An index of pending follow-ups in which namespaces take turns. It is rebuilt from a snapshot.</summary>
internal sealed class FollowUpsByNamespace
{
    private readonly SortedDictionary<uint, SortedSet<(long Seq, long Number, FollowUpKind Kind)>> _followUps = [];

    public void Add(uint ns, FollowUp followUp)
    {
        if (!_followUps.TryGetValue(ns, out var own))
        {
            _followUps.Add(ns, own = []);
        }

        own.Add((followUp.ParentSeq, followUp.OutcomeNumber, followUp.Kind));
    }

    /// <summary>Returns false if the follow-up was not pending.</summary>
    public bool Remove(uint ns, FollowUp followUp)
    {
        var existed = _followUps.TryGetValue(ns, out var own)
            && own.Remove((followUp.ParentSeq, followUp.OutcomeNumber, followUp.Kind));
        if (own is { Count: 0 })
        {
            _followUps.Remove(ns);
        }

        return existed;
    }

    /// <summary>Lists the oldest follow-up of each namespace, then the second oldest, and so on.</summary>
    public IEnumerable<FollowUp> List(int maxCount) => _followUps.Values.Take(maxCount)
        .SelectMany(own => own.Take(maxCount).Index())
        .OrderBy(static each => each.Index).Take(maxCount)
        .Select(static each => new FollowUp(each.Item.Seq, each.Item.Number, each.Item.Kind));
}
