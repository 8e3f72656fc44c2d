using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Health;
using Sched.Server.Monitors;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Repeated crashes raise an alert, and clean restarts do not.</summary>
public sealed class RestartMonitorTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-restarts-").FullName;
    private readonly FakeTimeProvider _time = new();
    private NodeAlerts _alerts = null!;

    private bool IsRaised => _alerts.IsFiring(NodeAlerts.NodeRestarting);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Three_crashes_raise_the_alert_until_the_first_is_an_hour_old()
    {
        Start();
        Start();
        Start();
        Assert.False(IsRaised);
        Start().RecordCleanStop();
        Assert.True(IsRaised);

        var monitor = Start();
        monitor.ResolveAlertIfStable();
        Assert.True(IsRaised);
        _time.Advance(TimeSpan.FromMinutes(30));
        monitor.ResolveAlertIfStable();
        Assert.False(IsRaised);
    }

    [Fact]
    public void Clean_restarts_and_a_corrupt_file_raise_no_alert()
    {
        File.WriteAllText(Path.Combine(_directory, "restarts.json"), "\0\0\nx\n\n");
        for (var i = 0; i < 5; i++)
        {
            Start().RecordCleanStop();
            Assert.False(IsRaised);
        }
    }

    private RestartMonitor Start()
    {
        _time.Advance(TimeSpan.FromMinutes(10));
        _alerts = new NodeAlerts("n1", _time, NullLogger.Instance);
        var monitor = new RestartMonitor(_directory, _alerts, _time, NullLogger.Instance);
        monitor.RecordStart();
        return monitor;
    }
}
