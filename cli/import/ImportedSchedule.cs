namespace Sched.Cli.Import;

/// <summary>A schedule converted from a crontab or CronJob, with any remaining behavior differences.</summary>
internal sealed record ImportedSchedule
{
    /// <summary>Default of <see cref="RunTimeout"/>: neither cron nor Kubernetes limits a run.</summary>
    public static readonly TimeSpan NoLimit = Timeout.InfiniteTimeSpan;

    public required string Name { get; init; }

    /// <summary>Location in the source: <c>line 12</c>, <c>CronJob reports</c>.</summary>
    public required string Source { get; init; }

    /// <summary>The 1-based crontab line number of each pattern in <see cref="Cron"/>.</summary>
    public IReadOnlyList<int> Lines { get; init; } = [];

    public required string Zone { get; init; }

    /// <summary>Cron patterns in Sched's syntax; empty if <see cref="Every"/> is set.</summary>
    public IReadOnlyList<string> Cron { get; init; } = [];

    /// <summary>A fixed interval; empty if <see cref="Cron"/> is set.</summary>
    public string Every { get; init; } = "";

    /// <summary>Policies that differ from the defaults, in the order in which they are written.</summary>
    public IReadOnlyList<(string Key, string Value)> Policies { get; init; } = [];

    public string Namespace { get; init; } = "";

    /// <summary>The comment from the source; empty if none.</summary>
    public string Comment { get; init; } = "";

    /// <summary>A command line for a shell.</summary>
    public string ShellCommand { get; init; } = "";

    /// <summary>A program and its arguments.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>The Kubernetes Job to run; null for a command.</summary>
    public ImportedTemplate? Template { get; init; }

    public string Shell { get; init; } = "";

    public string User { get; init; } = "";

    public string Input { get; init; } = "";

    public IReadOnlyList<(string Name, string Value)> Variables { get; init; } = [];

    /// <summary>Empty for the default queue.</summary>
    public string Queue { get; init; } = "";

    public int? MaxAttempts { get; init; }

    /// <summary>Whether runs use at-most-once delivery.</summary>
    public bool IsOnce { get; init; }

    /// <summary>How long after its due time a run may start; null for no limit.</summary>
    public TimeSpan? StartDeadline { get; init; }

    public TimeSpan RunTimeout { get; init; } = NoLimit;

    public IReadOnlyList<string> Differences { get; init; } = [];
}

/// <summary>The result of an import.</summary>
/// <param name="Set">Name of the set that the schedules belong to.</param>
/// <param name="Schedules">The schedules, in file order.</param>
/// <param name="Notes">
/// Comments for the top of the generated YAML file: the workers to start, and behavior differences that affect all
/// schedules.
/// </param>
/// <param name="Rejections">Entries that cannot become schedules: one line each, with location and reason.</param>
internal sealed record ImportResult(
    string Set,
    IReadOnlyList<ImportedSchedule> Schedules,
    IReadOnlyList<string> Notes,
    IReadOnlyList<string> Rejections)
{
    /// <summary>
    /// Warnings about parts of the source that are not imported and will no longer run, such as init containers.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
