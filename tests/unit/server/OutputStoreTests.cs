using System.Collections;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Sched.Engine.Applier;
using Sched.Sdk.Internal;
using Sched.Server.Output;
using Sched.Tests.Model;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests sending and storing job output together, over an unreliable connection.</summary>
public sealed class OutputStoreTests : IDisposable
{
    private const int PartBytes = 64 * 1_024;
    private const long Token = 7;

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-output-").FullName;
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2031, 7, 1, 23, 0, 0, TimeSpan.Zero));
    private bool _isDiskLow;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1, 1_000)]
    [InlineData(2, PartBytes)]
    [InlineData(3, PartBytes + 1)]
    [InlineData(4, 2 * PartBytes)]
    [InlineData(5, 3 * PartBytes)]
    [InlineData(6, 1_000_000)]
    [InlineData(7, 5_000_000)]
    public async Task The_first_and_last_bytes_are_kept_despite_lost_messages(int seed, int length)
    {
        var random = new Random(seed);
        var printed = RandomNumberGenerator.GetBytes(length);
        var output = new RunOutput(1, Token);
        var nodes = Enumerable.Range(0, 3).Select(number => NewStore($"n{number}")).ToArray();
        for (var at = 0; at < length;)
        {
            var count = Math.Min(random.Next(1, length / 10), length - at);
            output.Add(printed.AsSpan(at, count));
            at += count;

            // Send to a random node, to simulate a new leader that is ahead of or behind the old one on this output.
            // Sometimes drop the response.
            await SendAsync(output, nodes[random.Next(3)], isAnswered: random.Next(3) > 0);
        }

        while (!await SendAsync(output, nodes[0], isAnswered: true))
        {
            // Repeat until all output is sent.
        }

        // When a node has no more output, try the other nodes, as the leader does.
        var isKept = new BitArray(length);
        for (long at = 0, next = -1; at != next;)
        {
            next = at;
            foreach (var node in Enumerable.Range(0, 3).Select(number => NewStore($"n{number}")))
            {
                var piece = await node.ReadAsync(Token, at);
                Assert.True(piece.Data.Span.SequenceEqual(printed.AsSpan((int)piece.Offset, piece.Data.Length)));
                Enumerable.Range((int)piece.Offset, piece.Data.Length).ToList().ForEach(each => isKept[each] = true);
                at = piece.Offset + piece.Data.Length;
                if (!piece.Data.IsEmpty)
                {
                    break;
                }
            }
        }

        Assert.DoesNotContain(
            Enumerable.Range(0, length), each => !isKept[each] && (each < PartBytes || each >= length - PartBytes));
    }

    [Fact]
    public async Task An_output_stays_in_the_directory_of_its_first_day()
    {
        var store = NewStore("n");
        await AppendAsync(store, Token, 0, 10);
        _time.Advance(TimeSpan.FromHours(2));
        await AppendAsync(store, Token, 10, 10);
        await AppendAsync(store, Token + 1, 0, 10);

        Assert.Equal(
            ["2031-07-02", "2031-07-01"], store.DayDirectories.All.Select(static day => Path.GetFileName(day.Path)));
        Assert.Equal(20, (await ReadAsync(store)).Length);
    }

    [Fact]
    public async Task A_full_disk_drops_output_without_blocking()
    {
        var store = NewStore("n");
        _isDiskLow = true;
        Assert.Equal(10, await AppendAsync(store, Token, 0, 10));
        _isDiskLow = false;
        Assert.Equal(0, await AppendAsync(store, Token, 10, 10));
        Assert.Equal(20, await AppendAsync(store, Token, 0, 20));
    }

    [Fact]
    public async Task The_oldest_days_and_then_the_oldest_files_are_deleted_first()
    {
        var store = NewStore("n");
        for (var day = 0; day < 3; day++)
        {
            for (var i = 1; i <= 4; i++)
            {
                await AppendAsync(store, (day * 10) + i, 0, 4_000);
                var file = Path.Combine(store.DayDirectories.All[0].Path, $"{(day * 10) + i}");
                File.SetLastWriteTimeUtc(file, _time.GetUtcNow().UtcDateTime.AddMinutes(i));
            }

            _time.Advance(TimeSpan.FromDays(1));
        }

        using var host = new EngineHost(new InMemoryJobStore());
        var budget = new OutputBudget(
            store.DayDirectories, host, maxBytes: 3 * 4_096, () => _isDiskLow, NullLogger<OutputBudget>.Instance);
        budget.DeleteOldOutput();

        var last = Assert.Single(store.DayDirectories.All);
        Assert.Equal("2031-07-03", Path.GetFileName(last.Path));
        Assert.Equal(["23", "24"], Directory.GetFiles(last.Path).Select(static path => Path.GetFileName(path)).Order());
        Assert.Equal(2 * 4_096, last.UsedBytes);

        _isDiskLow = true;
        budget.DeleteOldOutput();
        Assert.Empty(Directory.GetFiles(last.Path));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(100, 10)]
    public async Task A_piece_that_stores_nothing_leaves_no_file(long offset, int count)
    {
        Assert.Equal(0, await AppendAsync(NewStore("n1"), Token, offset, count));

        Assert.Empty(Directory.GetFiles(_directory, "*", SearchOption.AllDirectories));
    }

    private OutputStore NewStore(string name) => new(
        Path.Combine(_directory, name), () => _isDiskLow, _time, NullLogger<OutputStore>.Instance);

    private static async Task<long> AppendAsync(OutputStore store, long token, long offset, int count) =>
        Assert.Single(await store.AppendAsync([new OutputPiece
        {
            FencingToken = token,
            Offset = offset,
            Data = Google.Protobuf.ByteString.CopyFrom(new byte[count]),
        }]));

    // Returns whether everything was sent.
    private static async Task<bool> SendAsync(RunOutput output, OutputStore store, bool isAnswered)
    {
        if (output.Next() is not { } piece)
        {
            return true;
        }

        var length = Assert.Single(await store.AppendAsync([piece]));
        return isAnswered && output.Acknowledge(length);
    }

    private static async Task<byte[]> ReadAsync(OutputStore store)
    {
        var read = new List<byte>();
        for (var offset = 0L; await store.ReadAsync(Token, offset) is { Data.IsEmpty: false } piece;)
        {
            Assert.Equal(offset, piece.Offset - piece.Skipped);
            read.AddRange(piece.Data.Span);
            offset = piece.Offset + piece.Data.Length;
        }

        return [.. read];
    }
}
