using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Schedules;
using Sched.V1;

namespace Sched.Server.Cluster;

/// <summary>
/// Reads the audit log. The engine stores schedule changes separately from the other audit events, so this class merges
/// the two lists.
/// </summary>
internal sealed class AuditLogReader(Replica node)
{
    // Records are read in small chunks, because a schedule definition can be nearly 100 KB.
    private const int RecordsPerChunk = 8;

    private readonly ScheduleHistory _scheduleHistory = new(node);

    public async Task<ListAuditResponse> ListEventsAsync(
        ListAuditRequest request, SearchCursor cursor, int pageSize, long epochUnixMs, Principal principal)
    {
        var page = new ListAuditResponse();

        // A token for one namespace does not page through the events of the others, which would reveal their number.
        var ns = request.Namespace.Length == 0 && principal.Namespaces.ToArray() is [var only]
            && node.Host.Read(engine => engine.Namespaces.TryGetNumber(only, out _))
            ? only
            : request.Namespace;
        var (found, next) = await FindPageSourcesAsync(ns, cursor, pageSize);
        var changes = new List<AuditEvent>();
        foreach (var chunk in found.Chunk(RecordsPerChunk))
        {
            changes.AddRange(await ReadEventsAsync(chunk, epochUnixMs));
        }

        var sinceMs = request.Since is { } since ? Times.ToMsRoundedUp(since) : long.MinValue;
        var recent = changes.TakeWhile(change => Times.ToMsRoundedUp(change.At) >= sinceMs).ToList();
        page.Events.Add(recent.Where(change =>
            change.By.Contains(request.Caller, StringComparison.OrdinalIgnoreCase)
            && (request.Name.Length == 0 || change.Names.Contains(request.Name))
            && (request.Action == V1.AuditAction.Unspecified || change.Action == request.Action)
            && principal.HasRole(change.Namespace.Length == 0 ? Role.Admin : Role.Read, change.Namespace)));
        page.NextPageToken = next is { } nextCursor && recent.Count == changes.Count ? nextCursor.ToPageToken() : "";
        return page;
    }

    private async Task<(AuditSource[] Page, SearchCursor? Next)> FindPageSourcesAsync(
        string ns, SearchCursor cursor, int pageSize)
    {
        var isStart = cursor == default;
        var from = isStart
            ? ChangeCursor.Newest
            : new ChangeCursor(cursor.PrimaryPosition, cursor.PrimaryPosition, cursor.TableSlot);
        var before = isStart ? long.MaxValue : cursor.SecondaryPosition;

        // Fetch one extra to find where the next page starts.
        var schedules = from.StartSeq == 0 ? [] : await _scheduleHistory.FindChangesAsync(ns, from, pageSize + 1);
        var rows = node.Host.Read(engine => engine.Cluster.ListAuditEvents(ns, before, pageSize + 1));

        // Merge newest first. An audit row's LastSeq places it among the schedule changes: it is newer than any change
        // up to that number.
        AuditSource[] found =
        [
            .. rows.Select(static row => new AuditSource(row.LastRunSeq, row))
                .Concat(schedules.Select(static change => new AuditSource(change.Seq, null)))
                .OrderByDescending(static found => found.Seq)
                .ThenByDescending(static found => found.Row?.EventNumber ?? 0),
        ];
        if (found.Length <= pageSize)
        {
            return (found, null);
        }

        var page = found[..pageSize];
        var next = schedules.ElementAtOrDefault(page.Count(static found => found.Row is null));
        var last = Array.FindLast(page, static found => found.Row is not null)?.Row?.EventNumber ?? before;
        return (page, new SearchCursor(0, next.StartSeq, last, next.Slot));
    }

    private async Task<IEnumerable<AuditEvent>> ReadEventsAsync(AuditSource[] found, long epochUnixMs)
    {
        var changes = await _scheduleHistory.ReadChangesAsync(
            [.. found.Where(static each => each.Row is null).Select(static each => each.Seq)]);
        return found
            .Select(each => each.Row is { } row
                ? ToAuditEvent(row, epochUnixMs)
                : changes.Find(change => change.Record.Seq == each.Seq) is { } change
                    ? ToAuditEvent(change, epochUnixMs)
                    : null)
            .OfType<AuditEvent>();
    }

    private static AuditEvent ToAuditEvent(AuditRow row, long epochUnixMs)
    {
        var change = new AuditEvent
        {
            At = Times.ToTimestamp(epochUnixMs, row.OccurredAtMs),
            By = row.Caller,
            Action = (V1.AuditAction)row.Action,
            Namespace = row.Namespace,
            Names = { row.ObjectNames },
            Jobs = row.ChangedJobCount,
        };
        change.Before.Add(
            row.OldSettings.ToDictionary(static setting => setting.Name, static setting => setting.Value));
        change.After.Add(row.NewSettings.ToDictionary(static setting => setting.Name, static setting => setting.Value));
        return change;
    }

    private AuditEvent ToAuditEvent(HistoricalChange past, long epochUnixMs) => new()
    {
        At = Times.ToTimestamp(epochUnixMs, past.Record.SubmittedMs),
        By = past.Change.Author.Name,
        Action = past.Change.Kind switch
        {
            Engine.ScheduleChangeKind.Put when past.Change.PreviousRevision == 0 => V1.AuditAction.CreateSchedule,
            Engine.ScheduleChangeKind.Put => V1.AuditAction.ChangeSchedule,
            Engine.ScheduleChangeKind.Pause => V1.AuditAction.PauseSchedule,
            Engine.ScheduleChangeKind.Resume => V1.AuditAction.ResumeSchedule,
            _ => V1.AuditAction.DeleteSchedule,
        },
        Namespace = node.Host.Read(engine => engine.Namespaces.GetAuditName(past.Record.NamespaceId)),
        Names = { past.ScheduleName },
        ScheduleChange = ScheduleRequestConverter.FormatEtag(past.Record.Seq),
    };

    /// <summary>An audit row or a schedule change. For a schedule change, the row is null.</summary>
    private sealed record AuditSource(long Seq, AuditRow? Row);
}
