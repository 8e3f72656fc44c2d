using Sched.Calendar;
using Sched.Engine;

namespace Sched.Server.Storage;

/// <summary>
/// The time zone data installed in the cluster. Falls back to the embedded data if none is installed.
/// </summary>
internal sealed class InstalledTimeZones
{
    private int _cachedFileNumber;
    private ZoneData _cachedZoneData = ZoneData.Embedded;

    /// <summary>The command that installs the time zone data embedded in this build.</summary>
    public static InstallTimeZoneData EmbeddedDataInstallCommand { get; } =
        new(ZoneData.Embedded.Version, ZoneData.ReadEmbeddedBytes());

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
