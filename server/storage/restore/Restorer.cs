using System.Globalization;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>Restores a backup into a data directory.</summary>
internal static class Restorer
{
    // Tolerance for a backup whose cluster time is slightly ahead of this machine's clock.
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);
    private const int MaxPlausibleYear = 2100;

    /// <summary>
    /// Restores a backup into an empty directory, from which the node bootstraps a new, paused cluster. On failure the
    /// directory is left empty.
    /// </summary>
    /// <param name="source">The backup.</param>
    /// <param name="path">The new directory.</param>
    /// <param name="now">This machine's time.</param>
    /// <param name="inspect">Reads the restored state.</param>
    /// <param name="isInspection">Whether the backup is only opened for inspection.</param>
    /// <returns>A human-readable summary of the backup, and the API tokens that the new cluster has.</returns>
    /// <exception cref="InvalidDataException">The backup cannot be used.</exception>
    /// <exception cref="UnsupportedFormatException">It needs another version.</exception>
    /// <exception cref="DataDirectoryException">The directory cannot be used.</exception>
    public static (string Summary, IReadOnlyList<Token> Tokens) Restore(
        IRestoreSource source, string path, DateTimeOffset now, Action<JobEngine> inspect, bool isInspection)
    {
        ThrowIfNotRestorable(source, now);
        using var directory = DataDirectory.OpenNew(path);
        IReadOnlyList<Token> tokens = [];
        var summary = "";
        try
        {
            var manifest = RestoreState(source, directory);
            directory.RecordPreviousCluster(Guid.Parse(source.Head.ClusterId));
            manifest = ClusterSeeder.SeedFromCheckpoint(directory.Path, manifest, part =>
                EngineCheckpointPart.ModifyOffline(directory.Path, part, engine =>
                {
                    summary = Describe(engine, source.Head.Cluster, directory.Path);
                    engine.RestoreAsNewCluster(
                        directory.ClusterId!.Value, now.ToUnixTimeMilliseconds(), isPaused: true);
                    tokens = engine.RequiresApiTokens ? engine.Cluster.ApiTokens : [];
                    inspect(engine);
                }));
            SnapshotFiles.DeleteSegmentsExcept(directory.Path, ManifestFiles.Read(manifest));

            // A backup that is opened for inspection runs no jobs, so it may run beside its cluster.
            directory.RecordPreviousClusterMembers(isInspection ? [] : source.Members);
            directory.MarkReadyToBootstrap(directory.ClusterId!.Value);
        }
        catch (UnsupportedFormatException e)
        {
            directory.DeleteContents();
            throw new UnsupportedFormatException($"{e.Message} The backup is from schedd {source.Head.Version}.", e);
        }
        catch
        {
            directory.DeleteContents();
            throw;
        }

        return (summary, tokens);
    }

    // Gives the directory the old cluster's state as a checkpoint, and returns its manifest.
    private static byte[] RestoreState(IRestoreSource source, DataDirectory directory)
    {
        var files = new RestoredFiles(directory.Path);
        source.CopyCheckpoint(files);
        files.SyncDirectories();
        var manifest = ClusterSeeder.SeedFromCheckpoint(directory.Path, source.Head.Manifest.Span, part =>
        {
            EngineCheckpointPart.CheckFormat(directory.Path, part, source.Head.Version);
            return part;
        });
        return source.Entries is { } entries ? LogReplay.Run(directory, entries) : manifest;
    }

    // The state hash has the form in which the cluster's status shows it.
    private static string Describe(JobEngine engine, string cluster, string path) => string.Create(
        CultureInfo.InvariantCulture,
        $"Restored the backup of cluster '{cluster}' from "
        + $"{DateTimeOffset.FromUnixTimeMilliseconds(engine.EpochUnixMs + engine.Clock.NowMs):yyyy-MM-dd HH:mm:ss}Z "
        + $"with {engine.Runs.LiveCount:N0} unfinished jobs into '{path}'. Its last log entry is "
        + $"{engine.LastAppliedIndex}, and its state hash is "
        + $"{Convert.ToHexStringLower(DigestHistory.Encode(engine.Digest))}@{engine.LastAppliedIndex}.");

    private static void ThrowIfNotRestorable(IRestoreSource source, DateTimeOffset now)
    {
        var head = source.Head;
        if (FormatVersion.DescribeUnsupported(head.Format, head.FeatureLevel, head.Version) is { } why)
        {
            throw new UnsupportedFormatException($"The backup {why}");
        }

        // The restored cluster's fencing tokens are derived from the current time, so a wrong clock could make them
        // lower than the old cluster's.
        if (source.Time is var createdAt && (createdAt > now + MaxClockSkew || now.Year > MaxPlausibleYear))
        {
            throw new InvalidDataException($"This machine's clock shows {now:u}, but the backup is from {createdAt:u}. "
                + "Set the clock, for example with NTP, and try again.");
        }
    }
}
