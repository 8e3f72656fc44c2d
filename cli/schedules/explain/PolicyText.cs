using System.Text.Json;
using Sched.Calendar;

namespace Sched.Cli.Schedules;

/// <summary>Parses DST policy names, and formats the reasons that <c>schedule explain</c> prints.</summary>
internal static class PolicyText
{
    public static GapPolicy Gap(string text) => text switch
    {
        "next-valid" => GapPolicy.NextValid,
        "skip" => GapPolicy.Skip,
        "shift" => GapPolicy.Shift,
        _ => throw new UsageException($"dst_gap: '{text}' is not a valid policy. Use next-valid, skip or shift."),
    };

    public static OverlapPolicy Overlap(string text) => text switch
    {
        "auto" => OverlapPolicy.Auto,
        "first" => OverlapPolicy.First,
        "last" => OverlapPolicy.Last,
        "both" => OverlapPolicy.Both,
        _ => throw new UsageException($"dst_repeat: '{text}' is not a valid policy. Use auto, first, last or both."),
    };

    /// <summary>Converts a policy's number in the API, where 0 means the default.</summary>
    public static NonBusinessDayPolicy NonBusinessDay(int number) => (NonBusinessDayPolicy)Math.Max(0, number - 1);

    public static string Show(Reason reason) => JsonNamingPolicy.SnakeCaseLower.ConvertName(reason.ToString());
}
