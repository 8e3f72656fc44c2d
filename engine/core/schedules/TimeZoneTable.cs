namespace Sched.Engine;

/// <summary>
/// The installed time zone data, which leaders use to compute schedule occurrences. After an installation the leader
/// replans all armed occurrences.
/// </summary>
internal sealed class TimeZoneTable(ApplyContext entry) : ISnapshotPart
{
    private PartialFile _partialUpload = PartialFile.Empty;

    /// <summary>Version 0 until time zone data is installed. Until then, each leader uses its built-in data.</summary>
    public ZoneFile InstalledFile { get; private set; } = new(0, "", default);

    public Result Install(InstallTimeZoneData install)
    {
        if (install.Part is not { } part)
        {
            return Install(install.Version, install.Data.Span);
        }

        var received = part.Start == 0 ? default : _partialUpload.Data;
        if (received.Length != part.Start || (part.Start > 0 && part.Hash != _partialUpload.Hash))
        {
            // This part does not continue the upload in progress: either another upload has started since, or the
            // earlier parts have timed out.
            return Result.FromCode(ResultCode.Partial, InstalledFile.InstallCount);
        }

        _partialUpload = new PartialFile(
            part.Hash, entry.ClockMs, (byte[])[.. received.Span, .. install.Data.Span]);
        if (_partialUpload.Data.Length < part.Length)
        {
            return Result.FromCode(ResultCode.Done, InstalledFile.InstallCount);
        }

        var data = _partialUpload.Data;
        _partialUpload = PartialFile.Empty;
        return Install(install.Version, data.Span);
    }

    /// <summary>Discards an abandoned partial installation.</summary>
    public void DiscardExpiredUpload()
    {
        if (entry.ClockMs - _partialUpload.LastPartReceivedMs > Limits.TimeZoneUploadTimeoutMs)
        {
            _partialUpload = PartialFile.Empty;
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        InstalledFile = new ZoneFile(
            fields.Serialize(InstalledFile.InstallCount), fields.Serialize(InstalledFile.Version),
            fields.Serialize(InstalledFile.Data));
        _partialUpload = new PartialFile(
            fields.Serialize(_partialUpload.Hash), fields.Serialize(_partialUpload.LastPartReceivedMs),
            fields.Serialize(_partialUpload.Data));
    }

    private Result Install(string version, ReadOnlySpan<byte> data)
    {
        if (version != InstalledFile.Version || !data.SequenceEqual(InstalledFile.Data.Span))
        {
            // Copy the data, because the command's buffer belongs to its log entry.
            InstalledFile = new ZoneFile(InstalledFile.InstallCount + 1, version, data.ToArray());
            entry.Effects.NeedsSchedulePlanning = true;
        }

        return Result.FromCode(ResultCode.Done, InstalledFile.InstallCount);
    }

    /// <summary>The parts received so far of a multipart upload.</summary>
    private sealed record PartialFile(ulong Hash, long LastPartReceivedMs, ReadOnlyMemory<byte> Data)
    {
        public static PartialFile Empty { get; } = new(0, 0, default);
    }
}
