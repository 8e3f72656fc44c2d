using Google.Protobuf.WellKnownTypes;

namespace Sched.Sdk.Internal;

/// <summary>Collects the invalid fields of an operation that the cluster will see only after a commit.</summary>
internal sealed class FieldErrors
{
    public const long SecondMs = 1_000;
    public const long HourMs = 3_600 * SecondMs;
    public const long DayMs = 24 * HourMs;
    public const long YearMs = 365 * DayMs;

    // Leaves room for what the cluster appends to the name in job IDs.
    private const int MaxPrefixNameChars = 100;

    private readonly V1.ItemError _error = new()
    {
        Code = (int)ErrorCode.InvalidArgument,
        Reason = ErrorReasons.InvalidField,
    };

    /// <summary>Runs checks, and throws all their errors together.</summary>
    /// <exception cref="SchedException"><see cref="ErrorReasons.InvalidField"/>.</exception>
    public static void ThrowIfAny(Action<FieldErrors> check)
    {
        var errors = new FieldErrors();
        check(errors);
        if (errors._error.Fields.Count > 0)
        {
            throw Errors.From(errors._error);
        }
    }

    /// <summary>Converts a duration to milliseconds. Like a node, it rounds up.</summary>
    public static long ToMs(Duration duration) =>
        (duration.Seconds * SecondMs) + ((duration.Nanos + 999_999) / 1_000_000);

    /// <summary>Adds a field, unless <paramref name="problem"/> is null.</summary>
    public void Add(string field, string? problem)
    {
        if (problem is not null)
        {
            _error.Fields.Add(new V1.FieldViolation { Path = field, Description = problem });
        }
    }

    public void AddIf(bool isInvalid, string field, string problem) => Add(field, isInvalid ? problem : null);

    /// <summary>Checks the name of a schedule, a calendar or a batch.</summary>
    public void CheckPrefixName(string field, string name)
    {
        Add(field, FieldRules.CheckName(name, MaxPrefixNameChars));
        AddIf(name.Contains('/', StringComparison.Ordinal), field, "it contains a '/'.");
    }

    /// <summary>Checks a count. Zero means that the field was omitted.</summary>
    public void CheckCount(string field, int count, int max) =>
        AddIf(count < 0 || count > max, field, $"it must be between 1 and {max}.");

    public void CheckDuration(string field, Duration? duration, long minMs, long maxMs, string range) => AddIf(
        duration is not null && (ToMs(duration) < minMs || ToMs(duration) > maxMs), field, $"it must be {range}.");

    public void CheckEnum<T>(string field, T value)
        where T : struct, System.Enum => AddIf(!System.Enum.IsDefined(value), field, "the value is not recognized.");
}
