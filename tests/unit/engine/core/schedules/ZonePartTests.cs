using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Time zone data is uploaded in parts and installed when the last part arrives. Parts of different uploads are never
/// mixed, and an incomplete upload is discarded.
/// </summary>
public sealed class ZonePartTests : IDisposable
{
    private readonly ModelCheckedEngine _engine = new();

    public ZonePartTests() => _engine.Apply(0, ModelCheckedEngine.Genesis);

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void The_last_part_installs_the_data_even_after_a_restart()
    {
        Assert.Equal(ResultCode.Done, Install(1_000, "ab", 0, hash: 1));
        Assert.Equal(0, _engine.Engine.SchedulePlanning.TimeZoneData.InstallCount);
        _engine.Restart();

        Assert.Equal(ResultCode.Done, Install(2_000, "cd", 2, hash: 1));
        Assert.Equal("abcd"u8, _engine.Engine.SchedulePlanning.TimeZoneData.Data.Span);
    }

    [Fact]
    public void A_new_installation_replaces_an_unfinished_one()
    {
        Install(1_000, "ab", 0, hash: 1);
        Install(2_000, "AB", 0, hash: 2);

        Assert.Equal(ResultCode.Partial, Install(3_000, "cd", 2, hash: 1));
        Assert.Equal(ResultCode.Done, Install(4_000, "CD", 2, hash: 2));
        Assert.Equal("ABCD"u8, _engine.Engine.SchedulePlanning.TimeZoneData.Data.Span);
    }

    [Fact]
    public void Parts_are_dropped_if_the_next_part_does_not_arrive()
    {
        Install(1_000, "ab", 0, hash: 1);
        _engine.Apply(1_000 + Limits.TimeZoneUploadTimeoutMs, new AdvanceTime(0));
        Assert.Equal(ResultCode.Done, Install(70_000, "c", 2, hash: 1));
        _engine.Apply(70_001 + Limits.TimeZoneUploadTimeoutMs, new AdvanceTime(0));

        Assert.Equal(ResultCode.Partial, Install(200_000, "d", 3, hash: 1));
        Assert.Equal(0, _engine.Engine.SchedulePlanning.TimeZoneData.InstallCount);
    }

    private ResultCode Install(long clockMs, string data, int start, ulong hash)
    {
        var part = new InstallTimeZoneData("2026a", System.Text.Encoding.UTF8.GetBytes(data))
        {
            Part = new ZonePart(4, start, hash),
        };
        return _engine.Apply(clockMs, part)[0].Code;
    }
}
