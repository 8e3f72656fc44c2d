namespace Sched.Sdk.Internal;

/// <summary>Collects the invalid fields of an operation that the cluster will see only after a commit.</summary>
internal sealed class FieldErrors
{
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

    /// <summary>Adds a field, unless <paramref name="problem"/> is null.</summary>
    public void Add(string field, string? problem)
    {
        if (problem is not null)
        {
            _error.Fields.Add(new V1.FieldViolation { Path = field, Description = problem });
        }
    }

    public void AddIf(bool isInvalid, string field, string problem) => Add(field, isInvalid ? problem : null);

    /// <summary>Checks the name of a schedule, a calendar or a batch, which have the same range.</summary>
    public void CheckPrefixName(string field, string name)
    {
        Add(field, FieldRules.CheckLine(name, FieldRanges.ScheduleSpec.NameLength));
        AddIf(name.Contains('/', StringComparison.Ordinal), field, "it contains a '/'.");
    }

    public void CheckEnum<T>(string field, T value)
        where T : struct, System.Enum => AddIf(!System.Enum.IsDefined(value), field, "the value is not recognized.");
}
