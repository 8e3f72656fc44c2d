namespace Sched.Engine;

/// <summary>
/// The installed time zone data, which leaders use to compute schedule occurrences. After an installation the leader
/// replans all armed occurrences.
/// </summary>
internal sealed class ZoneTable(ApplyContext entry) : ISnapshotPart
{
    private PartialFile _partial = PartialFile.Empty;

    /// <summary>Version 0 until time zone data is installed. Until then, each leader uses its built-in data.</summary>
    public ZoneFile File { get; private set; } = new(0, "", default);

    public Result Install(InstallTimeZoneData install)
    {
        if (install.Part is not { } part)
        {
            return Install(install.Version, install.Data.Span);
        }

        var before = part.Start == 0 ? default : _partial.Data;
        if (before.Length != part.Start || (part.Start > 0 && part.Hash != _partial.Hash))
        {
            // This part does not continue the upload in progress: either another upload has started since, or the
            // earlier parts have timed out.
            return Result.Of(ResultCode.Partial, File.Number);
        }

        _partial = new PartialFile(
            part.Hash, entry.ClockMs, (byte[])[.. before.Span, .. install.Data.Span]);
        if (_partial.Data.Length < part.Length)
        {
            return Result.Of(ResultCode.Done, File.Number);
        }

        var data = _partial.Data;
        _partial = PartialFile.Empty;
        return Install(install.Version, data.Span);
    }

    /// <summary>Discards an abandoned partial installation.</summary>
    public void RemoveExpiredParts()
    {
        if (entry.ClockMs - _partial.ChangedMs > Limits.ZonePartsKeptMs)
        {
            _partial = PartialFile.Empty;
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        File = new ZoneFile(fields.Serialize(File.Number), fields.Serialize(File.Version), fields.Serialize(File.Data));
        _partial = new PartialFile(
            fields.Serialize(_partial.Hash), fields.Serialize(_partial.ChangedMs), fields.Serialize(_partial.Data));
    }

    private Result Install(string version, ReadOnlySpan<byte> data)
    {
        if (version != File.Version || !data.SequenceEqual(File.Data.Span))
        {
            // Copy the data, because the command's buffer belongs to its log entry.
            File = new ZoneFile(File.Number + 1, version, data.ToArray());
            entry.Effects.NeedsOccurrences = true;
        }

        return Result.Of(ResultCode.Done, File.Number);
    }

    /// <summary>The parts received so far of a multipart upload.</summary>
    private sealed record PartialFile(ulong Hash, long ChangedMs, ReadOnlyMemory<byte> Data)
    {
        public static PartialFile Empty { get; } = new(0, 0, default);
    }
}
