namespace Sched.Dashboard;

/// <summary>
/// Builds the page URLs for one namespace. Object names are escaped, so they may contain any character.
/// </summary>
/// <param name="root">The dashboard's base path; empty if it is served at the root.</param>
/// <param name="space">The namespace.</param>
/// <param name="home">The namespace for URLs that do not specify one.</param>
public sealed class Links(string root, string space, string home)
{
    public const string DefaultSpace = "default";

    /// <summary>
    /// A prefix for the object names <c>.</c> and <c>..</c> in URLs, which browsers would otherwise resolve as relative
    /// paths. It is unambiguous because this character is percent-encoded in all other names.
    /// </summary>
    public const char DotMark = ';';

    public string Overview => To("/");

    public string Search => $"{root}/search";

    public string LogOut => $"{root}/logout";

    public string Queues => To("/queues");

    public string Batches => To("/batches");

    public string JobTypes => To("/job-types");

    public string Schedules => To("/schedules");

    public string ScheduleHealth => To("/schedule-health");

    public string Timeline => To("/timeline");

    public string Workers => To("/workers");

    public string Nodes => To("/nodes");

    public string Queue(string name, params IEnumerable<(string Name, string Value)> fields) =>
        ToForm($"/queues/{Escape(name)}", fields);

    /// <summary>The page of a fairness key in one queue.</summary>
    public string Key(string queue, string key, params IEnumerable<(string Name, string Value)> fields) =>
        ToForm($"/keys/{Escape(key)}", fields.Prepend(("queue", queue)));

    public string Job(string id) => To($"/jobs/{Escape(id)}");

    public string Batch(string name) => To($"/batches/{Escape(name)}");

    /// <summary>The URL of the page that compares a failed job with the last successful job.</summary>
    public string Compare(string id) => To($"/compare/{Escape(id)}");

    /// <summary>The list of the schedules of one job type, or only of those with a status such as "dead".</summary>
    public string SchedulesOfType(string type, string status = "") =>
        To("/schedules", ("type", type), ("with", status));

    public string Schedule(string name) => To($"/schedules/{Escape(name)}");

    /// <summary>A calendar's page, or the list of calendars if the name is empty.</summary>
    public string Calendar(string name) => To($"/calendars/{Escape(name)}");

    /// <summary>The form to edit a schedule, or to create one if the name is empty.</summary>
    public string EditSchedule(string name, params IEnumerable<(string Name, string Value)> fields) =>
        ToForm($"/edit/{Escape(name)}", fields);

    /// <summary>The list of jobs, with filters such as <c>("queue", "mail")</c>. Empty filters are omitted.</summary>
    public string Jobs(params IEnumerable<(string Name, string Value)> filters) => To("/jobs", filters);

    /// <summary>The URL of the page for the object that an alert is about.</summary>
    public string Of(V1.Alert alert) => alert.Subject switch
    {
        _ when alert.ExampleJob.Length > 0 => Job(alert.ExampleJob),
        V1.AlertSubject.Queue => Queue(alert.Object),
        V1.AlertSubject.Schedule => Schedule(alert.Object),
        V1.AlertSubject.JobType =>
            Jobs(("state", alert.HasFailedJobs ? JobTab.Errors.Word : ""), ("type", alert.Object)),
        V1.AlertSubject.Worker => Workers,
        V1.AlertSubject.Calendar => Calendar(alert.Object),
        V1.AlertSubject.Batch => Batch(alert.Object),
        V1.AlertSubject.Job => Job(alert.Object),
        V1.AlertSubject.Namespace => Queues,
        _ => Nodes,
    };

    /// <summary>
    /// The URL of the page with the API tokens and audit log. If a name is given, the page shows only the tokens with
    /// that name.
    /// </summary>
    public string Access(string name = "", params IEnumerable<(string Name, string Value)> words) =>
        To(name.Length == 0 ? "/access" : $"/access/{Escape(name)}", words);

    /// <summary>The URL of a dialog on the given page.</summary>
    public static string Ask(string address, string question) =>
        $"{address}{(address.Contains('?', StringComparison.Ordinal) ? '&' : '?')}ask={question}";

    /// <summary>A page URL with query parameters. Empty parameters are omitted.</summary>
    public string To(string path, params IEnumerable<(string Name, string Value)> words) =>
        ToForm(path, words.Where(static word => word.Value.Length > 0));

    // An empty field stays in the URL, because the user may have cleared it.
    private string ToForm(string path, IEnumerable<(string Name, string Value)> fields)
    {
        var query = string.Join('&', (space == home || space.Length == 0 ? fields : fields.Append(("namespace", space)))
            .Select(static field => $"{field.Item1}={Uri.EscapeDataString(field.Item2)}"));
        return query.Length == 0 ? $"{root}{path}" : $"{root}{path}?{query}";
    }

    /// <summary>Returns a link builder for another namespace.</summary>
    public Links In(string other) => new(root, other, home);

    /// <summary>The URL of a static asset: a style sheet, the script or the icon.</summary>
    public string File(string name) => $"{root}{DashboardAssets.AddressOf(name)}";

    private static string Escape(string name) =>
        $"{(name is "." or ".." ? DotMark : "")}{Uri.EscapeDataString(name)}";
}
