using Xunit;

namespace Sched.Tests.Engine;

/// <summary>The quota on versions, which needs more commands than a scenario file should list.</summary>
public sealed class VersionQuotaTests
{
    [Fact]
    public void A_full_namespace_rejects_new_versions_and_allows_removals_up_to_twice_the_quota()
    {
        using var scenario = new Scenario();
        scenario.Replay("## full\n> 10 namespace default jobs=1");
        Assert.All(Enumerable.Range(0, 100), i => Assert.Equal("done", Last($"10 delete-schedule s{i} version=1")));

        Assert.Equal("version quota", Last("20 delete-schedule new version=1"));
        Assert.Equal("version quota", Last("20 schedule new queue=q version=1"));
        Assert.Equal("version quota", Last("20 cancel-key new version=1"));
        Assert.Equal("version quota", Last("20 set new q version=1"));
        Assert.Equal("done", Last("20 delete-schedule s0 version=2"));

        Assert.All(Enumerable.Range(0, 100), i => Assert.Equal(
            $"done, run {i + 1} cancelled", Last($"30 set k{i} q; cancel-key k{i} version=1")));
        Assert.Equal("version quota", Last("40 set new q; cancel-key new version=1"));
        Assert.Equal("version quota", Last("40 schedule new queue=q; delete-schedule new version=1"));
        Assert.Equal("done, run 101 cancelled", Last("40 cancel-key new"));

        Assert.Equal("done", Last("86400030 cancel-key new version=1"));

        string Last(string entry) => scenario.Replay($"> {entry}").TrimEnd().Split('\n')[^1].Trim();
    }
}
