using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Sched.Platform;
using Sched.Raft;
using Sched.Server.Settings;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>
/// A node's data directory. Only one process at a time can open it. <c>node.json</c> identifies the node that owns it.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    public const string MarkName = "node.json";

    /// <summary>An empty file that is written after this node has sent a complete backup.</summary>
    public const string BackupMarkerName = "last-backup";

    private const string LockName = "lock";
    private const string Unfinished = "The restore of a backup into this directory was interrupted. Run the "
        + "restore again.";

    // JSON options for node.json. Unknown fields are ignored for forward compatibility. Missing fields are errors, to
    // catch corrupt field names, so any new field in FirstStartMarker needs a default value.
    private static readonly JsonSerializerOptions Whole = new() { RespectRequiredConstructorParameters = true };

    private readonly FileStream _lock;

    private FirstStartMarker _firstStartMarker;

    /// <param name="IsRestored">
    /// True if the directory was prepared by a restore or by schedd setup and the node has not been started yet. Such a
    /// node has no name or member list.
    /// </param>
    private sealed record FirstStartMarker(
        string NodeId, string Cluster, string Name, Guid? ClusterId, int Format, string? Retired, bool IsRestored)
    {
        /// <summary>True if the directory was retired because its node was removed from the cluster.</summary>
        public bool IsRemoved { get; init; }

        /// <inheritdoc cref="DataDirectory.HasFoundCluster"/>
        public bool HasFoundCluster { get; init; }

        /// <summary>Covers the node's identity, in which corruption can leave valid JSON. Optional.</summary>
        public string? Checksum { get; init; }

        public string ComputeChecksum() => Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{NodeId} {Cluster} {Name} {ClusterId}")).AsSpan(0, sizeof(long)));

        /// <summary>See <see cref="DataDirectory.OldMembers"/>. Each has the form of the member setting.</summary>
        public string[] OldMembers { get; init; } = [];

        /// <inheritdoc cref="DataDirectory.PreviousClusterId"/>
        public Guid? PreviousClusterId { get; init; }
    }

    private DataDirectory(string path, FirstStartMarker firstStartMarker, FileStream taken)
    {
        Path = path;
        _firstStartMarker = firstStartMarker;
        _lock = taken;
    }

    public string Path { get; }

    /// <summary>A random ID, generated on first startup.</summary>
    public string NodeId => _firstStartMarker.NodeId;

    /// <summary>The cluster that this node belongs to; null when it belongs to none yet.</summary>
    public Guid? ClusterId => Volatile.Read(ref _firstStartMarker).ClusterId;

    /// <summary>
    /// True if the directory was prepared by a restore or by schedd setup and the node has not yet bootstrapped its
    /// cluster.
    /// </summary>
    public bool IsRestored => _firstStartMarker.IsRestored;

    /// <summary>
    /// True if this node has found a cluster that it does not belong to, or was removed from one. It must not bootstrap
    /// another, even while that cluster is unreachable.
    /// </summary>
    public bool HasFoundCluster => _firstStartMarker.HasFoundCluster;

    /// <summary>
    /// The members of the cluster from which this node's cluster was restored or forced. Empty once the cluster has its
    /// redundancy back.
    /// </summary>
    public IReadOnlyList<MemberAddress> OldMembers =>
    [
        .. Volatile.Read(ref _firstStartMarker).OldMembers
            .Select(static text => MemberAddress.TryParse(text, out var member) ? member : null)
            .OfType<MemberAddress>(),
    ];

    /// <summary>
    /// The cluster whose state a restore or force-quorum has put into this directory; null if neither has run here.
    /// </summary>
    public Guid? PreviousClusterId => _firstStartMarker.PreviousClusterId;

    /// <summary>True if a node has joined or formed a cluster in this directory. The node may be running.</summary>
    public static bool HasCluster(string path) =>
        System.IO.Path.Combine(path, MarkName) is var mark && File.Exists(mark) && Read(mark).ClusterId is not null;

    /// <summary>Checks, without a lock or a change, that a node with these names may use the directory.</summary>
    /// <exception cref="DataDirectoryException">The directory belongs to another node.</exception>
    public static void CheckOwner(string path, string cluster, string name)
    {
        if (System.IO.Path.Combine(path, MarkName) is var mark && File.Exists(mark)
            && Read(mark) is { Retired: null, IsRestored: false } marker)
        {
            ThrowIfOtherNode(marker, path, cluster, name);
        }
    }

    /// <summary>Creates a directory for a node. If it exists, it must be empty.</summary>
    public static string MakeNew(string path)
    {
        var full = System.IO.Path.GetFullPath(path);
        Directory.CreateDirectory(full);
        return NamesIn(full).Any()
            ? throw new DataDirectoryException(
                $"The directory '{full}' is not empty. Choose another one, or empty it if you do not need its jobs: "
                + $"rm -r {full}/*")
            : full;
    }

    /// <summary>
    /// Locks an empty directory for the first node of a new or restored cluster. Call <see cref="Restored"/> before
    /// starting the node. What a waiting node or an interrupted restore has left counts as empty, because a container
    /// may have no other way to delete it.
    /// </summary>
    [SuppressMessage("Reliability", "CA2000", Justification = "The caller disposes the directory.")]
    public static DataDirectory OpenNew(string path)
    {
        var full = System.IO.Path.GetFullPath(path);
        if (File.Exists(System.IO.Path.Combine(full, MarkName)) && TryOpenUnused(full) is { } unused)
        {
            unused.Change(NewRestoreMarker());
            Clear(full);
            return unused;
        }

        var marker = NewRestoreMarker();
        var directory = new DataDirectory(MakeNew(full), marker, Take(full));
        Write(System.IO.Path.Combine(full, MarkName), marker);
        return directory;
    }

    /// <summary>
    /// Marks the directory as fully prepared, so that the node bootstraps a new cluster with the given ID on its next
    /// startup.
    /// </summary>
    public void Restored(Guid clusterId) => Change(
        _firstStartMarker with { ClusterId = clusterId, Retired = null, IsRemoved = false, IsRestored = true });

    /// <summary>Deletes everything, so that the directory can be used for another attempt.</summary>
    public void Empty() => Delete(Path, NamesIn(Path));

    /// <summary>Records that this node has bootstrapped the restored cluster.</summary>
    public void Begun() => Change(_firstStartMarker with { IsRestored = false });

    /// <summary>Opens the directory of a node that is not running.</summary>
    public static DataDirectory OpenStopped(string path)
    {
        var full = System.IO.Path.GetFullPath(path);
        var mark = System.IO.Path.Combine(full, MarkName);
        if (!File.Exists(mark))
        {
            throw new DataDirectoryException($"'{full}' is not a data directory: it has no {MarkName}.");
        }

        return new DataDirectory(full, Read(mark), Take(full));
    }

    /// <summary>Opens a node's directory, and creates it if it is missing.</summary>
    /// <param name="resetsRemoved">Whether to empty the directory of a removed node, which gets a new node ID.</param>
    public static DataDirectory Open(string path, string cluster, string name, bool resetsRemoved = false)
    {
        var full = System.IO.Path.GetFullPath(path);
        FileStream? taken = null;
        try
        {
            Directory.CreateDirectory(full);
            taken = Take(full);
            if (resetsRemoved)
            {
                ResetIfRemoved(full, cluster, name);
            }

            // Ignore files left by a process that was killed before it wrote node.json.
            var isEmpty = NamesIn(full).All(static name => name is LockName or (MarkName + ".tmp"));
            var directory = new DataDirectory(full, ReadOrWriteMark(full, cluster, name, isEmpty), taken);
            taken = null;
            return directory;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new DataDirectoryException($"The data directory '{full}' cannot be used: {e.Message}", e);
        }
        finally
        {
            taken?.Dispose();
        }
    }

    /// <summary>Records the cluster to which this node belongs.</summary>
    public void Form(Guid clusterId) => Change(_firstStartMarker with { ClusterId = clusterId });

    /// <summary>Records why this directory must never be opened again.</summary>
    public void Retire(string why, bool isRemoved = false) =>
        Change(_firstStartMarker with { Retired = why, IsRemoved = isRemoved });

    /// <summary>Sets <see cref="OldMembers"/>.</summary>
    public void RecordOldMembers(IEnumerable<ClusterMember> members) => Change(_firstStartMarker with
    {
        OldMembers = [.. members.Select(static member => $"{member.Name}={member.Raft}:{member.Peer.Port}")],
    });

    /// <summary>Sets <see cref="PreviousClusterId"/>.</summary>
    public void RecordPreviousCluster(Guid clusterId) =>
        Change(_firstStartMarker with { PreviousClusterId = clusterId });

    /// <summary>Sets <see cref="HasFoundCluster"/>.</summary>
    public void RecordFoundCluster() => Change(_firstStartMarker with { HasFoundCluster = true });

    /// <summary>
    /// Throws if the state belongs to another cluster, which can happen if files were copied from another node.
    /// </summary>
    public void MustBelongTo(Guid clusterId)
    {
        // Skip the check for a retired directory. Restore and force-quorum mark the directory as retired while they
        // change its cluster ID, so the IDs may differ until they finish.
        if (ClusterId != clusterId && _firstStartMarker.Retired is null)
        {
            throw new DataDirectoryException(
                $"The state in '{Path}' belongs to cluster {clusterId}, but {MarkName} says that "
                + $"this node belongs to {ClusterId?.ToString() ?? "none"}. It mixes two nodes' files: replace this "
                + "node.");
        }
    }

    /// <summary>Throws if no node may start in this directory.</summary>
    public void ThrowIfRetired() => ThrowIfRetired(Path, _firstStartMarker);

    public void Dispose() => _lock.Dispose();

    private void Change(FirstStartMarker firstStartMarker)
    {
        Write(System.IO.Path.Combine(Path, MarkName), firstStartMarker);
        Volatile.Write(ref _firstStartMarker, firstStartMarker);
    }

    private static FirstStartMarker NewRestoreMarker() => new(
        Guid.NewGuid().ToString(), "", "", Guid.NewGuid(), FormatVersion.Current, Unfinished, IsRestored: false);

    // Returns null if the directory holds a cluster's state.
    private static DataDirectory? TryOpenUnused(string path)
    {
        var taken = Take(path);
        try
        {
            var marker = Read(System.IO.Path.Combine(path, MarkName));
            if (marker is not ({ ClusterId: null } or { Retired: Unfinished }))
            {
                return null;
            }

            var directory = new DataDirectory(path, marker, taken);
            taken = null;
            return directory;
        }
        finally
        {
            taken?.Dispose();
        }
    }

    // Replaces node.json last. Until then it marks the directory as removed, so an interrupted reset is repeated.
    private static void ResetIfRemoved(string directory, string cluster, string name)
    {
        var path = System.IO.Path.Combine(directory, MarkName);
        if (File.Exists(path) && Read(path) is { IsRemoved: true } old && old.Cluster == cluster && old.Name == name)
        {
            Clear(directory);
            Write(path, old with
            {
                NodeId = Guid.NewGuid().ToString(),
                ClusterId = null,
                Retired = null,
                IsRemoved = false,
                HasFoundCluster = true,
                PreviousClusterId = null,
            });
        }
    }

    // Deletes a node's state. Keeps a generated cluster secret, which the node needs to join again.
    private static void Clear(string directory)
    {
        var secret = System.IO.Path.GetFileName(GeneratedSecret.PathIn(directory));
        Delete(directory, NamesIn(directory).Except([MarkName, LockName, secret]));
        CheckedFile.FsyncPath(directory);
    }

    private static void Delete(string directory, IEnumerable<string> names)
    {
        foreach (var path in names.Select(name => System.IO.Path.Combine(directory, name)).ToArray())
        {
            if (Directory.Exists(path))
            {
                Directory.Delete(path, recursive: true);
            }
            else
            {
                File.Delete(path);
            }
        }
    }

    // Ignores lost+found, because the data directory may be a mount point.
    private static IEnumerable<string> NamesIn(string directory) =>
        new DirectoryInfo(directory).EnumerateFileSystemInfos().Select(static entry => entry.Name)
            .Where(static name => name != "lost+found");

    [SuppressMessage("ApiDesign", "RS0030", Justification = "The lock file has no content.")]
    private static FileStream Take(string directory)
    {
        try
        {
            var path = System.IO.Path.Combine(directory, LockName);
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (HostSystem.Current.IsLockConflict(e))
        {
            throw new DataDirectoryException(
                $"The data directory '{directory}' is in use by another process. Give each node "
                + "its own directory, or stop the other process first.", e);
        }
    }

    private static FirstStartMarker ReadOrWriteMark(string directory, string cluster, string name, bool isEmpty)
    {
        var path = System.IO.Path.Combine(directory, MarkName);
        if (!File.Exists(path))
        {
            return isEmpty
                ? WriteMark(path, cluster, name)
                : throw new DataDirectoryException(
                    $"The data directory '{directory}' has files but no {MarkName}: it does "
                    + "not belong to a node. Choose an empty or new directory.");
        }

        var marker = Read(path);
        ThrowIfRetired(directory, marker);
        marker = marker.IsRestored ? marker with { Cluster = cluster, Name = name } : marker;
        ThrowIfOtherNode(marker, directory, cluster, name);
        return marker;
    }

    private static void ThrowIfOtherNode(FirstStartMarker marker, string directory, string cluster, string name)
    {
        if (marker.Cluster != cluster || marker.Name != name)
        {
            throw new DataDirectoryException(
                $"The data directory '{directory}' belongs to node '{marker.Name}' of cluster "
                + $"'{marker.Cluster}', not to '{name}' of '{cluster}'. Check --data-dir, --name and --cluster-name.");
        }
    }

    private static void ThrowIfRetired(string directory, FirstStartMarker marker)
    {
        if (marker.Retired is not null)
        {
            throw new DataDirectoryException(
                $"{marker.Retired} To use this node again, empty its directory '{directory}', "
                + "start it, and add it: schedctl cluster add.")
            {
                IsRetired = true,
            };
        }
    }

    private static FirstStartMarker Read(string path)
    {
        try
        {
            if (JsonSerializer.Deserialize<FirstStartMarker>(File.ReadAllBytes(path), Whole) is { } marker
                && (marker.Checksum is null || marker.Checksum == marker.ComputeChecksum()))
            {
                return marker.Format == FormatVersion.Current
                    ? marker
                    : throw new DataDirectoryException($"'{path}' has format {marker.Format}, but this build uses "
                        + $"format {FormatVersion.Current}. Run the version of schedd that created "
                        + "it, or replace this node: schedctl cluster replace.");
            }
        }
        catch (JsonException)
        {
            // Invalid JSON is reported as a corrupt file by the throw below.
        }

        throw new DataDirectoryException($"'{path}' is corrupt, so the directory's node cannot be identified. "
            + "Replace this node.");
    }

    private static FirstStartMarker WriteMark(string path, string cluster, string name)
    {
        var marker = new FirstStartMarker(
            Guid.NewGuid().ToString(), cluster, name, ClusterId: null, FormatVersion.Current, Retired: null,
            IsRestored: false);
        Write(path, marker);
        return marker;
    }

    private static void Write(string path, FirstStartMarker marker) => CheckedFile.Replace(
        path, JsonSerializer.SerializeToUtf8Bytes(marker with { Checksum = marker.ComputeChecksum() }));
}
