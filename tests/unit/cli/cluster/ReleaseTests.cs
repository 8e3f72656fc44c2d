using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>cluster resume</c> shows what may run twice and asks for confirmation.</summary>
public sealed class ReleaseTests
{
    private static readonly DateTimeOffset Now = new(2027, 1, 15, 8, 0, 0, TimeSpan.Zero);

    private readonly List<ResumeClusterRequest> _requests = [];

    [Theory]
    [InlineData("cluster resume", "n\n", 1)]
    [InlineData("cluster resume", "", 2)]
    public async Task Without_confirmation_the_cluster_stays_paused(string line, string input, int exitCode)
    {
        var terminal = NewTerminal(input, isPaused: true);

        Assert.Equal(exitCode, await terminal.RunAsync(line));

        Golden.Check(terminal.Error, "1,234|1");
        Assert.Null(Assert.Single(_requests).Clock);
    }

    [Theory]
    [InlineData("cluster resume", "y\n")]
    [InlineData("cluster resume --yes", "")]
    public async Task It_confirms_the_time_that_was_shown(string line, string input)
    {
        var terminal = NewTerminal(input, isPaused: true);

        Assert.Equal(0, await terminal.RunAsync(line));

        Assert.Equal(2, _requests.Count);
        Assert.InRange(_requests[1].Clock.ToDateTimeOffset() - Now, TimeSpan.Zero, TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_running_cluster_is_left_unchanged()
    {
        var terminal = NewTerminal("", isPaused: false);

        Assert.Equal(1, await terminal.RunAsync("cluster resume --yes"));

        Golden.Check(terminal.Error);
        Assert.Null(Assert.Single(_requests).Clock);
    }

    [Theory]
    [InlineData("cluster resume", false)]
    [InlineData("cluster resume --yes", true)]
    public async Task A_maintenance_pause_ends_only_if_no_restore_is_waiting(string line, bool isRestored)
    {
        var terminal = NewTerminal("", isRestored, new MaintenancePause { Note = "ticket 17" });

        Assert.Equal(0, await terminal.RunAsync(line));

        Assert.Equal(isRestored ? 2 : 1, _requests.Count);
        Assert.DoesNotContain(_requests, static request => request.Maintenance);
        Assert.Equal(isRestored, terminal.Out.Contains("ticket 17", StringComparison.Ordinal));
    }

    private Terminal NewTerminal(string input, bool isPaused, MaintenancePause? maintenance = null)
    {
        var terminal = new Terminal { Input = input, HasPerson = input.Length > 0 };
        terminal.Cluster.Serve = request =>
        {
            _requests.Add(request.Request<ResumeClusterRequest>());
            return new ResumeClusterResponse
            {
                IsPaused = isPaused,
                Clock = Now.AddDays(-1).ToTimestamp(),
                NodesClock = Now.ToTimestamp(),
                OverdueJobs = 1234,
                LeasedJobs = 1,
                MaintenancePause = maintenance,
            };
        };
        return terminal;
    }
}
