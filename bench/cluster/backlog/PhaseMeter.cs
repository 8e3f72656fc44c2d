using System.Globalization;
using Sched.JepsenStyle.Cluster;

namespace Sched.ClusterBench.Backlog;

/// <summary>Measures the nodes' memory and disk traffic during one phase, also across a restart.</summary>
internal sealed class PhaseMeter
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);

    private readonly LocalNode[] _nodes;
    private readonly long[] _peakMemoryBytes;
    private readonly Dictionary<int, ProcessTraffic> _trafficByProcess = [];

    public PhaseMeter(LocalNode[] nodes)
    {
        (_nodes, _peakMemoryBytes) = (nodes, new long[nodes.Length]);
        Sample(isFirst: true);
    }

    public long[] PeakMemoryMb => [.. _peakMemoryBytes.Select(static bytes => bytes >> 20)];

    public long[] WrittenMb => SumMb(static traffic => traffic.Last.Written - traffic.First.Written);

    /// <summary>The reads that reached the disk, so without hits in the page cache.</summary>
    public long[] ReadMb => SumMb(static traffic => traffic.Last.Read - traffic.First.Read);

    public async Task SampleUntilAsync(Task end)
    {
        while (await Task.WhenAny(end, Task.Delay(SampleInterval)) != end)
        {
            Sample(isFirst: false);
        }

        await end;
    }

    private static Traffic ReadTraffic(int process)
    {
        var counters = File.ReadLines($"/proc/{process}/io").Select(static line => line.Split(':')).ToDictionary(
            static words => words[0], static words => long.Parse(words[1], CultureInfo.InvariantCulture));
        return new Traffic(counters["read_bytes"], counters["write_bytes"]);
    }

    private long[] SumMb(Func<ProcessTraffic, long> getBytes) =>
        [.. _nodes.Select(node => _trafficByProcess.Values.Where(each => each.Node == node).Sum(getBytes) >> 20)];

    private void Sample(bool isFirst)
    {
        foreach (var (i, node) in _nodes.Index())
        {
            try
            {
                var (process, now) = (node.ProcessId, ReadTraffic(node.ProcessId));
                var first = isFirst ? now : _trafficByProcess.GetValueOrDefault(process)?.First ?? default;
                _peakMemoryBytes[i] = Math.Max(_peakMemoryBytes[i], ProcessMemory.Of(process).Anonymous);
                _trafficByProcess[process] = new ProcessTraffic(node, first, now);
            }
            catch (Exception e) when (e is IOException or InvalidOperationException)
            {
                // The node is down, or is being killed or restarted.
            }
        }
    }

    private readonly record struct Traffic(long Read, long Written);

    private sealed record ProcessTraffic(LocalNode Node, Traffic First, Traffic Last);
}
