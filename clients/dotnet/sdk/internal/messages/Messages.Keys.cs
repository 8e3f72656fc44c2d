namespace Sched.Sdk.Internal;

/// <content>Conversions for key overrides and pauses.</content>
internal static partial class Messages
{
    public static V1.PutKeyOverrideRequest ToPutOverride(
        string namespaceName, string queue, string key, KeyLimits limits)
    {
        ThrowIfNoKey(queue, key);
        ArgumentNullException.ThrowIfNull(limits);
        return new()
        {
            Namespace = namespaceName,
            Queue = queue,
            Key = key,
            Limits = new V1.KeyLimits
            {
                MaxConcurrency = ToCount(limits.MaxConcurrency),
                Rate = ToRate(limits.Rate),
                Weight = ToCount(limits.Weight),
            },
        };
    }

    public static V1.DeleteKeyOverrideRequest ToDeleteOverride(string namespaceName, string queue, string key)
    {
        ThrowIfNoKey(queue, key);
        return new() { Namespace = namespaceName, Queue = queue, Key = key };
    }

    public static V1.PauseKeyRequest ToPauseKey(
        string namespaceName, string queue, string key, PauseSource source, DateTimeOffset? until, string? note)
    {
        ThrowIfNoKey(queue, key);
        return new()
        {
            Namespace = namespaceName,
            Queue = queue,
            Key = key,
            Source = (V1.PauseSource)source,
            Until = until is { } end ? ToTimestamp(end) : null,
            Note = note ?? "",
        };
    }

    public static V1.ResumeKeyRequest ToResumeKey(string namespaceName, string queue, string key, PauseSource source)
    {
        ThrowIfNoKey(queue, key);
        return new() { Namespace = namespaceName, Queue = queue, Key = key, Source = (V1.PauseSource)source };
    }

    public static V1.PauseQueueRequest ToPauseQueue(string namespaceName, string name, PauseSource source, string note)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new() { Namespace = namespaceName, Name = name, Note = note, Source = (V1.PauseSource)source };
    }

    public static KeyLimits ToKeyLimits(V1.KeyLimits limits) => new()
    {
        MaxConcurrency = ToLimit(limits.MaxConcurrency),
        Rate = ToRate(limits.Rate),
        Weight = ToLimit(limits.Weight),
    };

    public static IReadOnlyList<PauseInfo> ToPauses(IEnumerable<V1.Pause> pauses) =>
        [.. pauses.Select(static pause => new PauseInfo(pause))];

    private static void ThrowIfNoKey(string queue, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        ArgumentException.ThrowIfNullOrEmpty(key);
    }
}
