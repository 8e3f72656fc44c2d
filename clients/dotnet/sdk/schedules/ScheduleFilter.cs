namespace Sched.Sdk;

/// <summary>Selects the schedules that meet all conditions. An index serves them.</summary>
public sealed record ScheduleFilter
{
    /// <summary>The fairness key of the schedule's job, such as a customer's ID. Default: any key.</summary>
    /// <exception cref="ArgumentException">It is empty, which would select every customer's schedules.</exception>
    public string? Key { get; init => field = RequireNotEmpty(value); }

    /// <summary>The start of the schedule's name (case-sensitive). Default: any name.</summary>
    /// <exception cref="ArgumentException">It is empty.</exception>
    public string? NamePrefix { get; init => field = RequireNotEmpty(value); }

    /// <summary>Labels that the schedule itself must have. Default: any labels.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    private static string? RequireNotEmpty(string? value) =>
        value is "" ? throw new ArgumentException("The filter is empty. To list all schedules, omit it.") : value;
}
