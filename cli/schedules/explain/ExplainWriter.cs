using System.Globalization;
using System.Text;
using Sched.Calendar;

namespace Sched.Cli.Schedules;

/// <summary>
/// Writes the output of <c>schedule explain</c>. It is buffered, because there may be a million rows.
/// </summary>
internal sealed class ExplainWriter(TextWriter writer, bool isJson) : IDisposable
{
    private const int BufferCharacters = 1 << 16;

    private readonly StringBuilder _buffer = new();

    public void Heading(bool isDiff)
    {
        if (!isJson)
        {
            Line($"{(isDiff ? "  " : "")}{"FIRE TIME",-24}  {"LOCAL",-29}  REASON");
        }
    }

    /// <param name="row">The row to write.</param>
    /// <param name="change"><c>added</c>, <c>removed</c>, or null if nothing is compared.</param>
    public void Row(in Explanation row, string? change = null)
    {
        var fireTime = row.FireTimeMs is { } occurrence ? $"{Clock(occurrence)}Z" : null;
        var local = $"{Clock(row.LocalMs)}{Offset(row.OffsetSeconds)}";
        var reason = PolicyText.Show(row.Reason);
        if (!isJson)
        {
            var mark = change switch { null => "", "added" => "+ ", _ => "- " };
            var remark = row.Fires ? "" : "  (does not fire)";
            var target = row.MovedToMs is { } targetMs ? $" to {Clock(targetMs)}Z" : "";
            Line($"{mark}{fireTime ?? "-",-24}  {local,-29}  {reason}{target}{remark}");
            return;
        }

        // The JSON is built manually, which is safe because none of these values needs escaping. Times use the same
        // format as the API.
        var fires = row.Fires ? "" : ",\"fires\":false";
        var changed = change is null ? "" : $",\"change\":\"{change}\"";
        var known = row.FireTimeMs is { } ms
            ? $"\"scheduled_fire_time\":\"{TimeText.Show(DateTimeOffset.FromUnixTimeMilliseconds(ms))}\","
            : "";
        var moved = row.MovedToMs is { } movedMs
            ? $",\"moved_to\":\"{TimeText.Show(DateTimeOffset.FromUnixTimeMilliseconds(movedMs))}\""
            : "";
        Line($"{{{known}\"local\":\"{local}\",\"reason\":\"{reason}\"{moved}{fires}{changed}}}");
    }

    public void Dispose()
    {
        writer.Write(_buffer);
        _buffer.Clear();
    }

    private void Line(string text)
    {
        _buffer.Append(text).Append('\n');
        if (_buffer.Length > BufferCharacters)
        {
            Dispose();
        }
    }

    private static string Clock(long clockMs) =>
        (DateTime.UnixEpoch.Ticks + (clockMs * TimeSpan.TicksPerMillisecond)) is var ticks
        && clockMs % 1_000 == 0
            ? new DateTime(ticks).ToString("yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture)
            : new DateTime(ticks).ToString("yyyy-MM-dd'T'HH:mm:ss.fff", CultureInfo.InvariantCulture);

    private static string Offset(int seconds)
    {
        var span = TimeSpan.FromSeconds(Math.Abs(seconds));
        var form = span.Seconds == 0 ? @"hh\:mm" : @"hh\:mm\:ss";
        return (seconds < 0 ? "-" : "+") + span.ToString(form, CultureInfo.InvariantCulture);
    }
}
