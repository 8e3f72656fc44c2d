using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// A schedule's run outcomes per day, grouped into 30-day blocks. A block becomes immutable 40 days after its first
/// day.
/// </summary>
internal sealed class ModelDays
{
    private const int MaxOpen = 40;

    private readonly SortedDictionary<int, ScheduleDay> _days = [];

    public int Newest { get; private set; }

    /// <summary>
    /// True if the clock was rewound by 40 days or more. The recorded days were then discarded, so they no longer match
    /// those in the store.
    /// </summary>
    public bool HasGap { get; private set; }

    public IEnumerable<ScheduleDay> Open => _days.Values.Where(day => !IsClosed(day.EpochDay));

    public IEnumerable<ScheduleDay> Closed => _days.Values.Where(day => IsClosed(day.EpochDay));

    public void Begin(int day)
    {
        if (day == 0)
        {
            return;
        }

        if (day <= Newest - MaxOpen)
        {
            _days.Clear();
            HasGap = true;
            Newest = day;
        }

        Newest = Math.Max(Newest, day);
    }

    public void Add(int day, DayOutcome outcome, int runs, int runMs)
    {
        if (day == 0 || day > Newest || IsClosed(day))
        {
            return;
        }

        var known = _days.GetValueOrDefault(day, new ScheduleDay(day, DayOutcome.None, 0, 0));
        var added = new ScheduleDay(
            day,
            outcome > known.Outcome ? outcome : known.Outcome,
            Math.Min(4_095, known.Runs + runs),
            Math.Max(known.LongestRunMs, Rounded(runMs)));
        if (!added.IsEmpty)
        {
            _days[day] = added;
        }
    }

    private bool IsClosed(int day) => day - (day % 30) + MaxOpen <= Newest;

    public static DayOutcome OutcomeOf(ScheduleOutcome outcome) => outcome switch
    {
        ScheduleOutcome.Fired => DayOutcome.None,
        ScheduleOutcome.FiredLate => DayOutcome.Late,
        ScheduleOutcome.SkippedPaused => DayOutcome.Paused,
        ScheduleOutcome.SkippedMisfire => DayOutcome.Missed,
        _ => DayOutcome.Skipped,
    };

    public static DayOutcome OutcomeOf(RunState state) => Enum.Parse<DayOutcome>($"{state}");

    /// <summary>
    /// Rounds a duration up to 11 significant bits: exact up to 2,047 ms, then a multiple of 2, 4, 8 and so on.
    /// </summary>
    public static int Rounded(int ms)
    {
        long unit = 1;
        while ((ms + unit - 1) / unit > 2_047)
        {
            unit *= 2;
        }

        return (int)Math.Min(int.MaxValue, (ms + unit - 1) / unit * unit);
    }
}
