using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Schedules;
using Sched.Server.Storage;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Schedules;

/// <summary>Installed time zone data may lack a zone that schedules use, because it is older or corrupt.</summary>
public sealed class MissingZoneTests
{
    [Fact]
    public void A_schedule_uses_the_embedded_data_if_the_installed_data_lacks_its_zone()
    {
        var data = InstalledTimeZones.EmbeddedDataInstallCommand.Data.ToArray();
        for (var at = data.AsSpan().IndexOf("Asia/Tokyo"u8); at >= 0; at = data.AsSpan().IndexOf("Asia/Tokyo"u8))
        {
            data[at + 9] = (byte)'p';
        }

        var calendar = new ScheduleCalendar();
        calendar.SetTimeZoneData(new ZoneFile(1, "corrupt", data));
        var definition = new Sched.V1.ScheduleSpec
        {
            Name = "default/s",
            Times = new ScheduleTimes { TimeZone = "Asia/Tokyo", Cron = { "0 9 * * *" } },
        };

        // Midnight in UTC is nine o'clock in Tokyo.
        Assert.True(calendar.ParseSchedule(definition.ToByteArray()).TryGetNext(0, out var fireTimeMs));
        Assert.Equal(24 * 3_600_000L, fireTimeMs);
    }
}
