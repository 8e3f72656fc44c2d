using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Schedules;
using Sched.V1;

namespace Sched.Server.Cluster;

/// <summary>
/// Reads the audit log. The engine stores schedule changes separately from the other audit events, so this class merges
/// the two lists.
/// </summary>
internal sealed class AuditReads(Replica node)
{
    // Records are read in small chunks, because a schedule definition can be nearly 100 KB.
    private const int RecordsTogether = 8;

    private readonly ScheduleHistory _schedules = new(node);

    public async Task<ListAuditResponse> ListAsync(
        ListAuditRequest request, SearchCursor place, int pageSize, long epochUnixMs, Principal principal)
    {
        var page = new ListAuditResponse();
        var (found, next) = await FindAsync(request.Namespace, place, pageSize);
        var changes = new List<AuditEvent>();
        foreach (var some in found.Chunk(RecordsTogether))
        {
            changes.AddRange(await ReadAsync(some, epochUnixMs));
        }

        var sinceMs = request.Since is { } since ? Times.CeilingMs(since) : long.MinValue;
        var recent = changes.TakeWhile(change => Times.CeilingMs(change.At) >= sinceMs).ToList();
        page.Events.Add(recent.Where(change =>
            change.By.Contains(request.Caller, StringComparison.OrdinalIgnoreCase)
            && principal.May(change.Namespace.Length == 0 ? Role.Admin : Role.Read, change.Namespace)));
        page.NextPageToken = next is { } there && recent.Count == changes.Count ? there.ToToken() : "";
        return page;
    }

    private async Task<(AuditSource[] Page, SearchCursor? Next)> FindAsync(
        string space, SearchCursor place, int pageSize)
    {
        var isStart = place == default;
        var from = isStart ? ChangeCursor.Newest : new ChangeCursor(place.First, place.First, place.Slot);
        var before = isStart ? long.MaxValue : place.Second;

        // Fetch one extra to find where the next page starts.
        var schedules = from.Start == 0 ? [] : await _schedules.FindAsync(space, from, pageSize + 1);
        var rows = node.Host.Read(engine => engine.Cluster.ListAudit(space, before, pageSize + 1));

        // Merge newest first. An audit row's LastSeq places it among the schedule changes: it is newer than any change
        // up to that number.
        AuditSource[] found =
        [
            .. rows.Select(static row => new AuditSource(row.LastSeq, row))
                .Concat(schedules.Select(static change => new AuditSource(change.Seq, null)))
                .OrderByDescending(static found => found.Seq)
                .ThenByDescending(static found => found.Row?.Number ?? 0),
        ];
        if (found.Length <= pageSize)
        {
            return (found, null);
        }

        var page = found[..pageSize];
        var next = schedules.ElementAtOrDefault(page.Count(static found => found.Row is null));
        var last = Array.FindLast(page, static found => found.Row is not null)?.Row?.Number ?? before;
        return (page, new SearchCursor(0, next.Start, last, next.Slot));
    }

    private async Task<IEnumerable<AuditEvent>> ReadAsync(AuditSource[] found, long epochUnixMs)
    {
        var changes = await _schedules.ReadAsync(
            [.. found.Where(static each => each.Row is null).Select(static each => each.Seq)]);
        return found
            .Select(each => each.Row is { } row
                ? ToMessage(row, epochUnixMs)
                : changes.Find(change => change.Record.Seq == each.Seq) is { } change
                    ? ToMessage(change, epochUnixMs)
                    : null)
            .OfType<AuditEvent>();
    }

    private static AuditEvent ToMessage(AuditRow row, long epochUnixMs)
    {
        var change = new AuditEvent
        {
            At = Times.ToTimestamp(epochUnixMs, row.AtMs),
            By = row.Caller,
            Action = (V1.AuditAction)row.Action,
            Namespace = row.Namespace,
            Names = { row.Names },
            Jobs = row.Jobs,
        };
        change.Before.Add(row.Before.ToDictionary(static setting => setting.Name, static setting => setting.Value));
        change.After.Add(row.After.ToDictionary(static setting => setting.Name, static setting => setting.Value));
        return change;
    }

    private AuditEvent ToMessage(HistoricalChange past, long epochUnixMs) => new()
    {
        At = Times.ToTimestamp(epochUnixMs, past.Record.SubmittedMs),
        By = past.Change.By.Name,
        Action = past.Change.Kind switch
        {
            Engine.ScheduleChangeKind.Put when past.Change.Before == 0 => V1.AuditAction.CreateSchedule,
            Engine.ScheduleChangeKind.Put => V1.AuditAction.ChangeSchedule,
            Engine.ScheduleChangeKind.Pause => V1.AuditAction.PauseSchedule,
            Engine.ScheduleChangeKind.Resume => V1.AuditAction.ResumeSchedule,
            _ => V1.AuditAction.DeleteSchedule,
        },
        Namespace = node.Host.Read(engine => engine.Namespaces.NameOf(past.Record.Namespace)),
        Names = { past.Name },
        ScheduleChange = ScheduleRequests.EtagOf(past.Record.Seq),
    };

    /// <summary>An audit row or a schedule change. For a schedule change, the row is null.</summary>
    private sealed record AuditSource(long Seq, AuditRow? Row);
}
