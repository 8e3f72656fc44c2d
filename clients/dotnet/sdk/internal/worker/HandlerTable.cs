namespace Sched.Sdk.Internal;

/// <summary>A worker's handlers by job type.</summary>
/// <param name="others">The fallback handler for all other types; null if there is none.</param>
internal sealed class HandlerTable(JobHandler? others)
{
    // The maximum number of job types that a worker reports to the cluster. A worker with more types sends an empty
    // list, which means all types.
    private static readonly int MaxAdvertisedTypes = FieldRanges.Hello.JobTypesLength.Max;

    private readonly Dictionary<string, JobHandler> _byType = new(StringComparer.Ordinal);

    /// <summary>The types reported to the cluster, for display.</summary>
    public IEnumerable<string> AdvertisedTypes =>
        others is null && _byType.Count <= MaxAdvertisedTypes ? _byType.Keys : [];

    public bool IsEmpty => others is null && _byType.Count == 0;

    public void Add(string type, JobHandler handler)
    {
        if (!_byType.TryAdd(type, handler))
        {
            throw new ArgumentException($"Type '{type}' already has a handler.", nameof(type));
        }
    }

    /// <summary>Returns the type's handler; null if the type is unsupported.</summary>
    public JobHandler? Find(string type) => _byType.GetValueOrDefault(type) ?? others;
}
