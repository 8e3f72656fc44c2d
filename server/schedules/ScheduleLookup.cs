using System.Text;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using Schedule = Sched.V1.Schedule;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Finds schedules and their stored records in this node's state.</summary>
internal sealed class ScheduleLookup(Replica node)
{
    // The maximum number of schedule table slots scanned each time the engine lock is taken.
    private const int PlacesPerStep = 10_000;
    private const int PlacesMax = 200_000;

    private const int ReadTogetherMax = 1_000;

    // The number of schedules read at a time. Kept small because a schedule can be nearly 100 KB, and a page must stay
    // under 4 MB, the message limit of many clients.
    private const int SchedulesPerStep = 16;
    private const int PageBytesMax = 1 << 20;

    public ScheduleGrouper Grouper { get; } = new(node);

    /// <summary>Returns null when there is no such schedule.</summary>
    public ScheduleView? Look(string space, string name) => node.Host.Read(engine =>
        engine.Schedules.Find(RequestDefaults.NumberOf(engine, space), Encoding.UTF8.GetBytes(name)));

    /// <summary>Whether a schedule may submit jobs to this queue. The namespace must exist.</summary>
    public bool AdmitsQueue(string space, string queue) => node.Host.Read(
        engine => engine.Namespaces.TryGet(space, out var number) && engine.Queues.Admits(number, queue));

    /// <summary>Reads the stored records and definitions of all schedules.</summary>
    /// <param name="space">Null for all namespaces.</param>
    public async IAsyncEnumerable<(JobRecord Revision, ScheduleSpec Spec)> ReadAllAsync(string? space = null)
    {
        var place = 0;
        do
        {
            var views = new List<ScheduleView>();
            place = node.Host.Read(engine => engine.Schedules.List(
                space is null ? null : RequestDefaults.NumberOf(engine, space), ScheduleFilter.All, place,
                ReadTogetherMax, views));
            var revisions = await node.Readers.ReadJobsAsync([.. views.Select(static view => view.Revision)]);
            foreach (var (view, read) in views.Zip(revisions))
            {
                var revision = read.Template is not null
                    ? read
                    : (await ReadCurrentAsync(() => node.Host.Read(engine => engine.Schedules.Find(view.Seq))))
                        ?.Revision;
                if (revision?.Template is { } template)
                {
                    yield return (revision.Value, ScheduleSpec.Parser.ParseFrom(template.Definition.Span));
                }
            }
        }
        while (place != 0);
    }

    /// <summary>Returns the subset of the given zones that schedules use.</summary>
    public async Task<string[]> ZonesInUseAsync(IReadOnlySet<string> zones)
    {
        var used = new SortedSet<string>(StringComparer.Ordinal);
        await foreach (var (_, spec) in ReadAllAsync())
        {
            if (zones.Contains(spec.Times.TimeZone))
            {
                used.Add(spec.Times.TimeZone);
            }
        }

        return [.. used];
    }

    public async Task<(ScheduleView View, JobRecord Revision, string Queue)> FindAsync(string space, string name) =>
        await TryFindAsync(space, name) ?? throw ApiErrors.Of(ResultCode.ScheduleNotFound, name)!.ToException();

    /// <summary>Returns null when there is no such schedule.</summary>
    public Task<(ScheduleView View, JobRecord Revision, string Queue)?> TryFindAsync(string space, string name) =>
        ReadCurrentAsync(() => Look(space, name));

    /// <summary>The IDs of a schedule's unfinished runs. Only manually triggered runs require a store read.</summary>
    public async Task<string[]> ListRunsAsync(ScheduleView view)
    {
        var manually = view.ManualRuns.Count == 0 ? [] : await node.Readers.ReadJobsAsync([.. view.ManualRuns]);
        return [.. view.Runs.Select(run => Array.Find(manually, job => job.Seq == run) is { Seq: > 0 } found
            ? found.FormatId()
            : JobIds.FromSeq(run).ToString())];
    }

    /// <summary>Adds the errors of recent failed runs that are still retained.</summary>
    public async Task AddErrorsAsync(Schedule schedule, ScheduleView view, int countMax)
    {
        var failed = view.RecentRuns.Index()
            .Where(static line => line.Item.State.IsFinalFailure())
            .Take(countMax).ToArray();
        if (failed.Length == 0)
        {
            return;
        }

        var ends = await node.Readers.ReadOutcomesAsync([.. failed.Select(static line => line.Item.Run)]);
        foreach (var ((place, _), end) in failed.Zip(ends))
        {
            schedule.RecentRuns[place].Error = end.State.IsFinalFailure()
                ? JobMapper.TextOf(end.Detail, end.End)
                : "";
        }
    }

