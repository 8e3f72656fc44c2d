using System.Diagnostics;
using System.Text.Json;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Peers.Systems;

/// <summary>
/// A scheduler whose client library and workers run in a separate driver process; see <see cref="DriverRequest"/>.
/// </summary>
internal abstract class DriverSystem : ISystemUnderTest
{
    protected const string NoCoalescing =
        "The client library already sends one request per job; see the first workload.";

    protected const string NoFailover =
        "The database has one node here. Its failover depends on separate tools, such as Patroni or Redis Sentinel.";

    private Process? _driver;

    /// <summary>The path of the executable built from bench/drivers.</summary>
    protected static string DotnetDriver =>
        Path.Combine(Checkout.Root, "artifacts", "bin", "Drivers", Checkout.Configuration, "Sched.Drivers");

    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        var command = await StartServersAsync(cancellation);
        _driver = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        });
        return await CallAsync<string>(new("version"), cancellation);
    }

    public Task<int> SubmitAsync(Submission load, CancellationToken cancellation) =>
        CallAsync<int>(new("submit", load), cancellation);

    public Task<SubmitStats> TimeSubmitsAsync(Submission load, CancellationToken cancellation) =>
        CallAsync<SubmitStats>(new("time", load), cancellation);

    public Task<long> CountUnfinishedAsync(CancellationToken cancellation) =>
        CallAsync<long>(new("count"), cancellation);

    public Task StartWorkersAsync(CancellationToken cancellation) => CallAsync<bool>(new("work"), cancellation);

    public Task ConsumeAsync(int jobs, CancellationToken cancellation) =>
        CallAsync<bool>(new("wait", Count: jobs), cancellation);

    public Task<StartStats?> TakeStartsAsync(DueWindow? window, CancellationToken cancellation) =>
        CallAsync<StartStats?>(new("starts", Window: window), cancellation);

    public Task PutSchedulesAsync(int count, DateTimeOffset first, CancellationToken cancellation) =>
        CallAsync<bool>(new("schedule", Count: count, DueMs: first.ToUnixTimeMilliseconds()), cancellation);

    public virtual Task KillLeaderAsync(CancellationToken cancellation) => throw new NotSupportedException();

    public async ValueTask DisposeAsync()
    {
        if (_driver is not null)
        {
            _driver.Kill();
            await _driver.WaitForExitAsync();
            _driver.Dispose();
        }

        await StopServersAsync();
    }

    /// <summary>Starts the servers and returns the driver's command line.</summary>
    protected abstract Task<string[]> StartServersAsync(CancellationToken cancellation);

    protected abstract Task StopServersAsync();

    private async Task<T> CallAsync<T>(DriverRequest request, CancellationToken cancellation)
    {
        await _driver!.StandardInput.WriteLineAsync(JsonSerializer.Serialize(request, JsonSerializerOptions.Web));
        var response = await _driver.StandardOutput.ReadLineAsync(cancellation)
            ?? throw new InvalidOperationException($"The driver exited during '{request.Operation}'; see its error.");
        return JsonSerializer.Deserialize<T>(response, JsonSerializerOptions.Web)!;
    }
}
