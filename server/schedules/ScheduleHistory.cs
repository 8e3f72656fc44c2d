using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using ChangeMessage = Sched.V1.ScheduleChange;
using KindMessage = Sched.V1.ScheduleChangeKind;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Reads schedule changes and previous definitions.</summary>
internal sealed class ScheduleHistory(Replica node)
{
    // The number of changes read at a time. Kept small so that a page stays under the 4 MB message limit: one change
    // can hold two definitions of nearly 100 KB each.
    private const int ChangesPerStep = 8;
    private const int PageBytesMax = 1 << 20;

    // The number of changes, across all namespaces, scanned each time the engine lock is taken. This is about a quarter
    // of a millisecond of work.
    private const int LookedAtTogether = 8_192;

    /// <param name="space">The namespace.</param>
    /// <param name="name">Empty for all schedules of the namespace.</param>
    /// <param name="place">The cursor to start from.</param>
    /// <param name="pageSize">The maximum number of changes.</param>
    /// <param name="epochUnixMs">The cluster's epoch.</param>
    /// <param name="isShown">Selects the changes that the caller may see.</param>
    public async Task<ListScheduleChangesResponse> ListAsync(
        string space, string name, SearchCursor place, int pageSize, long epochUnixMs,
        Func<HistoricalChange, bool> isShown)
    {
        // Read one extra to find where the next page starts.
        var places = await FindAsync(space, name, place, pageSize + 1);
        var page = new ListScheduleChangesResponse();
        var (read, bytes) = (0, 0);
        foreach (var some in places.Take(pageSize).Chunk(ChangesPerStep).TakeWhile(_ => bytes <= PageBytesMax))
        {
            var changes = await ReadAsync(Array.ConvertAll(some, static change => change.Seq));
            foreach (var change in changes.Where(isShown))
            {
                page.Changes.Add(ToMessage(change, epochUnixMs));
                bytes += page.Changes[^1].CalculateSize();
            }

            read += some.Length;
        }

        page.NextPageToken = read == places.Count
            ? ""
            : new SearchCursor(0, places[read].Start, places[read].Seq, places[read].Slot).ToToken();
        return page;
    }

    /// <summary>The sequence numbers of a schedule's changes, newest first. Empty for an unknown schedule.</summary>
    public long[] ChangesOf(string space, string name) => node.Host.Read(engine =>
        engine.Schedules.ChangesOf(RequestDefaults.NumberOf(engine, space), Encoding.UTF8.GetBytes(name)));

    /// <summary>Reads changes, skipping unknown or expired ones.</summary>
    public async Task<List<HistoricalChange>> ReadAsync(long[] seqs)
    {
        var records = await node.Readers.ReadJobsAsync(seqs);
        var before = await node.Readers.ReadJobsAsync(
            [.. records.Select(static record => record.Change?.Before ?? 0)]);
        var changes = new List<HistoricalChange>();
        for (var i = 0; i < records.Length; i++)
        {
            if (records[i].Change is { } change)
            {
                changes.Add(new HistoricalChange(records[i], change, before[i]));
            }
        }

        return changes;
    }

    /// <summary>Finds the cursors of changes, newest first.</summary>
    /// <param name="space">Empty for all namespaces.</param>
    /// <param name="from">The cursor to start from.</param>
    /// <param name="countMax">The maximum number of changes to return.</param>
    public async Task<List<ChangeCursor>> FindAsync(string space, ChangeCursor from, int countMax)
    {
        var found = new List<ChangeCursor>();
        for (ChangeCursor? next = from; next is { } start && found.Count < countMax;)
        {
            next = node.Host.Read(engine => engine.Schedules.ListChanges(
                space.Length == 0 ? 0 : RequestDefaults.NumberOf(engine, space), start, LookedAtTogether, countMax,
                found));
            await Task.Yield();
        }

        return found;
    }

    /// <summary>Finds a change that can still be undone; null if there is none.</summary>
    public async Task<HistoricalChange?> FindAsync(string space, string number)
    {
        if (!ScheduleRequests.TryReadChange(number, out var seq) || await ReadAsync([seq]) is not [var past])
        {
            return null;
        }

        var known = ChangesOf(space, past.Name);
        var ageMs = node.Host.Read(static engine => engine.Clock.NowMs) - past.Record.SubmittedMs;
        return ageMs < Limits.ChangesKeptMs && known.Contains(seq)
            && (past.Change.Before == 0 || known.Contains(past.Change.Before))
            ? past
            : null;
    }

    /// <summary>Whether a schedule's current definition equals the definition set by this change.</summary>
    public async Task<bool> IsThereAsync(HistoricalChange past, ScheduleView present) =>
        present.Revision == past.Record.Seq
        || (await ReadAsync([present.Revision]) is [{ Record.Template: not null } now]
            && new ScheduleSpec(SpecOf(now.Record)) { Build = "" }
                .Equals(new ScheduleSpec(SpecOf(past.Record)) { Build = "" }));

    /// <summary>
    /// Whether the schedule was paused or resumed after the given change. Changes in <c>except</c> are ignored.
    /// </summary>
    public bool HasPauseAfter(string space, string name, long seq, IReadOnlySet<long> except) =>
        node.Host.Read(engine => engine.Schedules.HasPauseAfter(
            RequestDefaults.NumberOf(engine, space), Encoding.UTF8.GetBytes(name), seq, except));

    /// <summary>The definition of a revision.</summary>
    public ScheduleSpec SpecOf(JobRecord revision) => ScheduleMapper.SpecOf(
        in revision, node.Host.Read(engine => engine.Queues.Get(revision.Queue).Name));

    private async Task<List<ChangeCursor>> FindAsync(string space, string name, SearchCursor place, int countMax)
    {
        var from = place == default ? ChangeCursor.Newest : new ChangeCursor(place.First, place.Second, place.Slot);
        if (name.Length > 0)
        {
            return [.. ChangesOf(space, name).Where(seq => seq <= from.Start).Take(countMax)
                .Select(static seq => new ChangeCursor(seq, seq, 0))];
        }

        return await FindAsync(space, from, countMax);
    }

    private ChangeMessage ToMessage(HistoricalChange past, long epochUnixMs)
    {
        var endsRevision = past.Change.Kind is Engine.ScheduleChangeKind.Put or Engine.ScheduleChangeKind.Delete;
        return new ChangeMessage
        {
            Change = ScheduleRequests.EtagOf(past.Record.Seq),
            Name = past.Name,
            Kind = (KindMessage)past.Change.Kind,
            At = Times.ToTimestamp(epochUnixMs, past.Record.SubmittedMs),
            By = past.Change.By.Name,
            Note = past.Change.Note,
            RevisionBefore = past.Change.Before == 0 ? "" : ScheduleRequests.EtagOf(past.Change.Before),
            Before = endsRevision && past.Before.Template is not null ? SpecOf(past.Before) : null,
            After = past.Record.Template is not null ? SpecOf(past.Record) : null,
        };
    }
}

/// <summary>A schedule change and the revision that preceded it.</summary>
internal sealed record HistoricalChange(JobRecord Record, RecordedChange Change, JobRecord Before)
{
    /// <summary>The revision that a put created, or to which a pause, resume or deletion applied.</summary>
    public JobRecord Revision => Record.Template is null ? Before : Record;

    /// <summary>The schedule's name. Only revision records store it.</summary>
    public string Name => Encoding.UTF8.GetString(Revision.Id.Span);
}
