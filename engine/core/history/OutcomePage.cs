namespace Sched.Engine;

/// <summary>A history page: the outcomes of <see cref="OutcomesPerPage"/> runs, in finish order.</summary>
/// <param name="PageNumber">The zero-based page number.</param>
/// <param name="LastFinishedAtMs">When the last of these runs finished.</param>
/// <param name="Outcomes">The outcomes, oldest first. Null if there is no such page.</param>
public readonly record struct OutcomePage(long PageNumber, long LastFinishedAtMs, OutcomeRef[]? Outcomes)
{
    /// <summary>
    /// The number of outcomes per page. A page then takes 16 KB, about the size of a disk cache page.
    /// </summary>
    public const int OutcomesPerPage = 1_000;

    /// <summary>The page that contains an outcome. Outcome sequence numbers start at 1.</summary>
    public static long GetPageNumber(long number) => (number - 1) / OutcomesPerPage;

    /// <summary>Sequence number of the first outcome on a page.</summary>
    public static long GetFirstOutcomeNumber(long page) => (page * OutcomesPerPage) + 1;
}
