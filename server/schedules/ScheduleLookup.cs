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
    private const int TableSlotsPerLock = 10_000;
    private const int MaxTableSlotsPerPage = 200_000;

    private const int MaxSchedulesPerScan = 1_000;

    // The number of schedules read at a time. Kept small because a schedule can be nearly 100 KB, and a page must stay
    // under 4 MB, the message limit of many clients.
    private const int SchedulesPerRead = 16;
    private const int MaxPageBytes = 1 << 20;

    private readonly Dictionary<string, ScheduleIndex> _indexByNamespace = new(StringComparer.Ordinal);

    public ScheduleGrouper Grouper { get; } = new(node);

    /// <summary>Brings a namespace's index up to date. The caller gives up its seat if it must wait.</summary>
    public Task UpdateIndexAsync(string ns, Caller caller) =>
        GetIndex(ns).UpdateAsync() is { IsCompletedSuccessfully: false } update
            ? caller.Seat.WaitWithoutSeatAsync(update)
            : Task.CompletedTask;

    /// <summary>A namespace's index, which is empty until its first update.</summary>
    public ScheduleIndex GetIndex(string ns)
    {
        if (!_indexByNamespace.TryGetValue(ns, out var index))
        {
            var existing = node.Host.Read(static engine => engine.Namespaces.Names);
            foreach (var deleted in _indexByNamespace.Keys.Except(existing).ToArray())
            {
                _indexByNamespace.Remove(deleted);
            }

            _indexByNamespace.Add(ns, index = new ScheduleIndex(node, ns));
        }

        return index;
    }

    /// <summary>Returns null when there is no such schedule.</summary>
    public ScheduleView? FindScheduleView(string ns, string name) => node.Host.Read(engine =>
        engine.Schedules.Find(RequestDefaults.GetNamespaceId(engine, ns), Encoding.UTF8.GetBytes(name)));

    /// <summary>The names of a schedule's backfills. The namespace's index must be up to date.</summary>
    public async Task<string[]> ListBackfillNamesAsync(string ns, string schedule)
    {
        var (prefix, candidates) = ($"{schedule}/", new List<ScheduleRef>());
        foreach (var slot in GetIndex(ns).FindSlots(prefix, [], fromSlot: 0))
        {
            node.Host.Read(
                engine => engine.Schedules.ListRefs(RequestDefaults.GetNamespaceId(engine, ns), slot, 1, candidates));
        }

        long[] revisions = [.. candidates.Where(static each => each.IsBackfill).Select(static each => each.Revision)];
        var records = revisions.Length == 0 ? [] : await node.RecordReader.ReadWithoutSpecsAsync(revisions);
        return
        [
            .. records.Select(static record => Encoding.UTF8.GetString(record.Id.Span))
                .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)),
        ];
    }

    /// <summary>Whether a schedule may submit jobs to this queue. The namespace must exist.</summary>
    public bool CanSubmitToQueue(string ns, string queue) => node.Host.Read(
        engine => engine.Namespaces.TryGetNumber(ns, out var number) && engine.Queues.CanSubmitTo(number, queue));

    /// <summary>Lists schedules in chunks, without reading the store. A chunk is valid until the next one.</summary>
    /// <param name="ns">Null for all namespaces.</param>
    public async IAsyncEnumerable<IReadOnlyList<ScheduleRef>> ScanAsync(string? ns)
    {
        var (position, chunk) = (0, new List<ScheduleRef>());
        do
        {
            chunk.Clear();
            position = node.Host.Read(engine => engine.Schedules.ListRefs(
                ns is null ? null : RequestDefaults.GetNamespaceId(engine, ns), position, TableSlotsPerLock, chunk));
            yield return chunk;
            await node.Scheduler.YieldAsync();
        }
        while (position != 0);
    }

    /// <summary>Reads the records and definitions of the schedules that still exist, a few at a time.</summary>
    public async IAsyncEnumerable<(ScheduleRef Schedule, JobRecord Revision, ScheduleSpec Spec)> ReadAsync(
        IEnumerable<ScheduleRef> schedules)
    {
        foreach (var chunk in schedules.Chunk(SchedulesPerRead))
        {
            var revisions = await node.RecordReader.ReadJobsAsync([.. chunk.Select(static each => each.Revision)]);
            foreach (var (schedule, read) in chunk.Zip(revisions))
            {
                var revision = read.ScheduleTemplate is not null
                    ? read
                    : (await ReadCurrentRevisionAsync(
                        () => node.Host.Read(engine => engine.Schedules.Find(schedule.Seq))))?.Revision;
                if (revision?.ScheduleTemplate is { } template)
                {
                    yield return (schedule, revision.Value, ScheduleSpec.Parser.ParseFrom(template.Definition.Span));
                }
            }
        }
    }

    /// <summary>Reads the schedules of all namespaces that pass a filter, which is called lazily.</summary>
    public async IAsyncEnumerable<(ScheduleRef Schedule, JobRecord Revision, ScheduleSpec Spec)> ReadAllAsync(
        Func<ScheduleRef, bool> filter)
    {
        await foreach (var chunk in ScanAsync(ns: null))
        {
            await foreach (var read in ReadAsync(chunk.Where(filter)))
            {
                yield return read;
            }
        }
    }

    /// <summary>Returns the subset of the given zones that schedules use.</summary>
    public async Task<string[]> FindTimeZonesInUseAsync(IReadOnlySet<string> zones)
    {
        var used = new SortedSet<string>(StringComparer.Ordinal);
        await foreach (var (_, _, spec) in ReadAllAsync(static _ => true))
        {
            if (zones.Contains(spec.Times.TimeZone))
            {
                used.Add(spec.Times.TimeZone);
            }
        }

        return [.. used];
    }

    public async Task<(ScheduleView View, JobRecord Revision, string Queue)> GetScheduleAsync(string ns, string name) =>
        await FindScheduleAsync(ns, name)
            ?? throw ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, name)!.ToException();

    /// <summary>Returns null when there is no such schedule.</summary>
    public Task<(ScheduleView View, JobRecord Revision, string Queue)?> FindScheduleAsync(string ns, string name) =>
        ReadCurrentRevisionAsync(() => FindScheduleView(ns, name));

    /// <summary>The IDs of a schedule's unfinished runs. Only manually triggered runs require a store read.</summary>
    public async Task<string[]> ListUnfinishedRunIdsAsync(ScheduleView view)
    {
        var manualIds = await node.RecordReader.SelectJobsAsync(
            view.ManualRunSeqs, static job => job.Seq > 0 ? job.FormatId() : null);
        return [.. view.LiveRunSeqs.Select(run => manualIds.GetValueOrDefault(run) ?? JobIds.FromSeq(run).ToString())];
    }

    /// <summary>Adds the errors of recent failed runs that are still retained.</summary>
    public async Task AddRecentRunErrorsAsync(Schedule schedule, ScheduleView view, int maxCount)
    {
        var failed = view.RecentRuns.Index()
            .Where(static entry => entry.Item.FinalRunState.IsFinalFailure())
            .Take(maxCount).ToArray();
        if (failed.Length == 0)
        {
            return;
        }

        var outcomes = await node.RecordReader.ReadOutcomesAsync([.. failed.Select(static entry => entry.Item.RunSeq)]);
        foreach (var ((position, _), outcome) in failed.Zip(outcomes))
        {
            schedule.RecentRuns[position].Error = outcome.State.IsFinalFailure()
                ? JobMapper.GetOutcomeText(outcome.ResultOrError, outcome.AttemptOutcome)
                : "";
        }
    }

    /// <summary>Daily summaries of the recent days, oldest first.</summary>
    public async Task<IReadOnlyList<ScheduleDay>> ListDailySummariesAsync(ScheduleView view, int maxDays = 366)
    {
        const long DayMs = 24 * 3_600_000L;
        var (open, nowMs) = node.Host.Read(
            engine => (engine.Schedules.GetDailyStats(view.Seq), engine.EpochUnixMs + engine.Clock.NowMs));

        // Add a day, because the local date may be ahead of UTC.
        var to = (int)(nowMs / DayMs) + 1;
        var records =
            await node.RecordReader.ReadPeriodStatsAsync(ScheduleDay.GetRecordKeys(view.Seq, to - maxDays, to));
        var days = new SortedDictionary<int, ScheduleDay>();
        foreach (var day in records.SelectMany(ScheduleDay.DecodeRecord).Concat(open))
        {
            days[day.EpochDay] = day;
        }

        return [.. days.Values.Where(day => day.EpochDay > to - maxDays && day.EpochDay <= to)];
    }

    /// <summary>
    /// Reads a page of schedules. The work per page is bounded, so a page may be short even though more results follow.
    /// If the query uses the index, update that first.
    /// </summary>
    public async Task<ListSchedulesResponse> ListPageAsync(
        string ns, ScheduleQuery query, int from, int pageSize, ScheduleMapper mapper)
    {
        var page = new ListSchedulesResponse();
        var (next, read, bytes) = (from, 0, 0);
        do
        {
            var start = next;
            (var views, next) = ListViews(start, Math.Min(pageSize - page.Schedules.Count, SchedulesPerRead));
            var schedules = await ReadMatchingSchedulesAsync(views, query, mapper);
            if (await FindCorruptScheduleAsync(views) is var (position, error))
            {
                // The schedules before it are returned first, and the request for the next page fails.
                if (position == 0 && page.Schedules.Count == 0)
                {
                    var after = ListViews(start, 1).Next;
                    throw ApiErrors.ListCorrupt(error.Message, after == 0 ? null : new SearchCursor(0, after))
                        .ToException();
                }

                (views, next) = ListViews(start, position);
                page.Schedules.Add(await ReadMatchingSchedulesAsync(views, query, mapper));
                break;
            }

            read += views.Count;
            page.Schedules.Add(schedules);
            bytes += schedules.Sum(static schedule => schedule.CalculateSize());
            await node.Scheduler.YieldAsync();
        }
        while (next != 0 && (query.UsesIndex || next - from < MaxTableSlotsPerPage) && read < MaxSchedulesPerScan
            && page.Schedules.Count < pageSize && bytes < MaxPageBytes);

        page.NextPageToken = next == 0 ? "" : new SearchCursor(0, next).ToPageToken();
        return page;

        (List<ScheduleView> Views, int Next) ListViews(int start, int maxListed)
        {
            var listed = new List<ScheduleView>();
            return (listed, query.UsesIndex
                ? ListIndexedViews(ns, query, start, listed, maxListed)
                : node.Host.Read(engine => engine.Schedules.List(
                    RequestDefaults.GetNamespaceId(engine, ns), query.StateFilter, start, TableSlotsPerLock, listed,
                    maxListed)));
        }
    }

    // Like ScheduleQueries.List, but visits only the slots that the index returns.
    private int ListIndexedViews(string ns, ScheduleQuery query, int start, List<ScheduleView> into, int maxListed)
    {
        var visited = 0;
        foreach (var slot in GetIndex(ns).FindSlots(query.NamePrefix, query.IndexTerms, start))
        {
            if (into.Count == maxListed || visited++ == MaxSchedulesPerScan)
            {
                return slot;
            }

            node.Host.Read(engine => engine.Schedules.List(
                RequestDefaults.GetNamespaceId(engine, ns), query.StateFilter, slot, maxScanned: 1, into));
        }

        return 0;
    }

    private async Task<(int Position, CorruptRecordException Error)?> FindCorruptScheduleAsync(List<ScheduleView> views)
    {
        for (var i = 0; i < views.Count && node.IsStoreCorrupt; i++)
        {
            var revision = views[i].Revision;
            if (await node.FindCorruptionAsync(reader => reader.ReadJobAsync(revision)) is { } error)
            {
                return (i, error);
            }
        }

        return null;
    }

    // If a schedule is modified while it is read, its old record may be gone. Looks it up again in that case.
    private async Task<(ScheduleView View, JobRecord Revision, string Queue)?> ReadCurrentRevisionAsync(
        Func<ScheduleView?> findView)
    {
        for (var missing = 0L; findView() is { } view; missing = view.Revision)
        {
            ApiErrors.ThrowIf(view.Revision == missing
                ? ApiErrors.Internal($"The schedule record {missing} cannot be read. Try another node.")
                : null);
            var revision = await node.RecordReader.ReadJobAsync(view.Revision);
            if (revision.ScheduleTemplate is not null)
            {
                return (view, revision, node.Host.Read(engine => engine.Queues.GetView(revision.QueueId).Name));
            }
        }

        return null;
    }

    private async Task<List<Schedule>> ReadMatchingSchedulesAsync(
        List<ScheduleView> views, ScheduleQuery query, ScheduleMapper mapper)
    {
        if (query.FiltersByJobType)
        {
            var types = await Grouper.GetJobTypesAsync(views);
            views = [.. views.Where((_, i) => query.MatchesJobType(types[i]))];
        }

        var schedules = new List<Schedule>();
        var revisions = views.Count == 0
            ? []
            : await node.RecordReader.ReadJobsAsync([.. views.Select(static view => view.Revision)]);
        for (var i = 0; i < revisions.Length; i++)
        {
            if (revisions[i].ScheduleTemplate is null || !query.Matches(in revisions[i]))
            {
                continue;
            }

            var queue = node.Host.Read(engine => engine.Queues.GetView(revisions[i].QueueId).Name);
            var schedule = mapper.ToMessage(views[i], in revisions[i], queue);
            schedule.Running.Add(await ListUnfinishedRunIdsAsync(views[i]));
            schedule.Next.Add(mapper.ListPlannedOccurrences(views[i]));
            await AddRecentRunErrorsAsync(schedule, views[i], maxCount: 1);
            if (!query.CanSeePayload(revisions[i]))
            {
                Redactor.RedactMessage(schedule);
            }

            schedules.Add(schedule);

            // Describing a schedule with many rules can take tens of milliseconds.
            await node.Scheduler.YieldAsync();
        }

        return schedules;
    }
}
