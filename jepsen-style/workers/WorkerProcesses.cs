using Sched.JepsenStyle.Cluster;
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

    private readonly RunningProgram?[] _processes = new RunningProgram?[plan.Workers];
    private readonly string[] _names = new string[plan.Workers];
    private readonly List<string> _allNames = [];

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
        var name = _names[index] = $"w{index + 1}-{_allNames.Count + 1}";
        _allNames.Add(name);
        _processes[index] = RunningProgram.WithLog(
            Path.Combine(directory, $"{name}.log"),
            CurrentExecutable.Path,
            [
                .. WorkerProgram.CommandLine(
                    endpoints, name, plan.Queue, HistoryOf(name), plan.Slots, plan.HandlerTime),
                "--ttl-secs", $"{(int)plan.Ttl.TotalSeconds}", "--namespace", plan.Namespace,
            ]);
    }

    public Task KillAsync(int index) => _processes[index]!.KillAsync();

    /// <summary>Reads the <see cref="HandlerLog"/> of each worker by its name, including the dead workers.</summary>
    public Dictionary<string, string[]> ReadLogs() =>
        _allNames.ToDictionary(static name => name, name => HandlerLog.ReadLines(HistoryOf(name)));

    /// <summary>Stops all workers gracefully, so that they release their leases.</summary>
    public Task StopAllAsync() => Task.WhenAll(
        _processes.OfType<RunningProgram>()
            .Where(process => !process.HasExited)
            .Select(process => process.EndInputAsync(StopTimeout)));

    public void Dispose() => Array.ForEach(_processes, process => process?.Dispose());

    private string HistoryOf(string name) => Path.Combine(directory, $"{name}.history");
}
