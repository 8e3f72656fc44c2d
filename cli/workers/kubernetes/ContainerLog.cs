using System.Globalization;
using System.Text;

namespace Sched.Cli.Workers;

/// <summary>
/// Reads one container's log line by line. After a broken connection or a container restart, it continues behind the
/// last line that it has printed.
/// </summary>
internal sealed class ContainerLog(
    KubernetesApi api,
    string space,
    string pod,
    string container,
    Action<ReadOnlyMemory<byte>> print,
    Action<string> report)
{
    // Longer lines are printed in pieces, because a container may never write a newline.
    private const int MaxLineBytes = 16 * 1_024;

    // The lengths of an RFC 3339 timestamp without and with nanoseconds and an offset.
    private const int MinTimestampBytes = 20;
    private const int MaxTimestampBytes = 35;

    private DateTimeOffset? _lastTime;
    private int? _completeRestarts;

    // The API server resumes at a whole second, so it repeats some lines.
    private bool _isRepeating;

    /// <summary>The current read. It never fails.</summary>
    public Task Reading { get; private set; } = Task.CompletedTask;

    /// <summary>Whether the log was read to its end after the container had exited.</summary>
    public bool IsComplete => _completeRestarts is not null;

    /// <summary>Starts to read, unless a read is in progress or nothing is left.</summary>
    public void Resume(int restarts, bool isRunning, CancellationToken closed)
    {
        if (Reading.IsCompleted && (isRunning || _completeRestarts != restarts))
        {
            _completeRestarts = null;
            Reading = ReadAsync(isRunning ? null : restarts, closed);
        }
    }

    private async Task ReadAsync(int? exitedRestarts, CancellationToken closed)
    {
        try
        {
            _isRepeating = _lastTime is not null;
            await api.FollowLogAsync(space, pod, container, _lastTime, stream => CopyAsync(stream, closed), closed);
            _completeRestarts = exitedRestarts;
        }
        catch (KubernetesApiException error)
        {
            report($"Cannot read the log of {pod}/{container}: {error.Message}");
        }
        catch (OperationCanceledException)
        {
            // The attempt has ended.
        }
    }

    private async Task CopyAsync(Stream stream, CancellationToken closed)
    {
        var buffer = new byte[MaxLineBytes];
        var length = 0;
        while (await stream.ReadAsync(buffer.AsMemory(length), closed) is > 0 and var count)
        {
            var rest = buffer.AsMemory(0, length + count);
            while (rest.Span.IndexOf((byte)'\n') is >= 0 and var end)
            {
                PrintLine(rest[..(end + 1)]);
                rest = rest[(end + 1)..];
            }

            if (rest.Length == buffer.Length)
            {
                PrintLine(rest);
                rest = default;
            }

            rest.CopyTo(buffer);
            length = rest.Length;
        }

        if (length > 0)
        {
            buffer[length] = (byte)'\n';
            PrintLine(buffer.AsMemory(0, length + 1));
        }
    }

    private void PrintLine(ReadOnlyMemory<byte> line)
    {
        if (line.Span.IndexOf((byte)' ') is >= MinTimestampBytes and <= MaxTimestampBytes and var end
            && DateTimeOffset.TryParse(
                Encoding.ASCII.GetString(line.Span[..end]), CultureInfo.InvariantCulture, out var time))
        {
            _isRepeating &= time <= _lastTime;
            _lastTime = _lastTime > time ? _lastTime : time;
            line = line[(end + 1)..];
        }

        if (!_isRepeating)
        {
            print(line);
        }
    }
}
