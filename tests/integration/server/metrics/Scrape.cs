using System.Globalization;
using Xunit;

namespace Sched.Tests.Integration.Metrics;

/// <summary>One response of a node's <c>/metrics</c>.</summary>
internal sealed class Scrape(string[] lines)
{
    private static readonly HttpClient Http = new();

    /// <summary>Each sample, as its name followed by its labels and its value.</summary>
    public IEnumerable<string> Samples => lines.Where(static line => !line.StartsWith('#'));

    /// <summary>The name of each metric, whether or not it has samples.</summary>
    public IEnumerable<string> Names =>
        lines.Where(static line => line.StartsWith("# TYPE", StringComparison.Ordinal))
            .Select(static line => line.Split(' ')[2]);

    public static async Task<Scrape> OfAsync(string address) => new(
        (await Http.GetStringAsync(new Uri($"http://{address}/metrics"), TestContext.Current.CancellationToken))
        .Split('\n', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>The values of a metric's samples that have all the given label values.</summary>
    public double[] Values(string name, params string[] labelValues) =>
    [
        .. Samples
            .Where(sample => sample.StartsWith($"{name}{{", StringComparison.Ordinal)
                && labelValues.All(value => sample.Contains($"=\"{value}\"", StringComparison.Ordinal)))
            .Select(static sample => double.Parse(sample.Split(' ')[^1], CultureInfo.InvariantCulture)),
    ];

    public double Value(string name, params string[] labelValues) => Assert.Single(Values(name, labelValues));
}
