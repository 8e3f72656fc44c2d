using System.IO.Hashing;
using Microsoft.Extensions.Logging;
using Sched.Engine.Applier;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Persists the entry that this node failed to apply, so that the next startup stops before it.</summary>
internal sealed partial class FailedEntryFile
{
    public const string FileName = "failed-entry";

    private readonly string _path;
    private readonly RaftOptions _options;
    private readonly ILogger _logger;
    private volatile FailedEntry? _entry;
    private volatile bool _isRetrying;

    public FailedEntryFile(RaftOptions options, ILogger logger)
    {
        (_options, _logger) = (options, logger);
        _path = Path.Combine(options.DataDirectory, FileName);
        _entry = FailedEntry.Read(_path, out var fault);
        if (fault is not null)
        {
            Log.Corrupt(logger, fault);
        }
    }

    /// <summary>The failed entry; null if there is none or it has since been applied or skipped.</summary>
    public FailedEntry? Entry => _entry;

    /// <summary>
    /// The index of the entry that must not be applied; <see cref="long.MaxValue"/> when there is none.
    /// </summary>
    public long BlockedEntryIndex => _isRetrying ? long.MaxValue : _entry?.Index ?? long.MaxValue;

    /// <summary>Lets this process try to apply the entry again.</summary>
    public void AllowRetry() => _isRetrying = true;

    /// <summary>Stores the failure on the disk.</summary>
    public void Save(in LogEntry entry, EntryFailedException error, bool isUnacknowledged)
    {
        _entry = new FailedEntry
        {
            Index = entry.Index,
            Term = entry.Term,
            Checksum = Crc32.HashToUInt32(entry.Bytes.Span),
            CommandKind = error.CommandType,
            Caller = error.Caller,
            RequestFingerprint = error.RequestHash,
            ErrorText = error.InnerException?.ToString() ?? error.Message,
            LastFailedBuild = _options.BuildId,
            ClusterTimeMs = error.EntryUnixMs,
            IsUnacknowledged = isUnacknowledged,
            IsInternalCommand = error.IsLeaderCommand,
        }.MergeWith(_entry);
        _entry.Save(_path);
    }

    /// <summary>
    /// Call this when entries up to an index have been applied or skipped. Clears the failed entry if it is among them.
    /// </summary>
    public void ClearIfAtOrBefore(long index)
    {
        // Delete the file before any client gets a response, because the file may record the entry as unacknowledged.
        if (_entry is { } failed && failed.Index <= index)
        {
            File.Delete(_path);
            CheckedFile.FsyncPath(_options.DataDirectory);
            _entry = null;
            Log.Cleared(_logger, failed.Index);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "{Fault}")]
        public static partial void Corrupt(ILogger logger, string fault);

        [LoggerMessage(2, LogLevel.Information, "Failed entry {Index} no longer blocks this node.")]
        public static partial void Cleared(ILogger logger, long index);
    }
}
