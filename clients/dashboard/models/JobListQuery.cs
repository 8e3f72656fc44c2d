using System.Globalization;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// The job list's filter, parsed from its URL. The parameters are named after the options of <c>schedctl job list</c>.
/// An invalid parameter causes a <see cref="SchedException"/> when the filter is read.
/// </summary>
public sealed class JobListQuery(PageContext view)
{
    /// <summary>The parameter that restricts "parent" to that job's own children, if it is "yes".</summary>
    public const string DirectChildren = "direct-children";

    private static readonly TimeSpan AgeMax = TimeSpan.FromDays(3_650);

    private static readonly string[] Conditions =
    [
        "queue", "type", "key", "label", "batch", "since", "until", "schedule", "worker", "part", "text", "payload",
        "error", "parent", DirectChildren,
    ];

    private static readonly string[] OtherParameters =
        ["state", "namespace", "after", "ask", "operation", .. FlashMessage.Words, .. JobList.Words];

    private static readonly string[] TimeFormats =
        ["yyyy-MM-dd", "yyyy-MM-dd HH:mm", "yyyy-MM-dd HH:mm:ss", "yyyy-MM-dd'T'HH:mm", "yyyy-MM-dd'T'HH:mm:ssK"];

    /// <summary>The selected tab. If the "state" parameter is invalid, it is the tab for all jobs.</summary>
    public JobTab Tab { get; } = JobTab.Find(view.Word("state")) ?? JobTab.All;

    /// <summary>True if the list is filtered to a single error group.</summary>
    public bool IsOneError => view.Word("error").Length > 0;

    /// <summary>True if a condition other than the tab narrows the list.</summary>
    public bool IsNarrow => Given.Any();

    public bool HasTimeRange => ValuesOf("since").Any() || ValuesOf("until").Any();

    public JobFilter Filter => FilterOf(ReadTab());

    /// <summary>The conditions other than the tab: <c>queue: mail · key: acme</c>.</summary>
    public string ConditionsText => string.Join(" · ", Given.Select(static given => $"{given.Name}: {given.Value}"));

    private IEnumerable<(string Name, string Value)> Given =>
        Conditions.SelectMany(name => ValuesOf(name).Select(value => (name, value)));

    /// <summary>The values of a parameter that may be repeated.</summary>
    public IEnumerable<string> ValuesOf(string name) =>
        view.Request.Query[name].OfType<string>().Where(static value => value.Length > 0);

    /// <summary>The filter for another tab, with the same conditions.</summary>
    public JobFilter FilterOf(JobTab tab)
    {
        ArgumentNullException.ThrowIfNull(tab);

        // An ignored condition would widen a bulk action. Only the error groups are paged by row number.
        string[] paging = Tab == JobTab.Errors ? ["from"] : [];
        if (view.Request.Query.Keys.Except([.. Conditions, .. OtherParameters, .. paging], StringComparer.Ordinal)
            .FirstOrDefault(name => ValuesOf(name).Any()) is { } unknown)
        {
            throw new SchedException(
                ErrorCode.InvalidArgument, "",
                $"There is no filter '{UserText.Short(unknown)}'. Use state, {string.Join(", ", Conditions)}.");
        }

        return tab.Filter with
        {
            Queue = Wanted("queue"),
            Type = Wanted("type"),
            Key = Wanted("key"),
            Labels = ReadLabels(),
            Batch = Wanted("batch"),
            Parent = Wanted("parent"),
            DirectChildren = ReadDirectChildren(),
            Since = ReadTime("since"),
            Until = ReadTime("until"),
            Schedule = Wanted("schedule"),
            Worker = Wanted("worker"),
            IdOrKeyContains = Wanted("part"),
            Text = Wanted("text"),
            Payload = Wanted("payload"),
            Fingerprint = Wanted("error"),
        };
    }

    /// <summary>The schedctl command for a filter that has this list's conditions.</summary>
    public string CommandOf(string verb, JobFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        (bool IsSet, string Name)[] flags =
        [
            (filter.Failed, " --failed"), (filter.WithoutFailed, " --without-failed"), (filter.Running, " --running"),
            (filter.Prefetched, " --prefetched"), (filter.DirectChildren, $" --{DirectChildren}"),
        ];
        return ShellCommand.Of(
            view.SpaceName,
            $"job {verb}{string.Concat(flags.Where(static flag => flag.IsSet).Select(static flag => flag.Name))}",
            filter.States.Select(static state => ("--state", $"{state}".ToLowerInvariant()))
                .Concat(Given.Where(static given => given.Name != DirectChildren)
                    .Select(given => ($"--{given.Name}", OptionValueOf(given.Name, given.Value)))));
    }

    /// <summary>The list's URL with some parameters replaced.</summary>
    public string With(params (string Name, string Value)[] others) => view.Links.Jobs(Given
        .Prepend((Name: "state", Value: view.Word("state")))
        .Where(word => !Array.Exists(others, other => other.Name == word.Name))
        .Concat(others));

    /// <summary>The URL of the list of an error group's jobs.</summary>
    public string With(ErrorGroup group) => With(
        ("state", ""), ("error", group.Error.Fingerprint), ("queue", group.Error.Queue), ("type", group.Error.Type));

    private static SchedException Invalid(string name, string value, string expected) => new(
        ErrorCode.InvalidArgument, "", $"The filter '{name}' cannot be '{UserText.Short(value)}'. Use {expected}.");

    private static TimeSpan? ReadAge(string text) =>
        text.Trim().Equals("now", StringComparison.OrdinalIgnoreCase) ? TimeSpan.Zero : InputParser.Span(text);

    private JobTab ReadTab() => JobTab.Find(view.Word("state"))
        ?? throw Invalid("state", view.Word("state"), string.Join(", ", JobTab.ByState.Select(static tab => tab.Word)));

    private string? Wanted(string name) => ValuesOf(name).ToArray() switch
    {
        [] => null,
        [var value] => value,
        var values => throw Invalid(name, string.Join(", ", values), "only one value"),
    };

    // The command line has another time zone, so it gets times in UTC.
    private string OptionValueOf(string name, string value) => name is not ("since" or "until") ? value
        : ReadAge(value) is { } age ? DurationFormat.Of(age)
        : ReadTime(name)!.Value.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private bool ReadDirectChildren() => Wanted(DirectChildren) switch
    {
        null => false,
        "yes" when Wanted("parent") is not null => true,
        var value => throw Invalid(DirectChildren, value, "'yes', and only with a parent"),
    };

    private Dictionary<string, string> ReadLabels()
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var label in ValuesOf("label"))
        {
            if (label.Split('=', 2) is not [{ Length: > 0 } name, var value] || !labels.TryAdd(name, value))
            {
                throw Invalid("label", label, "NAME=VALUE, and each name only once");
            }
        }

        return labels;
    }

    private DateTimeOffset? ReadTime(string name)
    {
        if (Wanted(name)?.Trim() is not { } text)
        {
            return null;
        }

        if (ReadAge(text) is { } age && age <= AgeMax)
        {
            return view.Clock.Now - age;
        }

        var isTime = DateTime.TryParseExact(
            text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var time);
        return !isTime || time.Year is < 2_000 or > 3_000
            ? throw Invalid(name, text, "an age such as 15m or 7d, or a time such as 2026-03-01 09:00")
            : time.Kind == DateTimeKind.Utc ? new DateTimeOffset(time) : view.Clock.FromLocal(time);
    }
}
