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
    private const int ChangesPerRead = 8;
    private const int MaxPageBytes = 1 << 20;

    // The number of changes, across all namespaces, scanned each time the engine lock is taken. This is about a quarter
    // of a millisecond of work.
    private const int ChangesScannedPerLock = 8_192;

    /// <param name="ns">The namespace.</param>
    /// <param name="name">Empty for all schedules of the namespace.</param>
    /// <param name="cursor">The cursor to start from.</param>
    /// <param name="pageSize">The maximum number of changes.</param>
    /// <param name="epochUnixMs">The cluster's epoch.</param>
    /// <param name="isVisible">Selects the changes that the caller may see.</param>
    public async Task<ListScheduleChangesResponse> ListChangesAsync(
        string ns, string name, SearchCursor cursor, int pageSize, long epochUnixMs,
        Func<HistoricalChange, bool> isVisible)
    {
        // Read one extra to find where the next page starts.
        var cursors = await FindChangesAsync(ns, name, cursor, pageSize + 1);
        var page = new ListScheduleChangesResponse();
        var (read, bytes) = (0, 0);
        foreach (var chunk in cursors.Take(pageSize).Chunk(ChangesPerRead).TakeWhile(_ => bytes <= MaxPageBytes))
        {
            var changes = await ReadChangesAsync(Array.ConvertAll(chunk, static change => change.Seq));
            foreach (var change in changes.Where(isVisible))
            {
                page.Changes.Add(ToMessage(change, epochUnixMs));
                bytes += page.Changes[^1].CalculateSize();
            }

            read += chunk.Length;
        }

        page.NextPageToken = read == cursors.Count
            ? ""
            : new SearchCursor(0, cursors[read].StartSeq, cursors[read].Seq, cursors[read].Slot).ToPageToken();
        return page;
    }

    /// <summary>The sequence numbers of a schedule's changes, newest first. Empty for an unknown schedule.</summary>
    public long[] GetChangeSeqs(string ns, string name) => node.Host.Read(engine =>
        engine.Schedules.ListChangeSeqs(RequestDefaults.GetNamespaceId(engine, ns), Encoding.UTF8.GetBytes(name)));

    /// <summary>Reads changes, skipping unknown or expired ones.</summary>
    public async Task<List<HistoricalChange>> ReadChangesAsync(long[] seqs)
    {
        var records = await node.RecordReader.ReadJobsAsync(seqs);

        // The store may still have a revision that was erased or has expired.
        var before = await node.RecordReader.ReadJobsAsync(node.Host.Read(engine => Array.ConvertAll(
            records,
            record => record.RecordedChange is { PreviousRevision: > 0 and var seq }
                && engine.History.MustKeepJobRecord(seq) ? seq : 0)));
        var changes = new List<HistoricalChange>();
        for (var i = 0; i < records.Length; i++)
        {
            if (records[i].RecordedChange is { } change)
            {
                changes.Add(new HistoricalChange(records[i], change, before[i]));
            }
        }

        return changes;
    }

    /// <summary>Finds the cursors of changes, newest first.</summary>
    /// <param name="ns">Empty for all namespaces.</param>
    /// <param name="from">The cursor to start from.</param>
    /// <param name="maxCount">The maximum number of changes to return.</param>
    public async Task<List<ChangeCursor>> FindChangesAsync(string ns, ChangeCursor from, int maxCount)
    {
        var found = new List<ChangeCursor>();
        for (ChangeCursor? next = from; next is { } start && found.Count < maxCount;)
        {
            next = node.Host.Read(engine => engine.Schedules.ListChanges(
                ns.Length == 0 ? 0 : RequestDefaults.GetNamespaceId(engine, ns), start, ChangesScannedPerLock, maxCount,
                found));
            await node.Scheduler.YieldAsync();
        }

        return found;
    }

    /// <summary>Finds a change that can still be undone; null if there is none.</summary>
    public async Task<HistoricalChange?> FindChangesAsync(string ns, string number)
    {
        if (!ScheduleRequestConverter.TryParseChangeId(number, out var seq)
            || await ReadChangesAsync([seq]) is not [var past])
        {
            return null;
        }

        var known = GetChangeSeqs(ns, past.ScheduleName);
        var ageMs = node.Host.Read(static engine => engine.Clock.NowMs) - past.Record.SubmittedMs;
        return ageMs < Limits.ScheduleChangeRetentionMs && known.Contains(seq)
            && (past.Change.PreviousRevision == 0 || known.Contains(past.Change.PreviousRevision))
            ? past
            : null;
    }

    /// <summary>Whether a schedule's current definition equals the definition set by this change.</summary>
    public async Task<bool> MatchesCurrentDefinitionAsync(HistoricalChange past, ScheduleView current) =>
        current.Revision == past.Record.Seq
        || (await ReadChangesAsync([current.Revision]) is [{ Record.ScheduleTemplate: not null } now]
            && new ScheduleSpec(GetRevisionSpec(now.Record)) { Build = "" }
                .Equals(new ScheduleSpec(GetRevisionSpec(past.Record)) { Build = "" }));

    /// <summary>
    /// Whether the schedule was paused or resumed after the given change. Changes in <c>except</c> are ignored.
    /// </summary>
    public bool WasPausedOrResumedAfter(string ns, string name, long seq, IReadOnlySet<long> except) =>
        node.Host.Read(engine => engine.Schedules.WasPausedOrResumedAfter(
            RequestDefaults.GetNamespaceId(engine, ns), Encoding.UTF8.GetBytes(name), seq, except));

    /// <summary>The definition of a revision.</summary>
    public ScheduleSpec GetRevisionSpec(JobRecord revision) => ScheduleMapper.ReadStoredSpec(
        in revision, node.Host.Read(engine => engine.Queues.GetView(revision.QueueId).Name));

    private async Task<List<ChangeCursor>> FindChangesAsync(string ns, string name, SearchCursor cursor, int maxCount)
    {
        var from = cursor == default
            ? ChangeCursor.Newest
            : new ChangeCursor(cursor.PrimaryPosition, cursor.SecondaryPosition, cursor.TableSlot);
        if (name.Length > 0)
        {
            return [.. GetChangeSeqs(ns, name).Where(seq => seq <= from.StartSeq).Take(maxCount)
                .Select(static seq => new ChangeCursor(seq, seq, 0))];
        }

        return await FindChangesAsync(ns, from, maxCount);
    }

    private ChangeMessage ToMessage(HistoricalChange past, long epochUnixMs)
    {
        var endsRevision = past.Change.Kind is Engine.ScheduleChangeKind.Put or Engine.ScheduleChangeKind.Delete;
        return new ChangeMessage
        {
            Change = ScheduleRequestConverter.FormatEtag(past.Record.Seq),
            Name = past.ScheduleName,
            Kind = (KindMessage)past.Change.Kind,
            At = Times.ToTimestamp(epochUnixMs, past.Record.SubmittedMs),
            By = past.Change.Author.Name,
            Note = past.Change.Kind == Engine.ScheduleChangeKind.Pause ? past.Change.PauseNote : "",
            RevisionBefore = past.Change.PreviousRevision == 0
                ? ""
                : ScheduleRequestConverter.FormatEtag(past.Change.PreviousRevision),
            Before = endsRevision && past.PreviousRevision.ScheduleTemplate is not null
                ? GetRevisionSpec(past.PreviousRevision)
                : null,
            After = past.Record.ScheduleTemplate is not null ? GetRevisionSpec(past.Record) : null,
        };
    }
}

/// <summary>A schedule change and the revision that preceded it.</summary>
internal sealed record HistoricalChange(JobRecord Record, RecordedChange Change, JobRecord PreviousRevision)
{
    /// <summary>The revision that a put created, or to which a pause, resume or deletion applied.</summary>
    public JobRecord AffectedRevision => Record.ScheduleTemplate is null ? PreviousRevision : Record;

    /// <summary>The schedule's name. Only revision records store it.</summary>
    public string ScheduleName => Encoding.UTF8.GetString(AffectedRevision.Id.Span);
}
