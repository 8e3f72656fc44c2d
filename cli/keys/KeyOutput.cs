using Sched.V1;
using static Sched.NumberText;

namespace Sched.Cli.Keys;

/// <summary>The output of the <c>key</c> commands.</summary>
internal static class KeyOutput
{
    private static readonly Column[] Columns =
    [
        new("KEY", MayBeCut: true), new("MAX CONCURRENCY", IsNumber: true), new("RATE"), new("WEIGHT", IsNumber: true),
        new("NOTES", MayBeCut: true),
    ];

    public static void Print(Printer printer, List<KeySettings> keys)
    {
        if (printer.IsJson)
        {
            keys.ForEach(printer.Json);
            return;
        }

        printer.Rows(Columns, keys.Select(static key => new[]
        {
            key.Key, Show(key.EffectiveLimits?.MaxConcurrency), Show(key.EffectiveLimits?.Rate), WeightOf(key),
            string.Join(", ", key.Pauses.Where(static pause => pause.Key.Length > 0).Select(PauseText.Short)),
        }));
    }

    public static void Describe(Printer printer, KeySettings key) => printer.Result(
        key,
        ("queue", key.Queue),
        ("key", key.Key),
        ("max concurrency", Show(key.EffectiveLimits?.MaxConcurrency) + Mark(key.Override?.MaxConcurrency > 0)),
        ("rate", Show(key.EffectiveLimits?.Rate) + Mark(key.Override?.Rate is not null)),
        ("weight", WeightOf(key) + Mark(key.Override?.Weight > 0)),
        ("paused", PauseText.Lines(key.Pauses)));

    private static string Mark(bool isOverride) => isOverride ? " (override)" : "";

    private static string WeightOf(KeySettings key) => Number(Math.Max(1, key.EffectiveLimits?.Weight ?? 1));

    private static string Show(int? limit) => limit is > 0 ? Number(limit.Value) : "no limit";

    private static string Show(Rate? rate) => rate is null ? "no limit" : RateText.Show(new Sdk.RateLimit
    {
        Count = rate.Count,
        Period = rate.Period?.ToTimeSpan() ?? TimeSpan.FromSeconds(1),
        Burst = Math.Max(1, rate.Burst),
    });
}
