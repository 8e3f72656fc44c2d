using NodaTime;
using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Loading time zone data, and comparing its tables with NodaTime.</summary>
public sealed class ZoneDataTests
{
    [Fact]
    public void The_embedded_bytes_read_back_give_the_same_tables()
    {
        var read = ZoneData.Load(ZoneData.ReadEmbeddedBytes());

        Assert.Equal(ZoneData.Embedded.Version, read.Version);
        Assert.Equal(ZoneData.Embedded.ZoneNames, read.ZoneNames);
        foreach (var zone in Zones.Distinct.Where((_, index) => index % 10 == 0))
        {
            Assert.True(ZoneData.Embedded.GetZone(zone).HasSameSegments(read.GetZone(zone)), zone);
        }
    }

    [Fact]
    public void A_table_matches_NodaTimes_offset_at_every_instant()
    {
        var random = new Random(1);
        foreach (var name in ZoneData.Embedded.ZoneNames)
        {
            var table = ZoneData.Embedded.GetZone(name);
            var zone = DateTimeZoneProviders.Tzdb[name];
            for (var i = 0; i < 20; i++)
            {
                var instant = random.NextInt64(7_258_118_400);
                Assert.Equal(
                    zone.GetUtcOffset(Instant.FromUnixTimeSeconds(instant)).Seconds, table.OffsetAt(instant));
            }

            foreach (var jump in Zones.Jumps(name).Take(3))
            {
                Assert.Equal((jump.Before, jump.After), (table.OffsetAt(jump.At - 1), table.OffsetAt(jump.At)));
            }
        }
    }

    [Fact]
    public void Old_zone_names_share_the_table_of_the_current_name() =>
        Assert.Same(ZoneData.Embedded.GetZone("Asia/Calcutta"), ZoneData.Embedded.GetZone("Asia/Kolkata"));

    [Fact]
    public void Every_Windows_name_is_a_zone() => Assert.All(
        ZoneData.Embedded.WindowsToIanaNames,
        static zone => Assert.Same(ZoneData.Embedded.GetZone(zone.Value), ZoneData.Embedded.GetZone(zone.Key)));

    [Theory]
    [InlineData("europe/berlin", "Europe/Berlin")]
    [InlineData("w. europe standard time", "Europe/Berlin")]
    [InlineData("new york", "America/New_York")]
    [InlineData("Mars/Olympus", "")]
    [InlineData("", "")]
    public void The_error_for_an_unknown_zone_suggests_a_name(string name, string data)
    {
        var error = Assert.Throws<CalendarException>(() => ZoneData.Embedded.GetZone(name));
        Assert.Equal(CalendarError.UnknownZone, error.Error);
        Golden.Check(error.Message, data);
    }

    [Fact]
    public void A_corrupt_zone_is_detected_when_the_data_is_loaded()
    {
        var random = new Random(5);
        var rejected = 0;
        for (var i = 0; i < 40; i++)
        {
            var bytes = ZoneData.ReadEmbeddedBytes();
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            if (TryLoad(bytes) is not { } zones)
            {
                continue;
            }

            var isSound = zones.ZoneNames.All(name => Record.Exception(() => zones.GetZone(name)) is null);
            Assert.Equal(isSound, Record.Exception(ZoneData.Load(bytes).ValidateAllZones) is null);
            rejected += isSound ? 0 : 1;
        }

        Assert.InRange(rejected, 1, 39);

        static ZoneData? TryLoad(byte[] bytes)
        {
            try
            {
                return ZoneData.Load(bytes);
            }
            catch (CalendarException)
            {
                return null;
            }
        }
    }

    [Fact]
    public void Corrupt_bytes_are_rejected_or_read_without_other_errors()
    {
        var random = new Random(2);
        var rejected = 0;
        Assert.Throws<CalendarException>(() => ZoneData.Load([]));
        for (var i = 0; i < 20; i++)
        {
            var bytes = ZoneData.ReadEmbeddedBytes();
            bytes = i % 4 == 0 ? bytes[..random.Next(bytes.Length)] : bytes;
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            try
            {
                ZoneData.Load(bytes).GetZone("Europe/Berlin");
            }
            catch (CalendarException error)
            {
                Assert.Contains(error.Error, new[] { CalendarError.CorruptZones, CalendarError.UnknownZone });
                rejected++;
            }
        }

        Assert.True(rejected > 0);
    }

    [Fact]
    public void A_zone_with_clock_changes_too_close_together_is_rejected() =>
        Assert.Throws<CalendarException>(() => new Zone([long.MinValue, 0, 3_600], [0, 7_200, 0]));
}
