using System.Buffers;
using System.IO.Pipelines;
using Sched.Server.Http;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests how the end of an HTTP/2 response is found in a connection's output.</summary>
public sealed class ConnectionWriterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1_000)]
    public void Only_an_end_flag_or_a_reset_ends_a_stream_however_the_frames_are_split(int pieceBytes)
    {
        var pipe = new Pipe();
        var writer = new ConnectionWriter(
            new Transport(pipe.Reader, pipe.Writer), static () => { }, TimeProvider.System);
        int[] streams = [1, 3, 5, 7];
        var ends = Array.ConvertAll(streams, writer.WatchStreamAsync);
        byte[] output =
        [
            .. Frame(type: 4, flags: 1, stream: 0, []),

            // This payload only looks like the end of its stream.
            .. Frame(type: 0, flags: 0, stream: 1, Frame(type: 0, flags: 1, stream: 1, [])),
            .. Frame(type: 0, flags: 1, stream: 3, [1, 2]),
            .. Frame(type: 3, flags: 0, stream: 5, [0, 0, 0, 2]),
            .. Frame(type: 1, flags: 5, stream: 7, []),
        ];

        foreach (var piece in output.Chunk(pieceBytes))
        {
            writer.Write<byte>(piece);
        }

        Assert.Equal([false, true, true, true], ends.Select(static end => end.IsCompleted));
        Assert.Equal(output.Length, writer.UnflushedBytes);
    }

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
