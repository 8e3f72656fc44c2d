using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Several development nodes on one machine.</summary>
public sealed class DevPortTests
{
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Nodes_started_concurrently_pick_distinct_ports()
    {
        RunningProgram[] nodes = [.. Enumerable.Range(0, 4).Select(static _ => new RunningProgram(
            Checkout.Schedd, ["--dev"]))];
        try
        {
            var pages = await Task.WhenAll(nodes.Select(static node => node.WaitForOutputAfterAsync("curl ")));

            Assert.Equal(nodes.Length, pages.Distinct().Count());
        }
        finally
        {
            Array.ForEach(nodes, static node => node.Dispose());
        }
    }
}
