using System.Text;
using PolicyRanges = Sched.FieldRanges.SchedulePolicy;

namespace Sched;

/// <summary>
/// The rules for the fields of a request that both nodes and the SDK apply. A method for a single field returns what is
/// wrong with its value; null if it is valid.
/// </summary>
public static class FieldRules
{
    /// <summary>Checks a required name. Names of all kinds have the range of a job type.</summary>
    public static string? CheckName(ReadOnlySpan<char> name) => CheckLine(name, FieldRanges.JobSpec.TypeLength);

    /// <summary>Checks the value of a step or a signal.</summary>
    public static string? CheckValue(ReadOnlySpan<byte> value) => value.Length > FieldRanges.Step.ValueLength.Max
        ? $"{value.Length} bytes; the limit is {FieldRanges.Step.ValueLength.Max}. Store the data elsewhere, and pass "
            + "a reference to it."
        : null;

    public static string? CheckSignalValue(ReadOnlySpan<byte> value) => value.Trim(" \t\r\n"u8).SequenceEqual("null"u8)
        ? "null would look like a timeout. Omit the value, or send another one."
        : CheckValue(value);

    /// <summary>Checks an optional name.</summary>
    public static string? CheckLine(ReadOnlySpan<char> text) => CheckLine(text, FieldRanges.JobSpec.KeyLength);

    /// <summary>Checks a single line.</summary>
    public static string? CheckLine(ReadOnlySpan<char> text, NumberRange length) =>
        text.IsEmpty && length.Min > 0 ? "it is empty."
        : text.Length > length.Max ? $"it is longer than {length.Max} characters."
        : text.ContainsAnyInRange('\0', '\x1F') || text.ContainsAnyInRange('\x7F', '\x9F')
            ? "it contains a control character."
        : null;

    /// <summary>Checks headers or labels, which have the same limits.</summary>
    public static string? CheckMap(IReadOnlyDictionary<string, string> map)
    {
        ArgumentNullException.ThrowIfNull(map);
        if (map.Count == 0)
        {
            return null;
        }

        var (maxEntries, maxBytes) = (FieldRanges.JobSpec.HeadersLength.Max, FieldRanges.JobSpec.HeadersTotalBytes.Max);
        if (map.Count > maxEntries)
        {
            return $"it has more than {maxEntries} entries.";
        }

        var bytes = map.Sum(pair => Encoding.UTF8.GetByteCount(pair.Key) + Encoding.UTF8.GetByteCount(pair.Value));
        if (bytes > maxBytes)
        {
            return $"it has {bytes} bytes; the limit is {maxBytes}.";
        }

        return map.ContainsKey("") ? "an entry has no name." : null;
    }

    /// <summary>Returns the name of each field of a policy that is out of range, and what is wrong with it.</summary>
    public static IEnumerable<(string Field, string Problem)> CheckRanges(V1.SchedulePolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        (string Field, string? Problem)[] checks =
        [
            ("max_concurrency", PolicyRanges.MaxConcurrency.Check(policy.MaxConcurrency)),
            ("max_missed", PolicyRanges.MaxMissed.Check(policy.MaxMissed)),
            ("max_runs", PolicyRanges.MaxRuns.Check(policy.MaxRuns)),
            ("pause_after_failures", PolicyRanges.PauseAfterFailures.Check(policy.PauseAfterFailures)),
            ("misfire_threshold", PolicyRanges.MisfireThreshold.Check(policy.MisfireThreshold)),
            ("catchup_window", PolicyRanges.CatchupWindow.Check(policy.CatchupWindow)),
            ("missed_interval", PolicyRanges.MissedInterval.Check(policy.MissedInterval)),
            ("late_after", PolicyRanges.LateAfter.Check(policy.LateAfter)),
            ("jitter", PolicyRanges.Jitter.Check(policy.Jitter)),
        ];
        return from check in checks where check.Problem is not null select (check.Field, check.Problem);
    }
}
