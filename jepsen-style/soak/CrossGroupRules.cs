using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>
/// The two conditions of the black-box checker that relate all jobs of the soak: fencing tokens are unique, and no read
/// has an older revision than an earlier response. They need only a few numbers from each group.
/// </summary>
internal sealed class CrossGroupRules
{
    private readonly List<long> _tokens = [];

    // For each revision, the ticks at which the first response with it ended, and the last read with it started.
    private readonly Dictionary<long, (long FirstEnd, long LastReadStart)> _revisions = [];

    public void Add(History group)
    {
        _tokens.AddRange(group.Runs.Select(static run => run.Token).Distinct());
        foreach (var call in group.Calls)
        {
            var revision = ReadRule.RevisionOf(call);
            var (firstEnd, lastReadStart) = _revisions.GetValueOrDefault(revision, (long.MaxValue, 0L));
            _revisions[revision] = (
                Math.Min(firstEnd, call.End.UtcTicks),
                Math.Max(lastReadStart, call.Response is Job ? call.Start.UtcTicks : 0));
        }
    }

    public IEnumerable<Violation> Check() =>
        FindSharedTokens().Select(static message => new Violation("exclusive-lease", new Finding(message), 1))
            .Concat(FindOldRevisions().Select(static message => new Violation("fresh-read", new Finding(message), 1)));

    private IEnumerable<string> FindSharedTokens()
    {
        _tokens.Sort();
        return _tokens.Zip(_tokens.Skip(1)).Where(static pair => pair.First == pair.Second)
            .Select(static pair => $"Two handlers started with the token {pair.First}.");
    }

    private IEnumerable<string> FindOldRevisions()
    {
        var firstNewerEnd = long.MaxValue;
        foreach (var (revision, times) in _revisions.OrderByDescending(static pair => pair.Key))
        {
            if (firstNewerEnd < times.LastReadStart)
            {
                yield return $"A read at {new DateTimeOffset(times.LastReadStart, TimeSpan.Zero):HH:mm:ss.fff} has "
                    + $"revision {revision}, after a response with a newer revision.";
            }

            firstNewerEnd = Math.Min(firstNewerEnd, times.FirstEnd);
        }
    }
}
