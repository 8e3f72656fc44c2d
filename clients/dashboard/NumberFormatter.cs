using System.Globalization;

namespace Sched.Dashboard;

/// <summary>Formats numbers for the dashboard.</summary>
public static class NumberFormatter
{
    private static readonly string[] Small =
        ["No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine", "Ten", "Eleven", "Twelve"];

    /// <summary>A count that starts a sentence: <c>Five issues</c>.</summary>
    public static string Begin(long count, string thing) =>
        $"{(count < Small.Length ? Small[count] : NumberText.Count(count))} {thing}{(count == 1 ? "" : "s")}";

    /// <summary>Formats a rate in a suitable unit: <c>9.1 a second</c> or <c>12 an hour</c>.</summary>
    public static string Rate(long count, TimeSpan time) => (count / time.TotalSeconds) switch
    {
        0 => "0",
        >= 10 and var often => Text($"{often:N0} a second"),
        >= 0.5 and var often => Text($"{often:0.#} a second"),
        var often when often * 60 >= 1 => Text($"{often * 60:0} a minute"),
        var rare when rare * 3_600 >= 1 => Text($"{rare * 3_600:0} an hour"),
        var rare => Text($"{rare * 86_400:0.#} a day"),
    };

    public static string Bytes(long bytes) => bytes switch
    {
        >= 1L << 40 => Text($"{bytes / (double)(1L << 40):0.#} TB"),
        >= 1L << 30 => Text($"{bytes / (double)(1L << 30):0.#} GB"),
        >= 1L << 20 => Text($"{bytes / (double)(1L << 20):0.#} MB"),
        _ => Text($"{bytes / 1024.0:0.#} KB"),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// An alert's message. A node alert is prefixed with the node name, unless the message contains it.
    /// </summary>
    public static string Of(V1.Alert alert) =>
        alert.Namespace.Length > 0 || alert.Message.Contains(alert.Object, StringComparison.Ordinal)
            ? alert.Message
            : $"{alert.Object}: {alert.Message}";
}
