using System.Collections.Concurrent;
using Sched.JepsenStyle.Cluster;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Soak;

/// <summary>Samples the nodes and the load, and prints a sample once a minute.</summary>
internal sealed class Sampler(
    HarnessRun harness, IReadOnlyList<NodeProcess> nodes, SoakClient client, ConcurrentQueue<long> latenciesUs,
    SampleFile samples)
{
    public async Task RunAsync(SoakPlan plan, CancellationToken cancellation)
    {
        var (finished, at) = (client.FinishedJobs, samples.Elapsed);
        latenciesUs.Clear();
        using var timer = new PeriodicTimer(plan.SampleInterval);
        while (at < plan.Duration && await timer.WaitForNextTickAsync(cancellation))
        {
            var (finishedBefore, before) = (finished, at);
            (finished, at) = (client.FinishedJobs, samples.Elapsed);
            var rate = (finished - finishedBefore) / (at - before).TotalSeconds;
            samples.Write(Metric.Throughput, "all", rate);
            string[] parts = [$"{finished} jobs, {rate:F0}/s", SampleLatency(), .. nodes.Select(SampleNode)];
            if ((int)at.TotalMinutes > (int)before.TotalMinutes)
            {
                harness.Say($"Minute {(int)at.TotalMinutes} of {plan.Minutes}: {string.Join("; ", parts)}.");
            }
        }
    }

    private string SampleLatency()
    {
        var taken = new List<long>();
        while (latenciesUs.TryDequeue(out var latencyUs))
        {
            taken.Add(latencyUs);
        }

        if (taken.Count == 0)
        {
            return "no job started";
        }

        long[] sortedUs = [.. taken.Order()];
        samples.Write(Metric.StartLatency, "p50", Percentile.Ms(sortedUs, 50));
        samples.Write(Metric.StartLatency, "p99", Percentile.Ms(sortedUs, 99));
        return $"p99 start latency {Percentile.Ms(sortedUs, 99):F0} ms";
    }

    private string SampleNode(NodeProcess node)
    {
        if (ReadUsage(node) is not { } usage)
        {
            return $"{node.Name} is down";
        }

        var (memoryMb, diskMb) = (usage.AnonymousBytes >> 20, usage.DiskBytes >> 20);
        samples.Write(Metric.Memory, node.Name, memoryMb);
        samples.Write(Metric.Disk, node.Name, diskMb);
        samples.Write(Metric.FileDescriptors, node.Name, usage.FileDescriptors);
        samples.Write(Metric.Threads, node.Name, usage.Threads);
        return $"{node.Name} memory {memoryMb} MB, disk {diskMb} MB";
    }

    private static NodeUsage? ReadUsage(NodeProcess node)
    {
        try
        {
            return node.IsRunning ? new NodeMeter(node).Read() : null;
        }
        catch (SystemException)
        {
            // The node was killed during the read.
            return null;
        }
    }
}
