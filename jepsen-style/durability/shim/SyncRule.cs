namespace Sched.JepsenStyle.Durability.Shim;

/// <summary>
/// Checks the trace of a cleanly stopped node for steps that depend on changes that a power loss could undo.
/// The rules:
/// <list type="number">
/// <item>A file or directory is fully synced, including its contents, before it is renamed.</item>
/// <item>After a rename, the directory is synced before the same thread renames or removes anything else. Moves out
/// of <c>incoming</c> need no sync between them: until the rename to <c>CURRENT</c>, the <c>INSTALLING</c> marker
/// makes startup resume the installation.</item>
/// <item>A removal from the data directory's root, such as a marker's, is synced before the same thread's next
/// rename.</item>
/// <item>A checkpoint is renamed into place only after the segments and the store's directories and checkpoint files
/// are synced.</item>
/// </list>
/// Each chain of steps runs on one thread, and never depends on another chain's partial work.
/// </summary>
internal sealed class SyncRule
{
    private const string Root = ".";
    private const string Incoming = "incoming/";
    private const string Installing = "INSTALLING";
    private const string Checkpoints = "checkpoints";
    private const string Temporary = ".tmp";
    private const string Store = "store/";
    private const string Segments = "segments";
    private const string StoreLog = "store/hlog.";

    // This socket file is exempt from the rules, because a node removes a stale socket at startup.
    private const string Socket = "admin.sock";

    // This file is exempt from the rules. On opening, the store creates it as an empty file in an old checkpoint
    // directory, but no checkpoint references it.
    private const string Delta = "/delta.dat.0";

    // Files with unsynced data, and paths with unsynced directory entries.
    private readonly HashSet<string> _bytes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly List<Change> _waiting = [];
    private readonly List<string> _breaches = [];

    private SyncRule()
    {
    }

    private enum ChangeKind
    {
        Renamed,
        Installed,
        Removed,
    }

    /// <param name="trace"><c>disk.c</c> trace lines: thread, operation, path and, for a rename, the new path.</param>
    public static IReadOnlyList<string> FindBreaches(IEnumerable<string> trace)
    {
        var rule = new SyncRule();
        foreach (var line in trace)
        {
            rule.Take(line.Split(' '));
        }

        rule.End();
        return rule._breaches;
    }

    private void Take(string[] words)
    {
        switch (words)
        {
            case [_, "begin", _]:
                End();
                break;
            case [_, "create", var path]:
                _names.Add(path);
                _bytes.Add(path);
                break;
            case [_, "mkdir", var path]:
                _names.Add(path);
                break;
            case [_, "write", var path]:
                _bytes.Add(path);
                break;
            case [_, "sync", var path]:
                Sync(path);
                break;
            case [_, "remove", Socket]:
                break;
            case [var thread, "remove", var path]:
                Remove(thread, path);
                break;
            case [var thread, "rename", var from, var to]:
                Rename(thread, from, to);
                break;
            default:
                throw new InvalidDataException($"Invalid trace line: {string.Join(' ', words)}");
        }
    }

    private void Sync(string path)
    {
        _bytes.Remove(path);
        _names.RemoveWhere(name => DirectoryOf(name) == path);
        _waiting.RemoveAll(change => DirectoryOf(change.Path) == path);
    }

    private void Remove(string thread, string path)
    {
        Rely(thread, $"{path} is removed", change => change.Kind == ChangeKind.Renamed || path == Installing);
        _bytes.Remove(path);
        _names.Remove(path);
        if (DirectoryOf(path) == Root)
        {
            _waiting.Add(new Change(thread, path, ChangeKind.Removed));
        }
    }

    private void Rename(string thread, string from, string to)
    {
        var isInstalled = from.StartsWith(Incoming, StringComparison.Ordinal);
        Rely(thread, $"{to} is renamed into place", change => change.Kind == ChangeKind.Renamed || !isInstalled);
        Tell(_bytes.Where(path => IsIn(path, from)), $"{to} is renamed into place with unsynced data in");
        Tell(
            _names.Where(path => IsIn(path, from + "/")), $"{to} is renamed into place with the unsynced entry");
        if (from == to + Temporary && DirectoryOf(to) == Checkpoints)
        {
            Tell(_names.Where(IsShared), $"{to} is committed with the unsynced entry");

            // Exempt the store log: it keeps growing past the checkpoint, so its tail may be unsynced.
            Tell(
                _bytes.Where(static path => IsShared(path) && !path.StartsWith(StoreLog, StringComparison.Ordinal)),
                $"{to} is committed with unsynced data in");
        }

        // Forget the unsynced changes under both paths, so that they are not reported a second time.
        _bytes.RemoveWhere(path => IsIn(path, from) || IsIn(path, to));
        _names.RemoveWhere(path => IsIn(path, from) || IsIn(path, to));
        _names.Add(to);
        _waiting.Add(new Change(thread, to, isInstalled ? ChangeKind.Installed : ChangeKind.Renamed));
    }

    private void Rely(string thread, string step, Func<Change, bool> relies)
    {
        foreach (var change in _waiting.Where(change => change.Thread == thread && relies(change)).ToArray())
        {
            _breaches.Add($"{step} before the directory of {change.Path} is synced");
            _waiting.Remove(change);
        }
    }

    private void End()
    {
        Tell(_waiting.Select(static change => change.Path), "the process exits without syncing the directory of");
        _waiting.Clear();
    }

    private void Tell(IEnumerable<string> paths, string what) =>
        _breaches.AddRange(paths.Select(path => $"{what} {path}"));

    private static bool IsShared(string path) =>
        IsIn(path, Segments) || (IsIn(path, Store) && !path.EndsWith(Delta, StringComparison.Ordinal));

    private static bool IsIn(string path, string place) =>
        path == place || path.StartsWith(place.EndsWith('/') ? place : place + "/", StringComparison.Ordinal);

    private static string DirectoryOf(string path) =>
        path.LastIndexOf('/') is >= 0 and var end ? path[..end] : Root;

    /// <summary>A rename or removal that may not be durable yet, and the thread that performed it.</summary>
    private sealed record Change(string Thread, string Path, ChangeKind Kind);
}
