using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>The commands used during a rolling upgrade.</summary>
public sealed class UpdateCommandTests
{
    private readonly Terminal _terminal = new();
    private readonly Cluster _cluster = new()
    {
        Leader = "n1",
        FeatureLevel = 1,
        Members = { NewMember("n1"), NewMember("n2"), NewMember("n3") },
    };

    public UpdateCommandTests() => _terminal.Cluster.Serve = call =>
        call.Method == "FinalizeUpgrade" ? new FinalizeUpgradeResponse { FeatureLevel = 2 } : _cluster;

    [Fact]
    public async Task A_node_is_ok_to_stop_if_the_rest_form_a_quorum()
    {
        Assert.Equal(0, await _terminal.RunAsync("cluster status --ok-to-stop n2"));
        Golden.Check(_terminal.Out, "n2");

        _cluster.Members[0].IsReachable = false;
        Assert.Equal(0, await _terminal.RunAsync("cluster status --ok-to-stop n1"));
        Assert.Equal(6, await _terminal.RunAsync("cluster status --ok-to-stop n2"));
        Golden.Check(_terminal.Out, "n2|2|n1");
    }

    [Fact]
    public async Task A_node_that_is_behind_or_has_a_full_disk_does_not_count()
    {
        _cluster.Members[2].AppliedIndex = 3_000;
        Assert.Equal(6, await _terminal.RunAsync("cluster status --ok-to-stop n2"));

        _cluster.Members[2].AppliedIndex = 5_000;
        Assert.Equal(0, await _terminal.RunAsync("cluster status --ok-to-stop n2"));

        _cluster.Members[2].TotalFetchBytes = 1;
        Assert.Equal(6, await _terminal.RunAsync("cluster status --ok-to-stop n2"));

        _cluster.Members[2].TotalFetchBytes = 0;
        _cluster.Members[2].Alerts.Add(new Alert { Kind = "DISK_LOW" });
        Assert.Equal(6, await _terminal.RunAsync("cluster status --ok-to-stop n2"));
    }

    [Fact]
    public async Task Ok_to_stop_fails_without_a_leader_or_for_an_unknown_node()
    {
        Assert.Equal(2, await _terminal.RunAsync("cluster status --ok-to-stop n9"));
        MessageAssert.Mentions(_terminal.Error, "n1, n2, n3");

        _cluster.Leader = "";
        Assert.Equal(4, await _terminal.RunAsync("cluster status --ok-to-stop n2"));
    }

    [Fact]
    public async Task The_status_does_not_predict_an_election_that_a_full_disk_prevents()
    {
        _cluster.Leader = "";
        _cluster.Members[1].IsReachable = false;
        _cluster.Members[2].Alerts.Add(new Alert { Kind = "DISK_LOW" });
        Assert.Equal(4, await _terminal.RunAsync("cluster status"));
        Golden.Check(_terminal.Out);
        Assert.Matches("n3 .* BAD DISK", _terminal.Out);
    }

    [Fact]
    public async Task A_node_that_has_not_read_its_directory_shows_no_stats()
    {
        _cluster.FeatureLevel = 0;
        await _terminal.RunAsync("cluster status");
        Golden.Check(_terminal.Out);
    }

    [Fact]
    public async Task The_status_shows_when_the_next_feature_level_takes_effect()
    {
        _cluster.NextFeatureLevel = 2;
        _cluster.NextFeatureLevelAt = Timestamp.FromDateTimeOffset(
            _terminal.Time.GetUtcNow().AddHours(17).AddSeconds(30));
        Assert.Equal(0, await _terminal.RunAsync("cluster status"));
        Golden.Check(_terminal.Out, "17h");

        _cluster.NextFeatureLevelAt = Timestamp.FromDateTimeOffset(_terminal.Time.GetUtcNow());
        Assert.Equal(0, await _terminal.RunAsync("cluster status"));
        Golden.Check(_terminal.Out);
    }

    [Fact]
    public async Task The_status_names_the_command_if_the_upgrade_is_finalized_manually()
    {
        _cluster.NextFeatureLevel = 2;

        Assert.Equal(0, await _terminal.RunAsync("cluster status"));
        Assert.Contains("schedctl cluster finalize", _terminal.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finalize_completes_an_upgrade_immediately()
    {
        Assert.Equal(0, await _terminal.RunAsync("cluster finalize"));
        Assert.Matches("^feature level +2\n$", _terminal.Out);
    }

    private static Member NewMember(string name) =>
        new() { Name = name, NodeId = name, IsReachable = true, CommitIndex = 5_000, AppliedIndex = 4_900 };
}
