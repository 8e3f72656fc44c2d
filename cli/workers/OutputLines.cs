using System.Text;

namespace Sched.Cli.Workers;

/// <summary>
/// Forwards a command's output to the worker's output. If commands run concurrently, each line is prefixed with its job
/// ID and written atomically, so that lines do not interleave.
/// </summary>
/// <param name="to">The worker's output.</param>
/// <param name="job">The job ID; null to forward the bytes unchanged.</param>
internal sealed class OutputLines(Stream to, string? job)
{
    // Longer lines are split, because a command may never write a newline.
    private const int MaxLineBytes = 64 * 1_024;

    private readonly byte[] _head = Encoding.UTF8.GetBytes($"{job}: ");
    private readonly List<byte> _line = [];
    private bool _isReaderGone;

    public async Task AddAsync(ReadOnlyMemory<byte> bytes)
    {
        if (job is null)
        {
            await WriteAsync(bytes);
            return;
        }

        _line.AddRange(bytes.Span);
        var complete = _line.LastIndexOf((byte)'\n') + 1;
        if (complete > 0)
        {
            await WriteLinesAsync(complete);
        }

        if (_line.Count > MaxLineBytes)
        {
            await EndAsync();
        }
    }

    /// <summary>Flushes the last line if it has no trailing newline.</summary>
    public async Task EndAsync()
    {
        if (_line.Count > 0)
        {
            _line.Add((byte)'\n');
            await WriteLinesAsync(_line.Count);
        }
    }

    private async Task WriteLinesAsync(int count)
    {
        var lines = new List<byte>(_head);
        for (var i = 0; i < count; i++)
        {
            lines.Add(_line[i]);
            if (_line[i] == '\n' && i < count - 1)
            {
                lines.AddRange(_head);
            }
        }

        _line.RemoveRange(0, count);
        await WriteAsync(lines.ToArray());
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            if (!_isReaderGone)
            {
                await to.WriteAsync(bytes);
                await to.FlushAsync();
            }
        }
        catch (IOException)
        {
            // Broken pipe on the worker's output. Keep the command running and discard its output.
            _isReaderGone = true;
        }
    }
}
