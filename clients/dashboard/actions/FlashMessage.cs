namespace Sched.Dashboard;

/// <summary>A confirmation message after an action, passed to the next page in its URL.</summary>
internal static class FlashMessage
{
    /// <summary>
    /// The query parameters that carry the message. Links on the page must drop them, so that the message is shown only
    /// once.
    /// </summary>
    public static readonly string[] Words = [Did, Of, Undo, Skipped];

    public const string Undo = "undo";

    private const string Did = "did";
    private const string Of = "of";
    private const string Skipped = "skipped";

    private static readonly Dictionary<string, string> Sentences = new(StringComparer.Ordinal)
    {
        ["pause"] = "Paused: {0}.",
        ["resume"] = "Resumed: {0}.",
        ["delete"] = "Deleted: {0}.",
        ["save"] = "Saved: {0}.",
        ["accept"] = "Accepted: {0}. It now counts as succeeded.",
        ["undo"] = "The change was undone.",
        ["requeue"] = "Requeued: {0}.",
        ["now"] = "Due now: {0}.",
        ["move"] = "Moved: {0}.",
        ["cancel"] = "Cancelled: {0}. Running handlers are asked to stop.",
    };

    /// <param name="address">The URL of the next page.</param>
    /// <param name="did">The action that was performed, such as "pause".</param>
    /// <param name="of">The display name of the changed object.</param>
    /// <param name="undo">Comma-separated schedule change numbers; empty if the action cannot be undone.</param>
    /// <param name="skipped">The number of unknown jobs that a requeue has left alone.</param>
    public static string At(string address, string did, string of, string undo = "", int skipped = 0)
    {
        var mark = address.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        return $"{address}{mark}{Did}={did}&{Of}={Uri.EscapeDataString(of)}"
            + (undo.Length == 0 ? "" : $"&{Undo}={undo}")
            + (skipped == 0 ? "" : $"&{Skipped}={skipped}");
    }

    /// <summary>A sentence about the unknown jobs that a requeue has left alone; empty if there are none.</summary>
    public static string SkippedText(int count) =>
        count > 0 ? $" Skipped {NumberText.Count(count, "unknown job")}, which may have run already." : "";

    /// <summary>The message; null unless the viewer has just performed an action.</summary>
    public static string? SentenceOf(PageContext view) => Sentences.TryGetValue(view.Word(Did), out var sentence)
        ? string.Format(null, sentence, view.Word(Of)) + SkippedText(InputParser.Number(view.Word(Skipped)) ?? 0)
        : null;
}
