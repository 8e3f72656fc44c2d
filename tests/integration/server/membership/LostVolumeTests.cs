using Sched.Tests.Integration.Metrics;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The commands of docs/operate/kubernetes.md, on processes that have the Helm chart's settings.</summary>
public sealed class LostVolumeTests : IDisposable
{
    private readonly ScheddCluster _cluster = new(3);
    private readonly string[] _settings;

    public LostVolumeTests() =>
        _settings = [.. _cluster.Members, "--reset-when-removed", "--secret-file", _cluster.MakeSecret("secret")];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Only_the_first_member_creates_a_cluster_and_only_when_all_members_are_empty()
    {
        var (first, second, third) = (_cluster[0], _cluster[1], _cluster[2]);
        await StartEmptyAsync(first, second);
        await InitIsRejectedAsync(first);

        await StartEmptyAsync(third);
        await InitIsRejectedAsync(second);
        await InstallAsync();

        // The only member with data is down, and then running without a quorum.
        third.Process.Kill();
        await StartEmptyAsync(first, second);
        await InitIsRejectedAsync(first);
        third.Start(_settings);
        await third.Process.LogsAsync(LogEvent.NodeStarted);
        await InitIsRejectedAsync(first);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_survivor_of_two_lost_volumes_brings_back_its_jobs_and_names_the_old_cluster()
    {
        var survivor = _cluster[2];
        await StartEmptyAsync(_cluster.Nodes);
        await InstallAsync();
        var oldId = survivor.ReadClusterId();
        await _cluster.LeadAsync(survivor.Name);
        await Eventually.HoldsAsync(async () => await survivor.SubmitAsync("kept") is null, "a job is accepted");
        await StartEmptyAsync(_cluster[0], _cluster[1]);
        Array.ForEach(_cluster.Nodes, static node => node.Process.Kill());

        // Naming the wrong node must fail, because the next step deletes all other volumes. A repetition is harmless.
        Assert.Equal(1, await ForceQuorumAsync(_cluster[0]));
        Assert.Equal(0, await ForceQuorumAsync(survivor));
        Assert.Equal(0, await ForceQuorumAsync(survivor));

        survivor.Start(_settings);
        await StartEmptyAsync(_cluster[0], _cluster[1]);
        await Eventually.HoldsAsync(async () => (await RunAsync(survivor, "status")).ExitCode == 0, "it leads");
        await SucceedsAsync(survivor, "add", "n1", "n2", "n3");

        await _cluster.LeadAsync("n1");
        Assert.True(await _cluster[0].HasAsync("kept"));
        Assert.NotEqual(oldId, survivor.ReadClusterId());
        Assert.Equal(1, (await Scrape.OfAsync(survivor.Address)).Value("sched_cluster_info", oldId));
    }

    private static async Task<int> ForceQuorumAsync(ScheddNode node) =>
        (await ScheddProcess.RunAsync("force-quorum", "--accept-loss", "--data-dir", node.Directory)).Code;

    private static async Task InitIsRejectedAsync(ScheddNode node) =>
        Assert.Contains("CANNOT_JOIN", (await RunAsync(node, "init")).Error, StringComparison.Ordinal);

    private static async Task SucceedsAsync(ScheddNode node, params string[] arguments)
    {
        var end = await RunAsync(node, arguments);
        Assert.True(end.ExitCode == 0, $"{end.Text}\n{node.Process.Text}");
    }

    private static async Task<ProcessResult> RunAsync(ScheddNode node, params string[] arguments)
    {
        using var program = new RunningProgram(
            Checkout.Schedctl, ["--socket", Path.Combine(node.Directory, "admin.sock"), "cluster", .. arguments]);
        return await program.EndAsync();
    }

    private async Task InstallAsync()
    {
        await Eventually.HoldsAsync(async () => (await RunAsync(_cluster[0], "init")).ExitCode == 0, "init succeeds");
        await SucceedsAsync(_cluster[0], "add", "n2", "n3");
    }

    private async Task StartEmptyAsync(params ScheddNode[] nodes)
    {
        Array.ForEach(nodes, static node => node.Kill());
        foreach (var node in nodes)
        {
            Directory.CreateDirectory(node.Directory).Delete(recursive: true);
            node.Start(_settings);
        }

        await Task.WhenAll(nodes.Select(static node => node.Process.LogsAsync(LogEvent.WaitingToBeAdded)));
    }
}
