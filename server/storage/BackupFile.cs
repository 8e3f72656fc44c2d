using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Store;
using Sched.Store.Disk;
using Sched.Wire.Api;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>Restores a backup into a data directory.</summary>
internal static class BackupFile
{
    // Tolerance for a backup whose cluster time is slightly ahead of this machine's clock.
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);
    private const int MaxPlausibleYear = 2100;

    /// <summary>
    /// Restores a backup into an empty directory, from which the node bootstraps a new, paused cluster. On failure the
    /// directory is left empty.
    /// </summary>
    /// <param name="inspect">Reads the restored state.</param>
    /// <returns>A human-readable summary of the backup, and the API tokens that the new cluster has.</returns>
    /// <exception cref="InvalidDataException">The backup cannot be used.</exception>
    /// <exception cref="DataDirectoryException">The directory cannot be used.</exception>
    public static (string Summary, IReadOnlyList<Token> Tokens) Restore(
        string file, string path, DateTimeOffset now, Action<JobEngine> inspect, bool disableAuth = false)
    {
        using var backup = new BackupReader(file);
        ThrowIfNotRestorable(file, backup, now);
        using var directory = DataDirectory.OpenNew(path);
        IReadOnlyList<Token> tokens = [];
        var resetNote = "";
        try
        {
            CopyFiles(backup, directory);
            directory.RecordPreviousCluster(Guid.Parse(backup.Head.ClusterId));
            ClusterSeeder.SeedFromCheckpoint(
                directory.Path, backup.Head.Manifest.Span, part => EngineCheckpointPart.ModifyOffline(
                    directory.Path,
                    StoreCheckpointPart.ResetWriteCount(directory.Path, part, text => resetNote = $" {text}"),
                    engine =>
                    {
                        engine.RestoreAsNewCluster(
                            directory.ClusterId!.Value, now.ToUnixTimeMilliseconds(), isPaused: true, disableAuth);
                        tokens = engine.RequiresApiTokens ? engine.Cluster.ApiTokens : [];
                        inspect(engine);
                    }));

            // A backup that is opened for inspection runs no jobs, so it may run beside its cluster.
            directory.RecordPreviousClusterMembers(
                disableAuth ? [] : ClusterSeeder.GetCheckpointMembers(backup.Head.Manifest.Span));
            directory.MarkReadyToBootstrap(directory.ClusterId!.Value);
        }
        catch
        {
            directory.DeleteContents();
            throw;
        }

        var head = backup.Head;
        var summary = string.Create(
            CultureInfo.InvariantCulture,
            $"Restored the backup of cluster '{head.Cluster}' from "
            + $"{head.Clock.ToDateTimeOffset():yyyy-MM-dd HH:mm:ss}Z with "
            + $"{head.UnfinishedJobs:N0} unfinished jobs into '{directory.Path}'.{resetNote}");
        return (summary, tokens);
    }

    private static void ThrowIfNotRestorable(string file, BackupReader backup, DateTimeOffset now)
    {
        var head = backup.Head;
        if (head.Format != FormatVersion.Current)
        {
            throw new InvalidDataException(
                $"'{file}' was created by schedd {head.Version} and has format {head.Format}, "
                + $"but this build uses format {FormatVersion.Current}. Restore it with schedd {head.Version}.");
        }

        if (head.FeatureLevel > FeatureLevels.MaxSupported)
        {
            throw new InvalidDataException(
                $"'{file}' was created at feature level {head.FeatureLevel}, but this build only supports "
                + $"up to level {FeatureLevels.MaxSupported}. Restore it with schedd {head.Version} or later.");
        }

        // The restored cluster's fencing tokens are derived from the current time, so a wrong clock could make them
        // lower than the old cluster's.
        if (head.Clock.ToDateTimeOffset() is var createdAt
            && (createdAt > now + MaxClockSkew || now.Year > MaxPlausibleYear))
        {
            throw new InvalidDataException($"This machine's clock shows {now:u}, but the backup is from {createdAt:u}. "
                + "Set the clock, for example with NTP, and try again.");
        }
    }

    [SuppressMessage("ApiDesign", "RS0030", Justification = "The directory is retired until it is complete.")]
    private static void CopyFiles(BackupReader backup, DataDirectory directory)
    {
        using var host = new EngineHost(new UnopenedStore());
        using var store = new StoreCheckpointPart(directory.Path, new JobStoreOptions(), host, static _ => { });
        var files = ClusterSeeder.GetCheckpointFiles(
            backup.Head.Manifest.Span, [store, new EngineCheckpointPart(directory, host)]);
        foreach (var file in files)
        {
            var path = Path.Combine(directory.Path, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var output = File.Create(path);
            backup.CopyTo(output, file.Length);
            output.Flush();
            CheckedFile.Fsync(output.SafeFileHandle, path);
        }

        backup.CheckEnd();
        foreach (var created in Directory.GetDirectories(directory.Path, "*", SearchOption.AllDirectories))
        {
            CheckedFile.FsyncPath(created);
        }
    }
}
