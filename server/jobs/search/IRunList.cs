namespace Sched.Server.Jobs;

/// <summary>A list of runs that a search iterates over.</summary>
internal interface IRunList
{
    /// <summary>Lists the next runs.</summary>
    /// <param name="place">The cursor to resume from.</param>
    /// <param name="maxRuns">The maximum number of runs to list.</param>
    /// <param name="into">Receives the runs.</param>
    /// <returns>The next cursor; null at the end of the list.</returns>
    Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into);

    /// <summary>Whether the search can stop after a run with this time, because no later entry can match.</summary>
    bool IsPastTimeRange(long atMs);
}

/// <summary>A run on a list.</summary>
/// <param name="Seq">The run's sequence number.</param>
/// <param name="OutcomeNumber">
/// The expected outcome sequence number; 0 if the run is unfinished or any outcome matches.
/// </param>
/// <param name="NextCursor">The cursor after this run; null if this is the last one.</param>
internal readonly record struct ListedRun(long Seq, long OutcomeNumber, SearchCursor? NextCursor);
