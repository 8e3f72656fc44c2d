using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Storage of job output.</summary>
[Collection(nameof(OneNode))]
public sealed class OutputTests(OneNode shared)
{
    private const int PartBytes = 64 * 1_024;
    private const int MaxSlots = 100;
    private const int BytesPerWrite = 1_000;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public Task Output_is_intact_after_the_leader_is_killed_mid_line() =>
        KillWhilePrintingAsync(jobs: 20, bytes: 300_000, submits: 0);

    [Fact]
    [Trait("Category", "Scheduled")]
    public Task Large_output_under_load_is_intact_after_the_leader_is_killed() =>
        KillWhilePrintingAsync(jobs: 300, bytes: 1_000_000, submits: 20_000);

    [Fact]
    public async Task A_worker_can_write_output_only_for_its_own_active_leases()
    {
        var (node, hello) = (shared.Node, new Hello { Queues = { "output" } });
        using var worker = await TestWorker.OpenAsync(node, hello);
        using var other = await TestWorker.OpenAsync(node, hello);
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        await node.Api.SubmitAsync(new JobSpec { Id = "output-1", Type = "t", Queue = "output" });
        var leases = await worker.LeasesAsync();
        var (run, token) = (leases.Leases[0].JobSeq, TestWorker.TokenOf(leases, 0));

        Assert.Equal(5, await node.Api.SendOutputAsync(worker.Session, run, token, "hello"));
        Assert.Equal(-1, await node.Api.SendOutputAsync(other.Session, run, token, "not mine"));
        Assert.Equal(-1, await node.Api.SendOutputAsync(worker.Session, run, token + 1, "unknown"));
        Assert.Equal(5, await node.Api.SendOutputAsync(worker.Session, run, token, "again"));
        Assert.Equal("hello", await node.Api.GetOutputAsync("output-1"));
        Assert.Equal("lo", await node.Api.GetOutputAsync("output-1", offset: 3));

        Assert.Empty(await worker.AckAsync(leases, AckKind.AckSuccess));
        Assert.Equal(-1, await node.Api.SendOutputAsync(worker.Session, run, token, "hello, late"));
        Assert.Equal("hello", await node.Api.GetOutputAsync("output-1"));
        await node.Api.DeleteJobsAsync("output-1");
        Assert.Equal("", await node.Api.GetOutputAsync("output-1"));
    }

    [SuppressMessage("Reliability", "CA2025", Justification = "The submits end before the client is disposed.")]
    private static async Task KillWhilePrintingAsync(int jobs, int bytes, int submits)
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        string[] endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")];
        using var client = new SchedClient(new SchedClientOptions { Endpoints = endpoints });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var (slots, half, killed) = (Math.Min(jobs, MaxSlots), 0, new TaskCompletionSource());
        var allHalf = new TaskCompletionSource();
        var options = new JobWorkerOptions { Endpoints = endpoints, Slots = slots, Logger = NullLogger.Instance };
        var working = new JobWorker(options, async (job, _) =>
        {
            var text = TextOf(job.Id, bytes);
            Print(job, text.AsSpan(0, bytes / 2));
            if (Interlocked.Increment(ref half) == slots)
            {
                allHalf.TrySetResult();
            }

            await killed.Task;
            Print(job, text.AsSpan(bytes / 2));
            return JobResult.Success();
        }).RunAsync(stop.Token);
        string[] ids = [.. Enumerable.Range(0, jobs).Select(static number => $"print-{number}")];
        await client.SubmitManyAsync(
            [.. ids.Select(static id => new JobRequest { Type = "print", Id = id })], stop.Token);
        var submitting = SubmitAsync(client, submits);
        await allHalf.Task.WaitAsync(TimeSpan.FromMinutes(1), stop.Token);

        leader.Process.Kill();
        killed.SetResult();

        foreach (var id in ids)
        {
            await Eventually.HoldsAsync(() => HasSucceededAsync(client, id), $"{id} succeeds at once");
            Assert.Equal(HashOf(KeptOf(TextOf(id, bytes))), HashOf(await ReadAsync(client, id)));
        }

        await submitting;
        await stop.CancelAsync();
        await working;
    }

    // Lines of varying length, so that line breaks do not align with writes.
    private static byte[] TextOf(string id, int bytes)
    {
        var text = new StringBuilder();
        for (var line = 0; text.Length < bytes; line++)
        {
            text.Append(id).Append(": line ").Append(line).Append('.', line % 70).Append('\n');
        }

        return Encoding.ASCII.GetBytes(text.ToString(0, bytes));
    }

    private static void Print(JobContext job, ReadOnlySpan<byte> text)
    {
        for (; !text.IsEmpty; text = text[Math.Min(BytesPerWrite, text.Length)..])
        {
            job.Print(text[..Math.Min(BytesPerWrite, text.Length)]);
        }
    }

    private static async Task SubmitAsync(SchedClient client, int count)
    {
        var later = new JobRequest { Type = "later", Queue = "later", Delay = TimeSpan.FromHours(1) };
        foreach (var part in Enumerable.Repeat(later, count).Chunk(100))
        {
            await Task.WhenAll(part.Select(job => client.SubmitAsync(job, Stop)));
        }
    }

    private static async Task<bool> HasSucceededAsync(SchedClient client, string id) =>
        await client.GetAsync(id, Stop) is { State: Sdk.JobState.Succeeded, Attempts: 1 };

    private static byte[] KeptOf(byte[] text) => [.. text.AsSpan(0, PartBytes), .. text.AsSpan(^PartBytes..)];

    // Reads the head and tail of the output. Ignores the middle, because a new leader may still have part of it.
    private static async Task<byte[]> ReadAsync(SchedClient client, string id)
    {
        var (first, last) = (new List<byte>(), new List<byte>());
        for (var at = 0L; await client.GetOutputAsync(id, 0, at, Stop) is { Data.IsEmpty: false } part;)
        {
            if (part.Offset > at)
            {
                last.Clear();
            }

            (part.Offset < PartBytes ? first : last).AddRange(part.Data.Span);
            at = part.NextOffset;
        }

        return [.. first, .. last[^Math.Min(last.Count, PartBytes)..]];
    }

    private static string HashOf(byte[] bytes) => Convert.ToHexString(SHA256.HashData(bytes));
}
