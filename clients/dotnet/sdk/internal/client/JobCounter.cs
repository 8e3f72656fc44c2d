using Google.Protobuf.WellKnownTypes;

namespace Sched.Sdk.Internal;

/// <summary>Sums the pages of a CountJobs response.</summary>
internal sealed class JobCounter
{
    private const int MaxOtherSchedules = 10;

    private readonly Dictionary<JobState, long> _states = [];
    private readonly Dictionary<(string Fingerprint, string Type, string Queue), V1.ErrorGroup> _errors = [];
    private DateTimeOffset? _completeSince;

    public void Add(V1.CountJobsResponse page)
    {
        foreach (var state in page.States)
        {
            var known = (JobState)state.State;
            _states[known] = _states.GetValueOrDefault(known) + state.Count;
        }

        foreach (var errors in page.Errors)
        {
            var key = (errors.Fingerprint, errors.Type, errors.Queue);
            _errors[key] = _errors.TryGetValue(key, out var before) ? Merge(before, errors) : errors;
        }

        _completeSince = Messages.ToTime(page.CompleteSince);
    }

    public JobCounts ToCounts() => new()
    {
        States = new Dictionary<JobState, long>(_states),
        Errors =
        [
            .. _errors.Values.OrderByDescending(static errors => errors.Count)
                .Select(static errors => new JobErrors(errors)),
        ],
        CompleteSince = _completeSince,
    };

    private static V1.ErrorGroup Merge(V1.ErrorGroup one, V1.ErrorGroup other)
    {
        var merged = (IsLater(one.LastAt, other.LastAt) ? one : other).Clone();
        merged.Count = one.Count + other.Count;
        merged.FailedPermanently = one.FailedPermanently + other.FailedPermanently;
        merged.FirstAt = IsLater(one.FirstAt, other.FirstAt) ? other.FirstAt : one.FirstAt;
        merged.LastAttemptAt = IsLater(one.LastAttemptAt, other.LastAttemptAt)
            ? one.LastAttemptAt
            : other.LastAttemptAt;
        merged.States.Clear();
        merged.States.Add(one.States.Concat(other.States).GroupBy(static state => state.State).Select(
            static same => new V1.StateCount { State = same.Key, Count = same.Sum(static state => state.Count) }));
        merged.OtherSchedules.Clear();
        merged.OtherSchedules.Add(one.OtherSchedules.Concat(other.OtherSchedules).Append(one.Schedule)
            .Append(other.Schedule).Distinct().Where(name => name.Length > 0 && name != merged.Schedule)
            .Take(MaxOtherSchedules));
        merged.Keys.Clear();
        merged.Keys.Add(one.Keys.Union(other.Keys).Take(KeyText.MaxKeysPerErrorGroup));
        return merged;
    }

    /// <summary>Whether one time is later than another. Null sorts first.</summary>
    private static bool IsLater(Timestamp? one, Timestamp? other) =>
        one is not null && (other is null || one.CompareTo(other) > 0);
}
