using Sched.Calendar;
using Sched.Engine;

namespace Sched.Server.Storage;

/// <summary>
/// The time zone data installed in the cluster. Falls back to the embedded data if none is installed.
/// </summary>
internal sealed class InstalledTimeZones
{
    // The version under which data is installed ends with its origin. Earlier releases added none.
    private const string BuiltIn = " (built-in)";
    private const string Uploaded = " (uploaded)";

    private int _cachedFileNumber;
    private ZoneData _cachedZoneData = ZoneData.Embedded;

    /// <summary>The command that installs the time zone data embedded in this build.</summary>
    public static InstallTimeZoneData EmbeddedDataInstallCommand { get; } =
        new(ZoneData.Embedded.Version + BuiltIn, ZoneData.ReadEmbeddedBytes());

    /// <summary>The command that installs an operator's own data, which no upgrade replaces.</summary>
    public static InstallTimeZoneData CreateUploadCommand(string version, ReadOnlyMemory<byte> data) =>
        new(version + Uploaded, data);

    /// <summary>What a new leader installs: its built-in data, if that is newer than other built-in data.</summary>
    public static InstallTimeZoneData? FindUpdate(in ZoneFile installed)
    {
        var (version, embedded) = (installed.Version, EmbeddedDataInstallCommand);
        if (version.EndsWith(Uploaded, StringComparison.Ordinal))
        {
            return null;
        }

        if (installed.InstallCount == 0 || version.EndsWith(BuiltIn, StringComparison.Ordinal))
        {
            return string.CompareOrdinal(embedded.Version, version) > 0 ? embedded : null;
        }

        // An earlier release installed its built-in data first, and anything later was an operator's choice. Recording
        // the origin also replans all schedules once, which corrects the RRULE occurrences that such a release planned.
        var isBuiltIn = installed.InstallCount == 1 || installed.Data.Span.SequenceEqual(embedded.Data.Span);
        return !isBuiltIn ? CreateUploadCommand(version, installed.Data)
            : string.CompareOrdinal(ZoneData.Embedded.Version, version) >= 0 ? embedded
            : new InstallTimeZoneData(version + BuiltIn, installed.Data);
    }

    public ZoneData GetZoneData(in ZoneFile file)
    {
        if (file.InstallCount != _cachedFileNumber)
        {
            // If the installed data is identical to the embedded data, reuse the already parsed copy.
            _cachedZoneData = file.Data.Span.SequenceEqual(EmbeddedDataInstallCommand.Data.Span)
                ? ZoneData.Embedded
                : ZoneData.Load(file.Data.ToArray());
            _cachedFileNumber = file.InstallCount;
        }

        return _cachedZoneData;
    }
}
