using Sched.JepsenStyle.Workers;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Demo;

/// <summary>A worker process that can be frozen, and a reader for its history.</summary>
internal sealed class WatchedWorker(string name, RunningProgram process, string history) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Waits for a line of the <see cref="HandlerLog"/> of one of these kinds, and splits it.</summary>
    public async Task<string[]> SeeAsync(string[] kinds, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < Timeout && !process.HasExited)
        {
            var lines = HandlerLog.ReadLines(history).Select(static line => line.Split(' '));
            if (lines.FirstOrDefault(words => kinds.Contains(words[0])) is { } found)
            {
                return found;
            }

            await Task.Delay(Pause, cancellation);
        }

        throw new InvalidOperationException($"Worker {name} recorded no '{kinds[0]}' line; see its log.");
    }

    public void StandStill() => process.Signal(UnixSignal.Stop);

    public void GoOn() => process.Signal(UnixSignal.Continue);

    public void Dispose() => process.Dispose();
}
