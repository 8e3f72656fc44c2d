using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Queues;

/// <summary>The output of <c>queue list</c> and <c>queue get</c>.</summary>
internal static class QueueOutput
{
    // 'queue list' shows a note after this many consecutive failures. Shorter streaks may just be a few bad jobs.
    private const int FailuresShown = 5;

    private static readonly Column[] Columns =
    [
        new("QUEUE", MayBeCut: true),
        .. new[] { "SCHEDULED", "READY", "LEASED", "SUCCEEDED", "DEAD", "WORKERS" }
            .Select(static heading => new Column(heading, IsNumber: true)),
        new("RETRY WINDOW"),
        new("NOTES", MayBeCut: true),
    ];

    public static void Print(Printer printer, IReadOnlyList<QueueInfo> queues)
    {
        if (printer.IsJson)
        {
            queues.ToList().ForEach(queue => printer.Json(queue.Proto));
            return;
        }

        printer.Rows(
            Columns,
            queues.Select(static queue => new[]
            {
                queue.Name, Number(queue.Scheduled), Number(queue.Ready), Number(queue.Leased), Number(queue.Succeeded),
                Number(queue.Dead), Number(queue.Workers), TimeText.Show(queue.RetryWindow ?? default),
                string.Join(", ", [.. StatesOf(queue), .. RulesOf(queue.Limits)]),
            }));
    }

    public static void Describe(Printer printer, QueueInfo queue, DateTimeOffset now)
    {
        if (printer.IsJson)
        {
            printer.Json(queue.Proto);
            return;
        }

        printer.Facts(
            ("name", queue.Name),
            ("why jobs wait", queue.WaitReason),
            ("consecutive failures", queue.ConsecutiveFailures == 0 ? "" : Number(queue.ConsecutiveFailures)),
            ("last error", queue.LastError),
            ("paused", PauseText.Lines(queue.Proto.Pauses)),
            ("waiting since", TimeText.Show(queue.OldestReady)),
            ("recovered at", queue.ConsecutiveFailures > 0 ? "" : TimeText.Show(queue.RecoveredAt)),
            ("last success", TimeText.Relative(queue.LastSuccess, now)),
            ("unsupported types", string.Join(", ", queue.UnsupportedTypes)),
            ("typical duration", queue.TypicalDuration is { } usual ? TimeText.Show(usual) : ""),
            ("scheduled", Number(queue.Scheduled)),
            ("ready", Number(queue.Ready)),
            ("leased", Number(queue.Leased)),
            ("running", queue.Leased == 0 ? "" : Number(queue.Running)),
            ("prefetched", queue.Prefetched == 0 ? "" : Number(queue.Prefetched)),
            ("retrying", Number(queue.Retrying)),
            ("dead", Number(queue.Dead)),
            ("unknown", queue.Unknown == 0 ? "" : Number(queue.Unknown)),
            ("succeeded", Number(queue.Succeeded)),
            ("workers", Number(queue.Workers)),
            ("retry window", TimeText.Show(queue.RetryWindow ?? default)),
            ("run timeout", DurationFormat.Of(queue.RunTimeout)),
            ("max handler pause", DurationFormat.Of(queue.Policy.MaxHandlerPause)),
            ("ordering", queue.Ordering == QueueOrdering.None ? "" : JsonFields.Word(queue.Ordering)),
            ("blocked keys", queue.BlockedKeys == 0 ? "" : Number(queue.BlockedKeys)),
            ("limits", string.Join(", ", RulesOf(queue.Limits))),
            ("declared in code", string.Join(", ", RulesOf(queue.DeclaredLimits))));
    }

    // Uncommon queue conditions. They are shown as notes because dedicated columns would be mostly zeros.
    private static IEnumerable<string> StatesOf(QueueInfo queue) => Those(
        [
            (queue.IsPaused, string.Join(", ", queue.Proto.Pauses.Select(PauseText.Short))),
            (queue is { Workers: 0, Ready: > 0 }, "no worker"),
            (queue.Prefetched > 0, $"{Number(queue.Prefetched)} prefetched"),
            (queue.OldestReady is not null, $"jobs waiting since {TimeText.Minute(queue.OldestReady)}"),
            (queue.ConsecutiveFailures >= FailuresShown,
                $"{Number(queue.ConsecutiveFailures)} consecutive failures"
                + (string.IsNullOrEmpty(queue.LastError) ? "" : $": {queue.LastError}")),
            (queue.UnsupportedTypes.Count > 0,
                $"unsupported types: {string.Join(", ", queue.UnsupportedTypes)}"),
            (queue.Retrying > 0, $"{queue.Retrying} retrying"),
            (queue.Unknown > 0, $"{queue.Unknown} unknown"),
            (queue.Expired > 0, $"{queue.Expired} expired"),
            (queue.BlockedKeys > 0, Count(queue.BlockedKeys, "blocked key")),
            (queue.Throttled > 0, queue.Ordering == QueueOrdering.None
                ? $"{queue.Throttled} throttled by key limits"
                : $"{queue.Throttled} waiting for their keys"),
            (queue.Ordering != QueueOrdering.None, "ordered"),
        ]);

    private static IEnumerable<string> RulesOf(QueueLimits? limits) => Those(
        [
            (limits?.MaxConcurrency is not null, $"max concurrency {limits?.MaxConcurrency}"),
            (limits?.Rate is not null, Show(limits?.Rate)),
            (limits?.MaxConcurrencyPerKey is not null, $"max concurrency {limits?.MaxConcurrencyPerKey} per key"),
            (limits?.KeyRate is not null, $"{Show(limits?.KeyRate)} per key"),
        ]);

    private static IEnumerable<string> Those((bool Hold, string Text)[] notes) =>
        notes.Where(static note => note.Hold).Select(static note => note.Text);

    private static string Show(RateLimit? rate) => rate is null ? "" : RateText.Show(rate);
}
