using System.Text;
using Sched.Wire.Format;

namespace Sched.Engine.Applier;

/// <summary>A hash that identifies a request and is stable across retries.</summary>
public static class RequestFingerprint
{
    /// <summary>
    /// Hashes a single job rather than its request, because a client may retry the job in a different request.
    /// </summary>
    public static ulong Compute(string namespaceName, in NewJob job) => ContentHash.HashBytes(
        [.. Encoding.UTF8.GetBytes(namespaceName), 0, .. job.Id.Span, .. BitConverter.GetBytes(job.ContentHash)]);

    /// <summary>Hashes a whole command. All steps of a bulk operation share one hash.</summary>
    public static ulong Compute(Command command)
    {
        command = command is BulkStep step ? new BulkStep(step.Change, 0, [], default) : command;
        var writer = new EntryWriter();
        writer.Begin(term: 0, clockMs: 0, level: 0);
        writer.TryAdd(proposalId: 0, caller: "", command);
        return ContentHash.HashBytes(writer.Finish().Span);
    }
}
