using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.History;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Workers;

/// <summary>The settings that all workers share.</summary>
internal sealed record WorkerPlan
{
    public required int Workers { get; init; }

    public string Namespace { get; init; } = "default";

    public required string Queue { get; init; }

    public required int Slots { get; init; }

    public required TimeSpan HandlerTime { get; init; }

    /// <summary>One in this many attempts fails and is retried; 0 for none.</summary>
    public int FailEvery { get; init; }

    /// <summary>The session TTL, in whole seconds.</summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(3);
}

/// <summary>
/// Starts and kills worker processes. A restarted worker gets a new name and history file, because a kill may have
/// truncated the old file's last line.
/// </summary>
internal sealed class WorkerProcesses(WorkerPlan plan, string endpoints, string directory) : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    // Guards the history readers: workers start while histories are being read.
    private readonly Lock _lock = new();
    private readonly RunningProgram?[] _processes = new RunningProgram?[plan.Workers];
    private readonly string[] _names = new string[plan.Workers];
    private readonly List<HistoryReader> _histories = [];

    /// <summary>The worker's current name; it changes with each start.</summary>
    public string NameOf(int index) => _names[index];

    public void StartAll()
    {
        for (var i = 0; i < plan.Workers; i++)
        {
            Start(i);
        }
    }

    public void Start(int index)
    {
        _processes[index]?.Dispose();
        var (name, history) = NewLife(index);
        _processes[index] = RunningProgram.WithLog(
            Path.Combine(directory, $"{name}.log"),
            CurrentExecutable.Path,
            [
                .. WorkerProgram.CommandLine(endpoints, name, plan.Queue, history, plan.Slots, plan.HandlerTime),
                "--ttl-secs", $"{(int)plan.Ttl.TotalSeconds}", "--namespace", plan.Namespace,
                "--fail-every", $"{plan.FailEvery}",
            ]);
    }

    public Task KillAsync(int index) => _processes[index]!.KillAsync();

    /// <summary>Reads new events from all histories, including those of dead workers.</summary>
    public void ReadNew(Action<HistoryEvent> take)
    {
        HistoryReader[] histories;
        lock (_lock)
        {
            histories = [.. _histories];
        }

        Array.ForEach(histories, history => history.ReadNew(take));
    }

    /// <summary>Stops all workers gracefully, so that they release their leases.</summary>
    public Task StopAllAsync() => Task.WhenAll(
        _processes.OfType<RunningProgram>()
            .Where(process => !process.HasExited)
            .Select(process => process.EndInputAsync(StopTimeout)));

    public void Dispose() => Array.ForEach(_processes, process => process?.Dispose());

    private (string Name, string History) NewLife(int index)
    {
        lock (_lock)
        {
            var name = $"w{index + 1}-{_histories.Count + 1}";
            var history = Path.Combine(directory, $"{name}.history");
            _histories.Add(new HistoryReader(history));
            _names[index] = name;
            return (name, history);
        }
    }
}