    /// <summary>Daily summaries of the recent days, oldest first.</summary>
    public async Task<IReadOnlyList<ScheduleDay>> ListDaysAsync(ScheduleView view, int daysMax = 366)
    {
        const long DayMs = 24 * 3_600_000L;
        var (open, nowMs) = node.Host.Read(
            engine => (engine.Schedules.DaysOf(view.Seq), engine.EpochUnixMs + engine.Clock.NowMs));

        // Add a day, because the local date may be ahead of UTC.
        var to = (int)(nowMs / DayMs) + 1;
        var records = await node.Readers.ReadPeriodsAsync(ScheduleDay.KeysOf(view.Seq, to - daysMax, to));
        var days = new SortedDictionary<int, ScheduleDay>();
        foreach (var day in records.SelectMany(ScheduleDay.ReadAll).Concat(open))
        {
            days[day.Day] = day;
        }

        return [.. days.Values.Where(day => day.Day > to - daysMax && day.Day <= to)];
    }

    /// <summary>
    /// Reads a page of schedules. The work per page is bounded, so a page may be short even though more results follow.
    /// </summary>
    public async Task<ListSchedulesResponse> ListAsync(
        string space, ScheduleQuery query, int from, int pageSize, ScheduleMapper messages)
    {
        var page = new ListSchedulesResponse();
        var (next, read, bytes) = (from, 0, 0);
        do
        {
            var views = new List<ScheduleView>();
            var listedMax = Math.Min(pageSize - page.Schedules.Count, SchedulesPerStep);
            next = node.Host.Read(engine => engine.Schedules.List(
                RequestDefaults.NumberOf(engine, space), query.State, next, PlacesPerStep, views, listedMax));
            read += views.Count;
            if (query.HasTypes)
            {
                var types = await Grouper.TypesOfAsync(views);
                views = [.. views.Where((_, i) => query.MatchesType(types[i]))];
            }

            var schedules = views.Count == 0 ? [] : await ReadAsync(views, query, messages);
            page.Schedules.Add(schedules);
            bytes += schedules.Sum(static schedule => schedule.CalculateSize());
            await Task.Yield();
        }
        while (next != 0 && next - from < PlacesMax && read < ReadTogetherMax
            && page.Schedules.Count < pageSize && bytes < PageBytesMax);

        page.NextPageToken = next == 0 ? "" : new SearchCursor(0, next).ToToken();
        return page;
    }

    // If a schedule is modified while it is read, its old record may be gone. Looks it up again in that case.
    private async Task<(ScheduleView View, JobRecord Revision, string Queue)?> ReadCurrentAsync(
        Func<ScheduleView?> look)
    {
        for (var missing = 0L; look() is { } view; missing = view.Revision)
        {
            ApiErrors.ThrowIf(view.Revision == missing
                ? ApiErrors.Internal($"The schedule record {missing} cannot be read. Try another node.")
                : null);
            var revision = await node.Readers.ReadJobAsync(view.Revision);
            if (revision.Template is not null)
            {
                return (view, revision, node.Host.Read(engine => engine.Queues.Get(revision.Queue).Name));
            }
        }

        return null;
    }

    private async Task<List<Schedule>> ReadAsync(
        List<ScheduleView> views, ScheduleQuery query, ScheduleMapper messages)
    {
        var schedules = new List<Schedule>();
        var revisions = await node.Readers.ReadJobsAsync([.. views.Select(static view => view.Revision)]);
        for (var i = 0; i < revisions.Length; i++)
        {
            if (revisions[i].Template is null || !query.Matches(in revisions[i]))
            {
                continue;
            }

            var queue = node.Host.Read(engine => engine.Queues.Get(revisions[i].Queue).Name);
            var schedule = messages.Of(views[i], in revisions[i], queue);
            schedule.Running.Add(await ListRunsAsync(views[i]));
            schedule.Next.Add(messages.ArmedOf(views[i]));
            await AddErrorsAsync(schedule, views[i], countMax: 1);
            if (!query.SeesContents(revisions[i]))
            {
                Redactor.Hide(schedule);
            }

            schedules.Add(schedule);
        }

        return schedules;
    }
}
