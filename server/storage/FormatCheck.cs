using Sched.Engine;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>
/// Identifies the format of a data directory before anything writes to it. Corrupt files are no evidence of a format,
/// and are left to the checks that can repair them.
/// </summary>
internal static class FormatCheck
{
    /// <summary>Checks the directory, and sets its <see cref="DataDirectory.Level2Rules"/> in memory.</summary>
    /// <param name="directory">The locked directory.</param>
    /// <param name="writtenBy">The operator's answer to which release wrote level 2; null if there is none.</param>
    /// <exception cref="UnsupportedFormatException">This build cannot use the directory.</exception>
    public static void Run(DataDirectory directory, Rules? writtenBy)
    {
        try
        {
            var snapshot = FindSnapshotRules(directory);
            var log = new LogEvidence(isDecided: snapshot > Rules.Initial);
            IgnoreCorruption(() => OfflineLog.ReadCommandEntries(directory.Path, log.Add));
            directory.Level2Rules = ChooseLevel2Rules(directory, snapshot, log, writtenBy);
        }
        catch (UnsupportedFormatException e)
        {
            var release = directory.LastVersion is { } last && last != BuildInfo.Version
                ? $" It was last used by schedd {last}."
                : "";
            throw new UnsupportedFormatException(
                $"Cannot open '{directory.Path}'. {e.Message}{release} Nothing was changed.", e);
        }
    }

    private static Rules? ChooseLevel2Rules(DataDirectory directory, Rules? snapshot, LogEvidence log, Rules? writtenBy)
    {
        if ((snapshot is Rules.Rc1 or Rules.Rc2 ? snapshot : log.Writer) is { } proven)
        {
            return proven == (writtenBy ?? proven)
                ? proven
                : throw new UnsupportedFormatException(
                    $"Its data was not written by the release in --{SettingKeys.WrittenBy}. Remove that setting.");
        }

        // This build records rc.1 before it writes anything, so later levels without a record came by way of rc.2.
        if (!log.HasLevel2 || log.HasLaterLevel)
        {
            return directory.Level2Rules;
        }

        // A cluster that began at level 2 had only one of the releases, which also wrote the node's identity.
        return writtenBy ?? directory.Level2Rules
            ?? (log.BeginsAtLevel2
                ? directory.HasFileHash ? Rules.Rc2 : Rules.Rc1
                : throw new UnsupportedFormatException(
                    "Its log does not show whether Sched 1.0.0-rc.1 or 1.0.0-rc.2 raised the cluster to feature level "
                    + $"2, and their rules differ. Name that release once: --{SettingKeys.WrittenBy} rc.1 or "
                    + $"--{SettingKeys.WrittenBy} rc.2."));
    }

    // Decodes the checkpoint that a start would load. Returns null if there is no intact one.
    private static Rules? FindSnapshotRules(DataDirectory directory)
    {
        Rules? rules = null;
        IgnoreCorruption(() =>
        {
            foreach (var checkpoint in OfflineCheckpoints.ListDirectories(directory.Path).TakeWhile(_ => rules is null))
            {
                IgnoreCorruption(() =>
                {
                    foreach (var part in OfflineCheckpoints.ReadParts(checkpoint))
                    {
                        StoreCheckpointPart.CheckFormat(part);
                        rules ??= EngineCheckpointPart.CheckFormat(directory.Path, part, directory.LastVersion);
                    }
                });
            }
        });
        return rules;
    }

    private static void IgnoreCorruption(Action read)
    {
        try
        {
            read();
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            // A start falls back or fails, and 'schedd verify' names the file.
        }
    }

    /// <summary>What the log's entries say about the release that wrote them.</summary>
    /// <param name="isDecided">Whether a snapshot has the answer, so that no entry needs to be decoded.</param>
    private sealed class LogEvidence(bool isDecided)
    {
        public Rules? Writer { get; private set; }

        public bool HasLevel2 { get; private set; }

        public bool BeginsAtLevel2 { get; private set; }

        public bool HasLaterLevel { get; private set; }

        public void Add(ReadOnlyMemory<byte> entry)
        {
            var level = EntryReader.GetSupportedLevel(entry.Span);
            HasLaterLevel |= level > FeatureLevels.Version1;
            if (level == FeatureLevels.Version1 && !isDecided)
            {
                BeginsAtLevel2 |= !HasLevel2 && Level2Entries.IsGenesis(entry);
                HasLevel2 = true;
                Writer ??= Level2Entries.FindWriter(entry);
            }
        }
    }
}
