using System.Text;
using Sched.Calendar;
using Sched.Server.Schedules;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>New time zone data is accepted if it is not older and contains every zone that schedules use.</summary>
public sealed class TimeZoneDataValidatorTests
{
    private const string Zone = "Antarctica/Troll";

    [Fact]
    public async Task Zone_data_that_is_older_than_what_is_installed_is_rejected()
    {
        var older = Changed(ZoneData.Embedded.Version, "2001a");

        MessageAssert.Mentions(await RejectionAsync(older), $"2001a|{ZoneData.Embedded.Version}");
        Assert.Equal("", await RejectionAsync(ZoneData.Embedded));
    }

    [Fact]
    public async Task Zone_data_without_a_zone_that_is_in_use_is_rejected_and_the_zone_is_named()
    {
        var poorer = Changed(Zone, "Antarctica/Trxll");

        var rejection = await RejectionAsync(poorer, Zone, "Europe/Berlin");
        MessageAssert.Mentions(rejection, Zone);
        Assert.DoesNotContain("Europe/Berlin", rejection, StringComparison.Ordinal);
        Assert.Equal("", await RejectionAsync(poorer, "Europe/Berlin"));
    }

    private static async Task<string> RejectionAsync(ZoneData data, params string[] used)
    {
        var error = await TimeZoneDataValidator.ValidateAsync(
            data, ZoneData.Embedded, zones => Task.FromResult<string[]>([.. used.Where(zones.Contains)]));
        return error?.Message ?? "";
    }

    // The embedded database with one string replaced by another of the same length.
    private static ZoneData Changed(string text, string other)
    {
        var latin = Encoding.Latin1.GetString(ZoneData.ReadEmbeddedBytes());
        return ZoneData.Load(Encoding.Latin1.GetBytes(latin.Replace(text, other, StringComparison.Ordinal)));
    }
}
