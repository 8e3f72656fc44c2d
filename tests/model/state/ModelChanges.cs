namespace Sched.Tests.Model;

/// <summary>A single list of all schedule changes that can still be undone.</summary>
internal sealed class ModelChanges
{
    private const int MaxPerSchedule = 100;
    private static readonly TimeSpan Kept = TimeSpan.FromDays(30);

    private readonly List<Change> _all = [];

    public IEnumerable<(string Namespace, string Name)> Names => _all.Select(static change => change.Of).Distinct();

    /// <param name="space">The schedule's namespace.</param>
    /// <param name="schedule">The schedule that was changed, with the definition from before the change.</param>
    /// <param name="seq">The change's sequence number.</param>
    /// <param name="ended">The schedule revision that this change replaced or deleted; 0 if there is none.</param>
    /// <param name="atMs">Time of the change, excluding clock steps.</param>
    public void Add(ModelNamespace space, ModelSchedule schedule, long seq, long ended, long atMs)
    {
        var of = (schedule.Namespace, schedule.Name);
        _all.Add(new Change(of, seq, ended, atMs, space, ended == 0 ? 0 : ModelNamespace.BytesOf(schedule.Spec)));
        if (_all.Count(change => change.Of == of) > MaxPerSchedule)
        {
            _all.Remove(_all.First(change => change.Of == of));
        }

        // Above the byte quota, the oldest revisions are evicted, with the earlier changes of their schedules.
        List<Change> Retaining() => _all.FindAll(change => change.Space == space && change.Ended != 0);
        for (var i = 0; i < 64 && Retaining().Sum(static change => change.Bytes) > space.Limits.PayloadBytes; i++)
        {
            var oldest = Retaining()[0];
            _all.RemoveAll(change => change.Of == oldest.Of && change.Seq <= oldest.Seq && oldest.Seq != seq);
        }
    }

    /// <summary>The revisions that the changes have replaced or deleted.</summary>
    public IEnumerable<long> EndedRevisions => _all.Select(static change => change.Ended).Where(static seq => seq > 0);

    /// <summary>Removes the change that ended a revision, and the earlier changes of its schedule.</summary>
    public void RemoveRevision(ModelNamespace space, long revision)
    {
        if (_all.Find(change => change.Space == space && change.Ended == revision) is { } last)
        {
            _all.RemoveAll(change => change.Space == space && change.Of == last.Of && change.Seq <= last.Seq);
        }
    }

    public void Forget(long nowMs) => _all.RemoveAll(change => nowMs - change.AtMs >= Kept.TotalMilliseconds);

    /// <summary>
    /// Returns the revisions in a schedule's change history, newest first: each recorded change, each revision that a
    /// change replaced, and the current revision.
    /// </summary>
    public IEnumerable<long> Of((string Namespace, string Name) name, ModelSchedule? present) => _all
        .Where(change => change.Of == name)
        .SelectMany(static change => new[] { change.Seq, change.Ended })
        .Append(present?.Revision ?? 0)
        .Where(static seq => seq > 0)
        .Distinct()
        .OrderDescending();

    private sealed record Change(
        (string Namespace, string Name) Of, long Seq, long Ended, long AtMs, ModelNamespace Space, long Bytes);
}
