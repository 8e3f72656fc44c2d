using System.Buffers;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Store;
using Sched.V1;

namespace Sched.Server.Storage;

/// <summary>
/// Applies archived log entries to a restored checkpoint. Only the engine and the store run. Workers, notifications and
/// timers are the work of a leader, so the replay has no effect outside the data directory.
/// </summary>
internal static class LogReplay
{
    /// <summary>Adds a checkpoint with the entries to a seeded directory, and returns its manifest.</summary>
    /// <exception cref="InvalidDataException">An entry cannot be applied, or gives another state.</exception>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public static byte[] Run(DataDirectory directory, IEnumerable<LogEntry> entries)
    {
        // Replay on another thread, because FASTER may hang after a failed write.
        var fault = new TaskCompletionSource<byte[]>();
        var replay = Task.Run(
            () => ReplayAsync(directory, entries, reason => fault.TrySetException(new IOException(reason))));
        return Task.WhenAny(replay, fault.Task).Unwrap().GetAwaiter().GetResult();
    }

    private static async Task<byte[]> ReplayAsync(
        DataDirectory directory, IEnumerable<LogEntry> entries, Action<string> onFault)
    {
        var memory = new MemoryBudget(HeapLimit.GetEffectiveLimit(new MemoryProbe().ReadSmallestLimit()));
        var options = new JobStoreOptions
        {
            ExpectedJobs = memory.ScaleToMemoryLimit(JobStoreOptions.DefaultExpectedJobs),
        };
        using var host = new EngineHost(new UnopenedStore());
        using var store = new StoreCheckpointPart(directory.Path, options, host, onFault);
        return await ClusterSeeder.AdvanceCheckpointAsync(
            directory.Path, [store, new EngineCheckpointPart(directory, host)], () =>
            {
                foreach (var entry in entries)
                {
                    Apply(host, entry);
                }

                return (host.AppliedIndex, host.AppliedTerm, ReadDigest(host));
            });
    }

    private static void Apply(EngineHost host, LogEntry entry)
    {
        try
        {
            host.Apply(entry.Index, entry.Term, new ReadOnlySequence<byte>(entry.Data.Memory), context: null);
        }
        catch (Exception e) when (e is EntryFailedException or UnsupportedFormatException)
        {
            var message = $"Log entry {entry.Index} cannot be applied: {e.Message} To restore the state before it, use "
                + $"--until-index {entry.Index - 1}.";
            throw e is UnsupportedFormatException || e.InnerException is FormatException
                ? new UnsupportedFormatException(message, e)
                : new InvalidDataException(message, e);
        }

        if (!entry.Digest.IsEmpty && !entry.Digest.Span.SequenceEqual(ReadDigest(host)))
        {
            throw new InvalidDataException(
                $"After log entry {entry.Index}, the state differs from the cluster's. Restore with the version of "
                + "schedd that the cluster ran, or choose an earlier point, and report this as a bug.");
        }
    }

    private static byte[] ReadDigest(EngineHost host) =>
        DigestHistory.Encode(host.Read(static engine => engine.Digest));
}
