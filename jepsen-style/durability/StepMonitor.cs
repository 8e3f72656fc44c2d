using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Kills a node as soon as a given file appears in its data directory. This lets a test crash the node, from outside
/// the process, at a specific step of writing a checkpoint, installing one, or changing membership.
/// </summary>
internal sealed class StepMonitor : IDisposable
{
    private readonly ProductionNode _node;
    private readonly string _step;
    private readonly FileSystemWatcher _watcher;
    private readonly TaskCompletionSource<string> _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="node">The node to kill.</param>
    /// <param name="step">A substring of the file's path within the data directory.</param>
    public StepMonitor(ProductionNode node, string step)
    {
        (_node, _step) = (node, step);
        _watcher = new FileSystemWatcher(node.Directory)
        {
            IncludeSubdirectories = true,
            InternalBufferSize = 64 << 10,
            NotifyFilter = NotifyFilters.FileName | NotifyFilters.DirectoryName,
        };
        _watcher.Created += (_, file) => See(file.FullPath);
        _watcher.Renamed += (_, file) => See(file.FullPath);
        _watcher.EnableRaisingEvents = true;
    }

    /// <summary>Returns the file's path after the node was killed; null if the file did not appear.</summary>
    public async Task<string?> KilledAsync(TimeSpan timeout)
    {
        try
        {
            return await _killed.Task.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    public void Dispose() => _watcher.Dispose();

    private void See(string path)
    {
        var place = Path.GetRelativePath(_node.Directory, path);
        if (!_killed.Task.IsCompleted && place.Contains(_step, StringComparison.Ordinal))
        {
            _node.Kill();
            _killed.TrySetResult(place);
        }
    }
}
