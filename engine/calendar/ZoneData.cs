using System.Collections.Concurrent;
using NodaTime;
using NodaTime.TimeZones;

namespace Sched.Calendar;

/// <summary>
/// One version of the time zone database, in NodaTime's compiled format. Zones are read when they are first used. The
/// operating system's zones are never used, so all machines compute the same times.
/// </summary>
public sealed class ZoneData
{
    // Zones are loaded for slightly more than the supported years (1970 to 2199), so that times at either end need no
    // special handling.
    private static readonly Instant LoadRangeStart = Instant.FromUtc(1969, 12, 1, 0, 0);
    private static readonly Instant LoadRangeEnd = Instant.FromUtc(2200, 2, 1, 0, 0);

    private readonly TzdbDateTimeZoneSource _tzdbSource;
    private readonly ConcurrentDictionary<string, Zone> _zonesByName = new(StringComparer.Ordinal);

    private ZoneData(TzdbDateTimeZoneSource source) => _tzdbSource = source;

    /// <summary>The time zone data embedded in the binary.</summary>
    public static ZoneData Embedded { get; } = new(TzdbDateTimeZoneSource.Default);

    /// <summary>The database's version, such as <c>2026a</c>.</summary>
    public string Version => _tzdbSource.TzdbVersion;

    /// <summary>All zone names, including old names that are links to others.</summary>
    public IEnumerable<string> ZoneNames => _tzdbSource.GetIds().Order(StringComparer.Ordinal);

    /// <summary>The built-in database as bytes for <see cref="Load"/>.</summary>
    public static byte[] ReadEmbeddedBytes()
    {
        using var stream = typeof(DateTimeZone).Assembly.GetManifestResourceStream("NodaTime.TimeZones.Tzdb.nzd")!;
        using var copy = new MemoryStream();
        stream.CopyTo(copy);
        return copy.ToArray();
    }

    /// <summary>Reads a database in NodaTime's format (<c>.nzd</c>).</summary>
    /// <exception cref="CalendarException">The data is corrupt or in another format.</exception>
    public static ZoneData Load(byte[] bytes)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        try
        {
            using var stream = new MemoryStream(bytes, writable: false);
            var source = TzdbDateTimeZoneSource.FromStream(stream);
            source.Validate();
            return new ZoneData(source);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // NodaTime throws many kinds of exceptions for corrupt data.
            throw new CalendarException(
                CalendarError.CorruptZones, "", 0, $"The time zone data is not in .nzd format: {error.Message}");
        }
    }

    /// <summary>Reads all zones. <see cref="Load"/> reads zones lazily, so it does not detect all corruption.</summary>
    /// <exception cref="CalendarException">A zone cannot be read.</exception>
    public void ValidateAllZones()
    {
        foreach (var name in _tzdbSource.GetIds())
        {
            GetZone(name);
        }
    }

    /// <summary>Returns whether the zone exists, under its IANA or Windows name.</summary>
    public bool HasZone(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return _tzdbSource.CanonicalIdMap.ContainsKey(ToIanaName(name));
    }

    /// <summary>
    /// Returns the IANA name of a Windows time zone, and any other name unchanged. It uses the embedded data, so the
    /// result does not depend on the installed version.
    /// </summary>
    public static string ToIanaName(string name) =>
        !Embedded._tzdbSource.CanonicalIdMap.ContainsKey(name)
        && Embedded._tzdbSource.WindowsMapping.PrimaryMapping.TryGetValue(name, out var ianaName)
            ? ianaName
            : name;

    /// <summary>
    /// Returns the offset from UTC that a zone has at a time, in whole minutes. Falls back to <see cref="Embedded"/> if
    /// this data lacks the zone, and to UTC if both do.
    /// </summary>
    public int OffsetMinutesAt(string name, DateTimeOffset time) =>
        HasZone(name) ? GetZone(name).OffsetAt(time.ToUnixTimeSeconds()) / 60
        : this == Embedded ? 0
        : Embedded.OffsetMinutesAt(name, time);

    /// <summary>Maps Windows time zone names to IANA names.</summary>
    public IEnumerable<KeyValuePair<string, string>> WindowsToIanaNames => _tzdbSource.WindowsMapping.PrimaryMapping;

    /// <summary>
    /// Builds the error message for an unknown zone name. Suggests the correct name for a bare city name or incorrect
    /// casing.
    /// </summary>
    public string DescribeUnknownZone(string name)
    {
        var suggestion = WindowsToIanaNames
            .FirstOrDefault(zone => zone.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value
            ?? _tzdbSource.GetIds().FirstOrDefault(id => id.Equals(name, StringComparison.OrdinalIgnoreCase))
            ?? _tzdbSource.GetIds().FirstOrDefault(
                id => id.EndsWith($"/{name.Replace(' ', '_')}", StringComparison.OrdinalIgnoreCase));
        return $"'{name}' is not a known time zone (version {Version}). Use "
            + $"{suggestion ?? "a name such as Europe/Berlin or UTC"}.";
    }

    internal Zone GetZone(string name)
    {
        if (_zonesByName.TryGetValue(name, out var zone))
        {
            return zone;
        }

        if (!HasZone(name))
        {
            throw new CalendarException(CalendarError.UnknownZone, "time_zone", 0, DescribeUnknownZone(name));
        }

        // Aliases share one Zone instance with their canonical name.
        var canonical = _tzdbSource.CanonicalIdMap[ToIanaName(name)];
        zone = _zonesByName.GetOrAdd(canonical, BuildZone);
        _zonesByName.TryAdd(name, zone);
        return zone;
    }

    private Zone BuildZone(string name)
    {
        var starts = new List<long>();
        var offsets = new List<int>();
        try
        {
            foreach (var interval in _tzdbSource.ForId(name).GetZoneIntervals(LoadRangeStart, LoadRangeEnd))
            {
                // Skip transitions that keep the UTC offset, such as a change of the zone's abbreviation.
                var offset = interval.WallOffset.Seconds;
                if (offsets.Count == 0 || offsets[^1] != offset)
                {
                    starts.Add(starts.Count == 0 ? long.MinValue : interval.Start.ToUnixTimeSeconds());
                    offsets.Add(offset);
                }
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new CalendarException(
                CalendarError.CorruptZones, "time_zone", 0, $"The zone '{name}' cannot be read: {error.Message}");
        }

        return new Zone([.. starts], [.. offsets]);
    }
}
