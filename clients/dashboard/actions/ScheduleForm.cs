using System.Globalization;
using System.Text;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// The form for editing a schedule. Settings that the form does not show, and fields that the user leaves unchanged,
/// keep their values.
/// </summary>
public sealed class ScheduleForm
{
    /// <summary>
    /// The maximum length of a payload that can be edited in the form. It is limited because the preview request sends
    /// all fields in its URL.
    /// </summary>
    public const int InputCharsMax = 800;

    /// <param name="present">The current definition, or an empty one for a new schedule.</param>
    /// <param name="fields">The submitted fields.</param>
    /// <param name="today">The viewer's date.</param>
    public ScheduleForm(ScheduleRequest present, FormFields fields, DateOnly today)
    {
        (Present, Fields) = (present, fields);
        var before = RecurrenceText.Of(present.Times);
        var when = RecurrenceForm.Read(fields, before, today);

        // Options that the form shows are not removed: their submitted values are rejected, next to their fields.
        var kept = when == before ? present
            : (present with { Times = RecurrenceText.Change(present.Times, when) }).WithoutUnusedOptions();
        var (times, job, rules) = (kept.Times, kept.Job, kept.Policy);
        var calendar = fields.Text("calendar", times.Calendar ?? "");
        var policy = fields.Choice("non_business_day", PolicyOf(present.Times));
        Result = present with
        {
            Name = IsNew ? fields.Text("name", "") : present.Name,
            Times = times with
            {
                TimeZone = fields.Text("time_zone", times.TimeZone),
                Exclude = fields.Read("except", times.Exclude, static dates => string.Join(", ", dates), ReadDates),
                Start = StartOf(times, present.Times, today),
                Calendar = calendar,
                BusinessDay = fields.Read(
                    "business_day", times.BusinessDay, FormatBusinessDay, ReadBusinessDay, "Enter a whole number."),
                NonBusinessDay = policy == NonBusinessDayPolicy.Skip && calendar.Length == 0 ? null
                    : policy != PolicyOf(present.Times) ? policy
                    : calendar.Length == 0 ? null
                    : times.NonBusinessDay,
            },
            Job = job with
            {
                Type = fields.Text("type", job.Type),
                Queue = fields.Text("queue", job.Queue),
                Payload = ReadPayload(job.Payload),
                Retry = ReadRetry(job.Retry),
            },
            Policy = rules with
            {
                Misfire = fields.Choice("missed", rules.Misfire),
                Overlap = fields.Choice("overlap", rules.Overlap),
                LateAfter = fields.Span("late", rules.LateAfter, FieldRanges.SchedulePolicy.LateAfter),
                Jitter = fields.Span("jitter", rules.Jitter, FieldRanges.SchedulePolicy.Jitter),
            },
        };
    }

    public FormFields Fields { get; }

    /// <summary>The current definition.</summary>
    public ScheduleRequest Present { get; }

    /// <summary>The definition entered in the form.</summary>
    public ScheduleRequest Result { get; }

    public bool IsNew => Present.Name.Length == 0;

    /// <summary>Whether the job's payload can be edited: it is not too long, binary or encoded.</summary>
    public bool CanShowInput => Present.Job.Payload.Length <= InputCharsMax
        && !EncodedValue.IsEncoded(Present.Job.Payload.Span)
        && !TextOf(Present.Job.Payload).AsSpan().ContainsAny('\uFFFD', '\0');

    /// <summary>Whether the payload that the user has entered exceeds <see cref="InputCharsMax"/>.</summary>
    public bool IsInputTooLong { get; private set; }

    internal static NonBusinessDayPolicy PolicyOf(ScheduleTimes times) =>
        times.NonBusinessDay ?? NonBusinessDayPolicy.Skip;

    // The first day of "every other week" is only the date from which days are counted, so it also sets the start.
    private static DateTimeOffset? StartOf(ScheduleTimes times, ScheduleTimes present, DateOnly today)
    {
        var (first, firstBefore) = (FirstDayOf(times), FirstDayOf(present));
        var own = first != firstBefore && times.Start == BeginningOf(firstBefore) ? null : times.Start;
        return first != firstBefore && first > today ? new[] { own, BeginningOf(first) }.Max() : own;
    }

    private static DateOnly? FirstDayOf(ScheduleTimes times) =>
        times.EveryDays is { Days: 14, Anchor: var anchor }
            && DateOnly.TryParse(anchor, CultureInfo.InvariantCulture, out var day) && day > DateOnly.MinValue
            ? day
            : null;

    // The day begins first at UTC+14, so this start is right for every time zone.
    private static DateTimeOffset? BeginningOf(DateOnly? day) =>
        day is { } known ? new DateTimeOffset(known, TimeOnly.MinValue, TimeSpan.FromHours(14)) : null;

    private static (bool IsCorrect, IReadOnlyList<string> Dates) ReadDates(string text) =>
        (true, text.Split([',', ' ', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

    internal static string FormatBusinessDay(int day) => day == 0 ? "" : day.ToString(CultureInfo.InvariantCulture);

    private static (bool IsCorrect, int Day) ReadBusinessDay(string text) =>
        (int.TryParse(text, CultureInfo.InvariantCulture, out var day) || text.Length == 0, day);

    internal static string TextOf(ReadOnlyMemory<byte> payload) => Encoding.UTF8.GetString(payload.Span);

    private ReadOnlyMemory<byte> ReadPayload(ReadOnlyMemory<byte> present)
    {
        if (!CanShowInput && Fields.IsEdited("input"))
        {
            Fields.Reject(
                ScheduleFormErrors.Other,
                "Someone else has set a payload that this form cannot edit. Save again to keep it, and drop yours.");
        }

        var payload = CanShowInput && Fields.Lines("input", TextOf(present)) is var text && Fields.IsChanged("input")
            ? Encoding.UTF8.GetBytes(text)
            : present;
        IsInputTooLong = CanShowInput && payload.Length > InputCharsMax;
        if (IsInputTooLong)
        {
            Fields.Reject(
                "input",
                $"The payload has {NumberText.Count(payload.Length, "byte")}, and this form allows {InputCharsMax}. "
                + "Set a longer one with schedctl schedule put.");
        }

        return payload;
    }

    // The form shows only the attempts. The other retry settings stay.
    private RetryPolicy? ReadRetry(RetryPolicy? present)
    {
        var attempts =
            Fields.Number("attempts", ScheduleProperties.MaxAttemptsOf(present), FieldRanges.RetryPolicy.MaxAttempts);
        return !Fields.IsChanged("attempts") ? present
            : attempts is { } count ? (present ?? new RetryPolicy()) with { MaxAttempts = count }
            : present is null or { Backoff: null, BackoffMax: null, Delays: [], MaxAge: null } ? null
            : new RetryPolicy
            {
                Backoff = present.Backoff,
                BackoffMax = present.BackoffMax,
                Delays = present.Delays,
                MaxAge = present.MaxAge,
            };
    }
}
