using System.Text;
using Sched.Wire.Format;

namespace Sched.Engine.Applier;

/// <summary>A hash that identifies a request and is stable across retries.</summary>
public static class RequestFingerprint
{
    private const int PositionBits = JobIds.SeriesPositionBits;
    private const ulong PositionMask = (1UL << PositionBits) - 1;

    /// <summary>
    /// Hashes a single job rather than its request, because a client may retry the job in a different request.
    /// </summary>
    public static ulong Compute(string namespaceName, in NewJob job) => ContentHash.HashBytes(
        [.. Encoding.UTF8.GetBytes(namespaceName), 0, .. job.Id.Span, .. BitConverter.GetBytes(job.ContentHash)]);

    /// <summary>
    /// Hashes a whole command. All steps of a bulk operation share one hash. A block is identified by its IDs alone.
    /// </summary>
    public static ulong Compute(Command command)
    {
        if (command is SubmitBlock block)
        {
            return ComputeForBlock(block.Namespace, block.Jobs);
        }

        command = command is BulkStep step ? new BulkStep(step.Change, 0, [], default) : command;

        // The leader authorizes each retry again, at a later sequence number.
        command = command with { Restrictions = command.Restrictions with { MaxAuthorizedSeq = null } };
        var writer = new EntryWriter();
        writer.Begin(term: 0, clockMs: 0, level: 0);
        writer.TryAdd(proposalId: 0, caller: "", command);
        return ContentHash.HashBytes(writer.Finish().Span);
    }

    /// <summary>Whether one of the fingerprints is that of the job, or of a block that contained its ID.</summary>
    public static bool IncludesJob(IReadOnlyCollection<ulong> fingerprints, string namespaceName, in NewJob job)
    {
        if (fingerprints.Contains(Compute(namespaceName, in job)))
        {
            return true;
        }

        if (!JobIds.IsInSeries(job.Id.Span, out var high, out var low))
        {
            return false;
        }

        var (series, position) = (HashSeries(namespaceName, high, low), low & PositionMask);
        return fingerprints.Any(each => each >> (2 * PositionBits) == series
            && position >= ((each >> PositionBits) & PositionMask) && position <= (each & PositionMask));
    }

    // A block is applied as a whole, so any of its jobs may have caused the failure, and its retry is checked job by
    // job. The fingerprint therefore names all its IDs: series hash 44 bits | first position 10 | last position 10.
    private static ulong ComputeForBlock(string namespaceName, JobBlock jobs)
    {
        var (first, last) = (jobs.FirstUuidLowBits, jobs.FirstUuidLowBits + (uint)(jobs.Count - 1));
        return (HashSeries(namespaceName, jobs.UuidHighBits, first) << (2 * PositionBits))
            | ((first & PositionMask) << PositionBits) | (last & PositionMask);
    }

    private static ulong HashSeries(string namespaceName, ulong high, ulong low)
    {
        byte[] name = [.. Encoding.UTF8.GetBytes(namespaceName), 0, .. JobIds.FormatUuid(high, low & ~PositionMask)];
        return ContentHash.HashBytes(name) >> (2 * PositionBits);
    }
}
