using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>The result of one way to search jobs for a text.</summary>
/// <param name="Title">The heading.</param>
/// <param name="Word">The name of the search. For a search that scans, it is the job list's parameter.</param>
/// <param name="List">The first matches.</param>
/// <param name="ListAddress">The URL of the list of all matches; empty if there can be only one.</param>
public sealed record JobMatches(string Title, string Word, JobList List, string ListAddress = "")
{
    public const int ShownMax = 20;

    /// <summary>Runs all searches, or continues the one that the URL names.</summary>
    public static async Task<JobMatches[]> FindAsync(PageContext view, string text)
    {
        ArgumentNullException.ThrowIfNull(view);
        (string Title, string Word, JobFilter Filter)[] scans =
        [
            ("Jobs with this fairness key", "key", new() { Key = text }),
            ("Jobs whose ID or key contains it", "part", new() { IdOrKeyContains = text }),
            .. view.CanChange ? [("Jobs with a matching payload", "payload", new() { Payload = text })]
                : ((string, string, JobFilter)[])[],
        ];
        if (view.Word("in") is { Length: > 0 } only)
        {
            return await Task.WhenAll(scans.Where(scan => scan.Word == only).Select(ScanAsync));
        }

        var unique = new V1.GetJobByUniqueKeyRequest
        {
            Namespace = view.SpaceName,
            UniqueKey = text,
            IncludeFinished = true,
        };
        var byId = await GetAsync("Job with this ID", "id", () => view.Client.GetAsync(text));
        var found = await Task.WhenAll(scans.Where(scan => scan.Word != "part" || byId.List.Shown == 0)
            .Select(ScanAsync)
            .Prepend(GetAsync(
                "Job with this unique key", "unique",
                async () => new(await view.Jobs.GetJobByUniqueKeyAsync(unique)))));
        var listedIds = new HashSet<string>(StringComparer.Ordinal);
        return Array.ConvertAll([byId, .. found], each => each.Keep(job => listedIds.Add(job.Id)));

        async Task<JobMatches> ScanAsync((string Title, string Word, JobFilter Filter) scan)
        {
            var list = await JobList.ReadAsync(view, scan.Filter, view.Word("after"), ShownMax);
            return new JobMatches(scan.Title, scan.Word, list, view.Links.Jobs((scan.Word, text)));
        }
    }

    private static async Task<JobMatches> GetAsync(string title, string word, Func<Task<JobInfo>> get)
    {
        try
        {
            return new JobMatches(title, word, new JobList([await get()], "", null) { Shown = 1 });
        }
        catch (SchedException)
        {
            // There is no such job, the text is not a valid name, or there is no leader to ask.
            return new JobMatches(title, word, new JobList([], "", null));
        }
    }

    private JobMatches Keep(Func<JobInfo, bool> isKept)
    {
        JobInfo[] jobs = [.. List.Jobs.Where(isKept)];
        return this with { List = List with { Jobs = jobs, Shown = jobs.Length } };
    }
}
