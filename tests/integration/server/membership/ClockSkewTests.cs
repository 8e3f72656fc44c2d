using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Clusters that start with skewed clocks or after a long outage.</summary>
public sealed class ClockSkewTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly ScheddCluster _cluster = new(3);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task An_operator_confirms_the_majoritys_time_not_the_leaders()
    {
        await StartAsync("--bootstrap");
        await SubmitAsync("next-week", 8 * Day);
        await SubmitAsync("next-year", 365 * Day);
        await StopAsync();
        Set(_cluster[0], 739 * Day);
        Set(_cluster[1], 9 * Day);
        Set(_cluster[2], 9 * Day);
        await StartAsync();
        await _cluster.LeadAsync("n1");
        var api = _cluster[0].Api;
        await Eventually.HoldsAsync(
            async () => (await api.GetClusterAsync()).UntrustedClockJump is not null, "the leader knows the clocks");

        var shown = await api.AcceptTimeAsync(clock: null);
        Assert.Equal(9, Math.Round((shown.NodesClock - Now).ToTimeSpan().TotalDays, 2));
        Assert.Equal(0, Math.Round((shown.Clock - Now).ToTimeSpan().TotalDays, 2));
        Assert.Equal(1, shown.DueJobs);
        var wrong = shown.NodesClock + Duration.FromTimeSpan(730 * Day);
        Assert.Equal("NO_CLOCK_QUORUM", (await Rejection.OfAsync(api.AcceptTimeAsync(wrong))).Reason);
        var accepted = await api.AcceptTimeAsync(shown.NodesClock);

        Assert.Equal(9, Math.Round((accepted.Clock - Now).ToTimeSpan().TotalDays, 2));
        await Eventually.HoldsAsync(
            async () => (await api.GetAsync("next-week")).State == JobState.Ready, "the job is due");
        Assert.Equal(JobState.Scheduled, (await api.GetAsync("next-year")).State);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_time_confirmed_by_mistake_can_be_rewound()
    {
        await StartAsync("--bootstrap");
        await SubmitAsync("next-year", 365 * Day);
        Array.ForEach(_cluster.Nodes, static node => Set(node, 730 * Day));
        var api = (await _cluster.LeaderAsync()).Api;
        await AcceptAsync(api, 730 * Day);
        await Eventually.HoldsAsync(
            async () => (await api.GetAsync("next-year")).State == JobState.Ready, "the job is due");
        await Eventually.HoldsAsync(
            async () => await api.AcceptTimeAsync(clock: null) is var shown
                && (shown.NodesClock - shown.Clock).ToTimeSpan() < TimeSpan.FromSeconds(1),
            "no further jump is due");
        await SubmitAsync("in-a-while", TimeSpan.FromSeconds(30));

        Array.ForEach(_cluster.Nodes, static node => Set(node, TimeSpan.Zero));
        await Eventually.HoldsAsync(
            async () => (await api.GetClusterAsync()).Members.Single(static member => member.IsLeader).Alerts
                .Any(static alert => alert.Kind == "CLUSTER_TIME_AHEAD"),
            "the leader compares the clocks");

        // For a few seconds after the clocks change, the leader may still convert due times with the old offset.
        var (id, tries) = ("", 0);
        await Eventually.HoldsAsync(
            async () =>
            {
                id = $"try-{++tries}";
                var due = Now + Duration.FromTimeSpan(TimeSpan.FromHours(1));
                await api.SubmitAsync(new JobSpec { Id = id, Type = "t", Due = due });
                return (await api.GetAsync(id)).State == JobState.Scheduled;
            },
            "dates count from the right time");
        await AcceptAsync(api, TimeSpan.Zero);
        Assert.Equal(JobState.Scheduled, (await api.GetAsync(id)).State);
        await Eventually.HoldsAsync(
            async () => (await api.GetAsync("next-year")).State == JobState.Scheduled, "the job waits for its date");
        var delayed = await api.GetAsync("in-a-while");
        Assert.Equal(JobState.Scheduled, delayed.State);
        Assert.InRange((delayed.DueAt - Now).ToTimeSpan().TotalSeconds, -2, 33);

        // A new leader must keep the corrected time and not go back to the wrong one.
        await _cluster.LeadAsync(_cluster.Nodes.First(node => node.Api != api).Name);
        api = (await _cluster.LeaderAsync()).Api;
        await KnowsClocksAsync(api, TimeSpan.Zero);
        await SubmitAsync("soon", TimeSpan.FromSeconds(1));
        await Eventually.HoldsAsync(async () => (await api.GetAsync("soon")).State == JobState.Ready, "time goes on");
        Assert.Equal(JobState.Scheduled, (await api.GetAsync("next-year")).State);
        Assert.InRange((Now - (await api.AcceptTimeAsync(clock: null)).Clock).ToTimeSpan().TotalSeconds, -2, 2);
        await Eventually.HoldsAsync(
            async () => (await api.GetAsync("in-a-while")).State == JobState.Ready, "the delay is over");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_cluster_formed_with_wrong_clocks_can_be_rewound()
    {
        Array.ForEach(_cluster.Nodes, static node => Set(node, 30 * Day));
        await StartAsync("--bootstrap");
        Array.ForEach(_cluster.Nodes, static node => Set(node, TimeSpan.Zero));

        var api = (await _cluster.LeaderAsync()).Api;
        await AcceptAsync(api, TimeSpan.Zero);

        await SubmitAsync("soon", TimeSpan.FromSeconds(1));
        await Eventually.HoldsAsync(async () => (await api.GetAsync("soon")).State == JobState.Ready, "time goes on");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Clocks_corrected_soon_after_startup_cause_no_early_runs()
    {
        await StartAsync("--bootstrap");
        await SubmitAsync("in-an-hour", TimeSpan.FromHours(1));
        await StopAsync();
        Array.ForEach(_cluster.Nodes, static node => Set(node, TimeSpan.FromHours(5)));
        await StartAsync();

        // Give the leader time to see the wrong clocks before correcting them. It checks the clocks every two seconds.
        var api = (await _cluster.LeaderAsync()).Api;
        await Eventually.PassesAsync(TimeSpan.FromSeconds(5));
        Array.ForEach(_cluster.Nodes, static node => Set(node, TimeSpan.Zero));
        await Eventually.HoldsAsync(
            async () => Math.Abs(((await api.AcceptTimeAsync(clock: null)).Clock - Now).ToTimeSpan().TotalSeconds) < 1,
            "the cluster's time is right");

        Assert.Equal(JobState.Scheduled, (await api.GetAsync("in-an-hour")).State);
        await SubmitAsync("soon", TimeSpan.FromSeconds(1));
        await Eventually.HoldsAsync(async () => (await api.GetAsync("soon")).State == JobState.Ready, "time goes on");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_delay_is_exact_after_an_eight_hour_outage()
    {
        Array.ForEach(_cluster.Nodes, static node => Set(node, TimeSpan.FromHours(-8)));
        await StartAsync("--bootstrap");
        await StopAsync();
        Array.ForEach(_cluster.Nodes, static node => Set(node, TimeSpan.Zero));
        await StartAsync();
        await Eventually.PassesAsync(TimeSpan.FromSeconds(5));

        // Cluster time stays eight hours behind until the nodes' clocks have agreed for a minute.
        var delay = TimeSpan.FromSeconds(80);
        await SubmitAsync("delayed", delay);
        var api = (await _cluster.LeaderAsync()).Api;
        Assert.InRange((Now - (await api.AcceptTimeAsync(clock: null)).Clock).ToTimeSpan().TotalHours, 7.9, 8.1);
        await Eventually.PassesAsync(delay - TimeSpan.FromSeconds(5));
        Assert.Equal(JobState.Scheduled, (await api.GetAsync("delayed")).State);
        Assert.InRange((Now - (await api.AcceptTimeAsync(clock: null)).Clock).ToTimeSpan().TotalSeconds, -1, 1);
        await Eventually.PassesAsync(TimeSpan.FromSeconds(6));
        Assert.Equal(JobState.Ready, (await api.GetAsync("delayed")).State);
    }

    private static Timestamp Now => DateTimeOffset.UtcNow.ToTimestamp();

    private async Task StartAsync(params string[] more)
    {
        foreach (var node in _cluster.Nodes)
        {
            node.InjectFault("SCHED_TEST_CLOCK", ClockOf(node));
            if (!File.Exists(ClockOf(node)))
            {
                Set(node, TimeSpan.Zero);
            }

            node.Start([.. _cluster.Members, .. more]);
        }

        await _cluster.LeaderAsync();
    }

    private async Task StopAsync()
    {
        Array.ForEach(_cluster.Nodes, static node => node.Process.Signal(UnixSignal.Terminate));
        await Task.WhenAll(_cluster.Nodes.Select(static node => node.Process.EndAsync()));
    }

    private static async Task AcceptAsync(Api api, TimeSpan error)
    {
        var shown = await KnowsClocksAsync(api, error);
        var accepted = await api.AcceptTimeAsync(shown.NodesClock);
        Assert.Equal(error.TotalMinutes, (accepted.Clock - Now).ToTimeSpan().TotalMinutes, 1.0);
    }

    // Waits until the leader reports the given clock error. The leader checks the clocks only every two seconds, so it
    // may briefly keep computing due times from the old time.
    private static async Task<AcceptTimeResponse> KnowsClocksAsync(Api api, TimeSpan error)
    {
        AcceptTimeResponse shown = new();
        await Eventually.HoldsAsync(
            async () =>
            {
                shown = await api.AcceptTimeAsync(clock: null);
                return Math.Abs((shown.NodesClock - Now).ToTimeSpan().TotalMinutes - error.TotalMinutes) < 1;
            },
            "the leader knows the clocks");
        return shown;
    }

    private async Task SubmitAsync(string id, TimeSpan delay) => await (await _cluster.LeaderAsync()).Api.SubmitAsync(
        new JobSpec { Id = id, Type = "t", Delay = Duration.FromTimeSpan(delay) });

    private static string ClockOf(ScheddNode node) => node.Directory + ".clock";

    // Sets the offset of a node's test clock. Replaces the offset file atomically, because the node may read it at any
    // time.
    private static void Set(ScheddNode node, TimeSpan error)
    {
        File.WriteAllText(ClockOf(node) + ".new", error.TotalSeconds.ToString(CultureInfo.InvariantCulture));
        File.Move(ClockOf(node) + ".new", ClockOf(node), overwrite: true);
    }
}
