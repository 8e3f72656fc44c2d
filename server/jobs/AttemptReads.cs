using Sched.Engine;
using Sched.Server.Storage;

namespace Sched.Server.Jobs;

/// <summary>Reads a job's attempts. Each record links to the previous attempt.</summary>
internal static class AttemptReads
{
    /// <summary>Reads attempts, the newest first.</summary>
    /// <param name="readers">The store readers.</param>
    /// <param name="newest">The attempt to start from; none if there are no attempts.</param>
    /// <param name="maxCount">The maximum number of attempts to read.</param>
    public static async IAsyncEnumerable<AttemptRecord> ReadAttemptsAsync(
        this IRecordReader readers, FencingToken newest, int maxCount)
    {
        for (var token = newest; maxCount > 0 && !token.IsNone; maxCount--)
        {
            var attempt = await readers.ReadAttemptAsync(token);
            if (attempt.RunSeq == 0)
            {
                yield break;
            }

            yield return attempt;
            token = attempt.PreviousToken;
        }
    }
}
