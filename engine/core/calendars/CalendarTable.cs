namespace Sched.Engine;

/// <summary>The named calendars, and the state that only schedules with a calendar need.</summary>
internal sealed class CalendarTable : ISnapshotPart
{
    private const long Replanned = long.MaxValue;

    private readonly SortedDictionary<string, Calendar> _calendars = new(StringComparer.Ordinal);
    private readonly SortedDictionary<long, CalendarLink> _links = [];

    // The keys of the calendars that still have schedules to replan.
    private readonly SortedSet<string> _changed = new(StringComparer.Ordinal);
    private long _lastRevision;

    public int Count => _calendars.Count;

    public bool HasOutdatedSchedules => _changed.Count > 0;

    /// <summary>All calendars, by namespace and name.</summary>
    public IEnumerable<CalendarView> All => _calendars.Values.Select(static calendar => calendar.View);

    /// <summary>The state of a schedule that has a calendar.</summary>
    public CalendarLink this[long schedule]
    {
        get => _links[schedule];
        set => _links[schedule] = value;
    }

    public CalendarView? Find(string space, string name) => _calendars.GetValueOrDefault(KeyOf(space, name))?.View;

    public CalendarView? Of(in ScheduleRow row) => row.HasCalendar ? _calendars[_links[row.Seq].Calendar].View : null;

    /// <summary>The IDs of the schedules that use a calendar, which must exist.</summary>
    public IReadOnlyCollection<long> UsersOf(string space, string name) => _calendars[KeyOf(space, name)].Users;

    /// <summary>Stores a calendar, and marks the plans of its schedules as outdated.</summary>
    public void Put(PutCalendar put, long nowMs)
    {
        var key = KeyOf(put.Namespace, put.Name);
        var view = new CalendarView(put.Namespace, put.Name, ++_lastRevision, put.Data.ToArray(), put.LastDay, nowMs);
        _calendars[key] = new Calendar(view, _calendars.GetValueOrDefault(key)?.Users ?? []);
        _changed.Add(key);
    }

    public void Remove(string space, string name)
    {
        Invariant.Holds(UsersOf(space, name).Count == 0);
        _calendars.Remove(KeyOf(space, name));
        _changed.Remove(KeyOf(space, name));
    }

    public void Link(long schedule, string space, string name, CalendarLink link)
    {
        _links.Add(schedule, link with { Calendar = KeyOf(space, name) });
        _calendars[KeyOf(space, name)].Users.Add(schedule);
    }

    public void Unlink(in ScheduleRow row)
    {
        if (row.HasCalendar && _links.Remove(row.Seq, out var link))
        {
            _calendars[link.Calendar].Users.Remove(row.Seq);
        }
    }

    /// <summary>Whether a schedule's calendar has changed, and the schedule has not been replanned yet.</summary>
    public bool IsOutdated(in ScheduleRow row) =>
        row.HasCalendar && _calendars[_links[row.Seq].Calendar].ReplannedTo < row.Seq;

    /// <summary>Takes the next schedule to replan.</summary>
    public bool TryTakeOutdated(out long schedule)
    {
        while (_changed.Min is { } key)
        {
            var calendar = _calendars[key];
            schedule = calendar.Users.GetViewBetween(calendar.ReplannedTo + 1, Replanned).Min;
            calendar.ReplannedTo = schedule == 0 ? Replanned : schedule;
            if (schedule != 0)
            {
                return true;
            }

            _changed.Remove(key);
        }

        schedule = 0;
        return false;
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastRevision = fields.Serialize(_lastRevision);
        fields.SerializeList(
            _calendars.Values, new(new CalendarView("", "", 0, default, 0, 0), []), Serialize, Restore);
        fields.SerializeLargeList(_links, new(0, new CalendarLink { Calendar = "" }), Serialize, link =>
        {
            _links.Add(link.Key, link.Value);
            _calendars[link.Value.Calendar].Users.Add(link.Key);
        });
    }

    private static string KeyOf(string space, string name) => $"{space}/{name}";

    private static Calendar Serialize(ref SnapshotFields fields, Calendar calendar)
    {
        var (space, name, revision, data, lastDay, changedMs) = calendar.View;
        var view = new CalendarView(
            fields.Serialize(space), fields.Serialize(name), fields.Serialize(revision), fields.Serialize(data),
            fields.Serialize(lastDay),
            fields.Serialize(changedMs));
        return new Calendar(view, []) { ReplannedTo = fields.Serialize(calendar.ReplannedTo) };
    }

    private static KeyValuePair<long, CalendarLink> Serialize(
        ref SnapshotFields fields, KeyValuePair<long, CalendarLink> link)
    {
        var (firstMs, lastMs, count, isAtLeast) = link.Value.Merged;
        return new(fields.Serialize(link.Key), new CalendarLink
        {
            Calendar = fields.Serialize(link.Value.Calendar),
            TimesHash = fields.Serialize(link.Value.TimesHash),
            MovedAfterMs = SerializeTime(ref fields, link.Value.MovedAfterMs),
            IsFirstDefinition = fields.Serialize(link.Value.IsFirstDefinition),
            SplitMs = SerializeTime(ref fields, link.Value.SplitMs),
            Merged = new(
                fields.Serialize(firstMs), fields.Serialize(lastMs), fields.Serialize(count),
                fields.Serialize(isAtLeast)),
        });
    }

    private static long? SerializeTime(ref SnapshotFields fields, long? ms) =>
        fields.Serialize(ms ?? long.MinValue) is > long.MinValue and var valueMs ? valueMs : null;

    private void Restore(Calendar calendar)
    {
        var key = KeyOf(calendar.View.Namespace, calendar.View.Name);
        _calendars.Add(key, calendar);
        if (calendar.ReplannedTo != Replanned)
        {
            _changed.Add(key);
        }
    }

    private sealed record Calendar(CalendarView View, SortedSet<long> Users)
    {
        /// <summary>The users up to this schedule ID have been replanned since the last change.</summary>
        public long ReplannedTo { get; set; }
    }
}
