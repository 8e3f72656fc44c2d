using System.ComponentModel;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Sched.Tests.Integration.Store;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Metrics;

/// <summary>
/// A private Prometheus that scrapes the nodes every second and loads the rules in <c>deploy</c>, with their durations
/// shortened to seconds. The test is skipped if Prometheus is not installed.
/// </summary>
internal sealed partial class PrometheusServer : IDisposable
{
    /// <summary>The range over which the tests compute rates.</summary>
    public const string Window = "15s";

    private readonly TestDirectory _directory = new();
    private readonly RunningProgram _server;
    private readonly HttpClient _client;

    private PrometheusServer(string[] nodes)
    {
        var rules = File.ReadAllText(Path.Combine(Checkout.Root, "deploy", "alerts.yml"));
        File.WriteAllText(
            Path.Combine(_directory.Path, "alerts.yml"),
            Duration().Replace(rules, "1s").Replace("[3m]", $"[{Window}]", StringComparison.Ordinal));

        // The job name and the target label are those of a typical Kubernetes installation.
        var config = Path.Combine(_directory.Path, "prometheus.yml");
        File.WriteAllText(
            config,
            $$"""
            global: { scrape_interval: 1s, evaluation_interval: 1s }
            rule_files: [alerts.yml]
            scrape_configs:
              - job_name: kubernetes-pods
                static_configs: [{ targets: ["{{string.Join("\", \"", nodes)}}"], labels: { namespace: infra } }]
            """);
        var address = $"127.0.0.1:{Ports.Hold()}";
        _client = new HttpClient { BaseAddress = new Uri($"http://{address}/api/v1/") };
        _server = new RunningProgram("prometheus", [
            $"--config.file={config}", $"--storage.tsdb.path={Path.Combine(_directory.Path, "data")}",
            $"--web.listen-address={address}",
        ]);
    }

    public static async Task<PrometheusServer> StartAsync(params string[] nodes)
    {
        try
        {
            var server = new PrometheusServer(nodes);
            await server._server.WaitForOutputAsync("Server is ready to receive web requests");
            return server;
        }
        catch (Win32Exception)
        {
            Assert.Skip("There is no 'prometheus' on the PATH. Install Debian's package 'prometheus'.");
            throw;
        }
    }

    /// <summary>The values of all series that a query returns, excluding NaN.</summary>
    public async Task<double[]> QueryAsync(string query)
    {
        var answer = await GetAsync($"query?query={Uri.EscapeDataString(query)}");
        return
        [
            .. answer.GetProperty("result").EnumerateArray()
                .Select(static series => double.Parse(
                    series.GetProperty("value")[1].GetString()!, CultureInfo.InvariantCulture))
                .Where(static value => !double.IsNaN(value)),
        ];
    }

    /// <summary>The expression of each alerting rule, by name.</summary>
    public async Task<Dictionary<string, string>> AlertsAsync() =>
        (await GetAsync("rules")).GetProperty("groups").EnumerateArray()
            .SelectMany(static group => group.GetProperty("rules").EnumerateArray())
            .ToDictionary(
                static rule => rule.GetProperty("name").GetString()!,
                static rule => rule.GetProperty("query").GetString()!);

    /// <summary>The annotations of the active alerts, by name.</summary>
    public async Task<ILookup<string, (string Summary, string Command)>> OpenAlertsAsync() =>
        (await GetAsync("alerts")).GetProperty("alerts").EnumerateArray().ToLookup(
            static alert => alert.GetProperty("labels").GetProperty("alertname").GetString()!,
            static alert => (
                alert.GetProperty("annotations").GetProperty("summary").GetString()!,
                alert.GetProperty("annotations").GetProperty("command").GetString()!));

    /// <summary>Suspends the server during an action, so that it scrapes nothing in between.</summary>
    public async Task SuspendDuringAsync(Func<Task> action)
    {
        _server.Signal(UnixSignal.Stop);
        await action();
        _server.Signal(UnixSignal.Continue);
    }

    public void Dispose()
    {
        _server.Dispose();
        _client.Dispose();
        _directory.Dispose();
    }

    private async Task<JsonElement> GetAsync(string path)
    {
        using var answer = await _client.GetAsync(
            new Uri(path, UriKind.Relative), TestContext.Current.CancellationToken);
        var content = await answer.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken);
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {content}");
        return content.GetProperty("data");
    }

    [GeneratedRegex(@"(?<=(for|interval): )\w+$", RegexOptions.Multiline)]
    private static partial Regex Duration();
}
