using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>A confirmation message after an action, passed to the next page in its URL.</summary>
internal static class FlashMessage
{
    /// <summary>
    /// The query parameters that carry the message. Links on the page must drop them, so that the message is shown only
    /// once.
    /// </summary>
    public static readonly string[] Words = [Did, Of, Undo, Skipped, Rejected];

    public const string Undo = "undo";
    public const string Rejected = "rejected";

    private const string Did = "did";
    private const string Of = "of";
    private const string Skipped = "skipped";
    private const int MaxErrorChars = 300;

    private static readonly Dictionary<string, string> Sentences = new(StringComparer.Ordinal)
    {
        ["pause"] = "Paused: {0}.",
        ["resume"] = "Resumed: {0}.",
        ["delete"] = "Deleted: {0}.",
        ["save"] = "Saved: {0}.",
        ["accept"] = "Accepted: {0}. It now counts as succeeded.",
        ["undo"] = "The change was undone.",
        ["requeue"] = "Requeued: {0}.",
        ["trigger"] = "Started: {0}.",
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

    /// <summary>Adds the errors of an action on several objects to the message about the others.</summary>
    /// <param name="address">The result of <see cref="At"/>.</param>
    /// <param name="errors">One error for each object that was not changed.</param>
    /// <param name="total">The number of objects.</param>
    /// <exception cref="SchedException">No object was changed.</exception>
    public static string WithErrors(string address, IReadOnlyList<SchedException> errors, int total)
    {
        if (errors is not [var first, ..])
        {
            return address;
        }

        var cause = string.Concat(first.Message.EnumerateRunes().Take(MaxErrorChars));
        var text = $"Not done for {NumberText.Count(errors.Count)} of {NumberText.Count(total)}. First error: {cause}";
        return errors.Count == total
            ? throw new SchedException(first.Code, first.Reason, total == 1 ? first.Message : text)
            : $"{address}&{Rejected}={Uri.EscapeDataString(text)}";
    }

    /// <summary>A sentence about the unknown jobs that a requeue has left alone; empty if there are none.</summary>
    private static string SkippedText(int count) =>
        count > 0 ? $" Skipped {NumberText.Count(count, "unknown job")}, which may have run already." : "";

    /// <summary>The message; null unless the viewer has just performed an action.</summary>
    public static string? SentenceOf(PageContext view) => Sentences.TryGetValue(view.Word(Did), out var sentence)
        ? string.Format(null, sentence, view.Word(Of)) + SkippedText(InputParser.Number(view.Word(Skipped)) ?? 0)
        : null;
}
