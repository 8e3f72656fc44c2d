namespace Sched.Calendar;

/// <summary>An explicit list of local times.</summary>
internal sealed class ListedTimes : LocalTimes
{
    private readonly long[] _sortedLocalSeconds;

    public ListedTimes(IEnumerable<long> locals) => _sortedLocalSeconds = [.. locals.Distinct().Order()];

    public override bool IsIntervalLike => false;

    public override long FindAtOrAfter(long local)
    {
        var index = Array.BinarySearch(_sortedLocalSeconds, local);
        index = index < 0 ? ~index : index;
        return index < _sortedLocalSeconds.Length ? _sortedLocalSeconds[index] : NoNextMatch;
    }

    public override long FindAtOrBefore(long local)
    {
        var index = Array.BinarySearch(_sortedLocalSeconds, local);
        index = index < 0 ? ~index - 1 : index;
        return index >= 0 ? _sortedLocalSeconds[index] : NoPreviousMatch;
    }
}
