using System.Collections.Concurrent;
using System.Globalization;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Soak;

/// <summary>Writes the lines that one driver prints about its handlers to the groups of their jobs.</summary>
/// <param name="latenciesUs">Receives the start latency of each immediate job, from its planned submission.</param>
internal sealed class WorkerLog(
    WorkerProcess worker, SoakClient client, PartitionWriter writer, PendingTasks tasks,
    ConcurrentQueue<long> latenciesUs)
{
    // Only a handler's first line names its job. The other lines follow long before this many further handlers start.
    private const int TokensPerGeneration = 100_000;

    private Dictionary<string, Task<string>> _groupsByToken = [];
    private Dictionary<string, Task<string>> _olderGroupsByToken = [];

    public void Record(string line) => tasks.Add(WriteAsync(line));

    private async Task WriteAsync(string line)
    {
        var words = line.Split(' ');
        if (words is ["start", var started, var unixMs, var attempt, _, var id])
        {
            Remember(started, id);
            if (attempt == "1" && JobGroup.PlannedStartUsOf(id) is { } plannedUs)
            {
                var startUs = (long)(double.Parse(unixMs, CultureInfo.InvariantCulture) * WallClock.UsPerMs);
                latenciesUs.Enqueue(startUs - plannedUs);
            }
        }

        // The release of a prefetched job can be rejected although no handler has started.
        if (words is [_, var token, ..]
            && (_groupsByToken.GetValueOrDefault(token) ?? _olderGroupsByToken.GetValueOrDefault(token)) is { } name)
        {
            writer.Write(await name, worker, line);
        }
    }

    private void Remember(string token, string id)
    {
        if (_groupsByToken.Count == TokensPerGeneration)
        {
            _olderGroupsByToken = _groupsByToken;
            _groupsByToken = [];
        }

        _groupsByToken[token] = JobGroup.NameOf(id) is { } name ? Task.FromResult(name) : client.FindGroupAsync(id);
    }
}
