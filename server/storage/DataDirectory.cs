using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sched.Engine;
using Sched.Platform;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>
/// A node's data directory. Only one process at a time can open it. <c>node.json</c> identifies the node that owns it.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    public const string MarkerFileName = "node.json";

    /// <summary>An empty file that is written after this node has sent a complete backup.</summary>
    public const string BackupMarkerFileName = "last-backup";

    private const string LockFileName = "lock";
    private const string InterruptedRestoreMessage =
        "The restore of a backup into this directory was interrupted. Run the restore again.";

    // JSON options for node.json. Unknown fields are ignored for forward compatibility. Missing fields are errors, to
    // catch corrupt field names, so any new field in NodeMarker needs a default value.
    private static readonly JsonSerializerOptions MarkerJsonOptions =
        new() { RespectRequiredConstructorParameters = true };

    private readonly FileStream _lockFile;

    // Orders the changes of the marker and its file.
    private readonly Lock _markerLock = new();
    private NodeMarker _marker;

    /// <param name="IsRestored">
    /// True if the directory was prepared by a restore or by schedd setup and the node has not been started yet. Such a
    /// node has no name or member list.
    /// </param>
    private sealed record NodeMarker(
        string NodeId, string Cluster, string Name, Guid? ClusterId, int Format, string? Retired, bool IsRestored)
    {
        /// <summary>True if the directory was retired because its node was removed from the cluster.</summary>
        public bool IsRemoved { get; init; }

        /// <inheritdoc cref="DataDirectory.HasFoundCluster"/>
        public bool HasFoundCluster { get; init; }

        /// <inheritdoc cref="DataDirectory.LastVersion"/>
        public string? Version { get; init; }

        /// <inheritdoc cref="DataDirectory.Level2Rules"/>
        [JsonConverter(typeof(JsonStringEnumConverter<Rules>))]
        public Rules? Level2Rules { get; init; }

        /// <inheritdoc cref="DataDirectory.HasFileHash"/>
        [JsonIgnore]
        public bool HasFileHash { get; init; }

        /// <summary>Covers the node's identity in the files of 0.1 and 1.0.0-rc.1, which have no hash.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
        public string? Checksum { get; init; }

        public string ComputeChecksum() => Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{NodeId} {Cluster} {Name} {ClusterId}")).AsSpan(0, sizeof(long)));

        /// <summary>
        /// See <see cref="DataDirectory.PreviousClusterMembers"/>. Each has the form of the member setting.
        /// </summary>
        public string[] OldMembers { get; init; } = [];

        /// <inheritdoc cref="DataDirectory.PreviousClusterId"/>
        public Guid? PreviousClusterId { get; init; }
    }

    // The fields that every release has, whatever its format.
    private sealed record MarkerFormat(int Format, string? Version = null);

    private DataDirectory(string path, NodeMarker firstStartMarker, FileStream lockFile)
    {
        Path = path;
        _marker = firstStartMarker;
        _lockFile = lockFile;
    }

    public string Path { get; }

    /// <summary>A random ID, generated on first startup.</summary>
    public string NodeId => _marker.NodeId;

    /// <summary>The cluster that this node belongs to; null when it belongs to none yet.</summary>
    public Guid? ClusterId => Volatile.Read(ref _marker).ClusterId;

    /// <summary>
    /// True if the directory was prepared by a restore or by schedd setup and the node has not yet bootstrapped its
    /// cluster.
    /// </summary>
    public bool IsBootstrapPending => _marker.IsRestored;

    /// <summary>
    /// True if this node has found a cluster that it does not belong to, or was removed from one. It must not bootstrap
    /// another, even while that cluster is unreachable.
    /// </summary>
    public bool HasFoundCluster => _marker.HasFoundCluster;

    /// <summary>
    /// The members of the cluster from which this node's cluster was restored or forced. Empty once the cluster has its
    /// redundancy back.
    /// </summary>
    public IReadOnlyList<MemberAddress> PreviousClusterMembers =>
    [
        .. Volatile.Read(ref _marker).OldMembers
            .Select(static text => MemberAddress.TryParse(text, out var member) ? member : null)
            .OfType<MemberAddress>(),
    ];

    /// <summary>
    /// The cluster whose state a restore or force-quorum has put into this directory; null if neither has run here.
    /// </summary>
    public Guid? PreviousClusterId => _marker.PreviousClusterId;

    /// <summary>The version of schedd that last started here; null if it was older than 1.0.0-rc.3.</summary>
    public string? LastVersion => _marker.Version;

    /// <summary>Whether the node's identity was read from a file that 1.0.0-rc.2 or a later release wrote.</summary>
    public bool HasFileHash => _marker.HasFileHash;

    /// <summary>
    /// The rules of this cluster's entries at feature level 2; null if they are not known, or not needed.
    /// <see cref="RecordFormat"/> saves them.
    /// </summary>
    public Rules? Level2Rules
    {
        get => Volatile.Read(ref _marker).Level2Rules;
        set => _marker = _marker with { Level2Rules = value };
    }

    /// <summary>True if a node has joined or formed a cluster in this directory. The node may be running.</summary>
    public static bool HasCluster(string path) =>
        System.IO.Path.Combine(path, MarkerFileName) is var markerPath && File.Exists(markerPath)
        && ReadMarker(markerPath).ClusterId is not null;

    /// <summary>Checks, without a lock or a change, that a node with these names may use the directory.</summary>
    /// <exception cref="DataDirectoryException">The directory belongs to another node.</exception>
    public static void EnsureOwnedByNode(string path, string cluster, string name)
    {
        if (System.IO.Path.Combine(path, MarkerFileName) is var markerPath && File.Exists(markerPath)
            && ReadMarker(markerPath) is { Retired: null, IsRestored: false } marker)
        {
            ThrowIfOtherNode(marker, path, cluster, name);
        }
    }

    /// <summary>Creates a directory for a node. If it exists, it must be empty.</summary>
    public static string CreateEmpty(string path)
    {
        var fullPath = System.IO.Path.GetFullPath(path);
        Directory.CreateDirectory(fullPath);
        return ListEntryNames(fullPath).Any()
            ? throw new DataDirectoryException(
                $"The directory '{fullPath}' is not empty. Choose another one, or empty it if you do not need "
                + $"its jobs: rm -r {fullPath}/*")
            : fullPath;
    }

    /// <summary>
    /// Locks an empty directory for the first node of a new or restored cluster. Call
    /// <see cref="MarkReadyToBootstrap"/> before starting the node. What a waiting node or an interrupted restore has
    /// left counts as empty, because a container may have no other way to delete it.
    /// </summary>
    [SuppressMessage("Reliability", "CA2000", Justification = "The caller disposes the directory.")]
    public static DataDirectory OpenNew(string path)
    {
        var fullPath = System.IO.Path.GetFullPath(path);
        if (File.Exists(System.IO.Path.Combine(fullPath, MarkerFileName)) && TryOpenUnused(fullPath) is { } unused)
        {
            unused.UpdateMarker(static _ => CreateRestoreMarker());
            DeleteNodeState(fullPath);
            return unused;
        }

        var marker = CreateRestoreMarker();
        var directory = new DataDirectory(CreateEmpty(fullPath), marker, AcquireLock(fullPath));
        WriteMarker(System.IO.Path.Combine(fullPath, MarkerFileName), marker);
        return directory;
    }

    /// <summary>
    /// Marks the directory as fully prepared, so that the node bootstraps a new cluster with the given ID on its next
    /// startup.
    /// </summary>
    public void MarkReadyToBootstrap(Guid clusterId) => UpdateMarker(
        marker => marker with { ClusterId = clusterId, Retired = null, IsRemoved = false, IsRestored = true });

    /// <summary>Deletes everything, so that the directory can be used for another attempt.</summary>
    public void DeleteContents() => DeleteEntries(Path, ListEntryNames(Path));

    /// <summary>Records that this node has bootstrapped the restored cluster.</summary>
    public void MarkBootstrapped() => UpdateMarker(marker => marker with { IsRestored = false });

    /// <summary>Opens the directory of a node that is not running.</summary>
    public static DataDirectory OpenOffline(string path)
    {
        var fullPath = System.IO.Path.GetFullPath(path);
        var markerPath = System.IO.Path.Combine(fullPath, MarkerFileName);
        if (!File.Exists(markerPath))
        {
            throw new DataDirectoryException($"'{fullPath}' is not a data directory: it has no {MarkerFileName}.");
        }

        return new DataDirectory(fullPath, ReadMarker(markerPath), AcquireLock(fullPath));
    }

    /// <summary>Opens a node's directory, and creates it if it is missing.</summary>
    /// <param name="resetsRemoved">Whether to empty the directory of a removed node, which gets a new node ID.</param>
    public static DataDirectory Open(string path, string cluster, string name, bool resetsRemoved = false)
    {
        var fullPath = System.IO.Path.GetFullPath(path);
        FileStream? lockFile = null;
        try
        {
            Directory.CreateDirectory(fullPath);
            lockFile = AcquireLock(fullPath);
            if (resetsRemoved)
            {
                ResetIfRemoved(fullPath, cluster, name);
            }

            // Ignore files left by a process that was killed before it wrote node.json.
            var isEmpty = ListEntryNames(fullPath)
                .All(static name => name is LockFileName or (MarkerFileName + ".tmp"));
            var directory = new DataDirectory(fullPath, ReadOrCreateMarker(fullPath, cluster, name, isEmpty), lockFile);
            lockFile = null;
            return directory;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new DataDirectoryException($"The data directory '{fullPath}' cannot be used: {e.Message}", e);
        }
        finally
        {
            lockFile?.Dispose();
        }
    }

    /// <summary>Records this build's version and <see cref="Level2Rules"/>, unless they are on disk.</summary>
    public void RecordFormat()
    {
        var saved = ReadMarker(System.IO.Path.Combine(Path, MarkerFileName));
        if (saved.Version != BuildInfo.Version || saved.Level2Rules != Level2Rules)
        {
            UpdateMarker(marker => marker with { Version = BuildInfo.Version });
        }
    }

    /// <summary>
    /// Records a member's word that level 2 means 1.0.0-rc.1. Returns false if this node's data says otherwise.
    /// </summary>
    public bool TryRecordLevel2Rc1()
    {
        if (Level2Rules is null)
        {
            UpdateMarker(static marker => marker with { Level2Rules = Rules.Rc1 });
        }

        return Level2Rules == Rules.Rc1;
    }

    /// <summary>Records the cluster to which this node belongs.</summary>
    public void RecordClusterId(Guid clusterId) => UpdateMarker(marker => marker with { ClusterId = clusterId });

    /// <summary>Records why this directory must never be opened again.</summary>
    public void Retire(string why, bool isRemoved = false) =>
        UpdateMarker(marker => marker with { Retired = why, IsRemoved = isRemoved });

    /// <summary>Sets <see cref="PreviousClusterMembers"/>.</summary>
    public void RecordPreviousClusterMembers(IEnumerable<ClusterMember> members) => UpdateMarker(marker => marker with
    {
        OldMembers =
            [.. members.Select(static member => $"{member.Name}={member.RaftEndPoint}:{member.PeerEndPoint.Port}")],
    });

    /// <summary>Sets <see cref="PreviousClusterId"/>.</summary>
    public void RecordPreviousCluster(Guid clusterId) =>
        UpdateMarker(marker => marker with { PreviousClusterId = clusterId });

    /// <summary>Sets <see cref="HasFoundCluster"/>.</summary>
    public void RecordFoundCluster() => UpdateMarker(marker => marker with { HasFoundCluster = true });

    /// <summary>
    /// Throws if the state belongs to another cluster, which can happen if files were copied from another node.
    /// </summary>
    public void EnsureClusterIdMatches(Guid clusterId)
    {
        // Skip the check for a retired directory. Restore and force-quorum mark the directory as retired while they
        // change its cluster ID, so the IDs may differ until they finish.
        if (ClusterId != clusterId && _marker.Retired is null)
        {
            throw new DataDirectoryException(
                $"The state in '{Path}' belongs to cluster {clusterId}, but {MarkerFileName} says that "
                + $"this node belongs to {ClusterId?.ToString() ?? "none"}. It mixes two nodes' files: replace this "
                + "node.");
        }
    }

    /// <summary>Throws if no node may start in this directory.</summary>
    public void ThrowIfRetired() => ThrowIfRetired(Path, _marker);

    public void Dispose() => _lockFile.Dispose();

    private void UpdateMarker(Func<NodeMarker, NodeMarker> change)
    {
        lock (_markerLock)
        {
            var changed = change(_marker);
            WriteMarker(System.IO.Path.Combine(Path, MarkerFileName), changed);
            Volatile.Write(ref _marker, changed);
        }
    }

    private static NodeMarker CreateRestoreMarker() => new(
        Guid.NewGuid().ToString(), "", "", Guid.NewGuid(), FormatVersion.Current, InterruptedRestoreMessage,
        IsRestored: false);

    // Returns null if the directory holds a cluster's state.
    private static DataDirectory? TryOpenUnused(string path)
    {
        var lockFile = AcquireLock(path);
        try
        {
            var marker = ReadMarker(System.IO.Path.Combine(path, MarkerFileName));
            if (marker is not ({ ClusterId: null } or { Retired: InterruptedRestoreMessage }))
            {
                return null;
            }

            var directory = new DataDirectory(path, marker, lockFile);
            lockFile = null;
            return directory;
        }
        finally
        {
            lockFile?.Dispose();
        }
    }

    // Replaces node.json last. Until then it marks the directory as removed, so an interrupted reset is repeated.
    private static void ResetIfRemoved(string directory, string cluster, string name)
    {
        var path = System.IO.Path.Combine(directory, MarkerFileName);
        if (File.Exists(path) && ReadMarker(path) is { IsRemoved: true } old
            && old.Cluster == cluster && old.Name == name)
        {
            DeleteNodeState(directory);
            WriteMarker(path, old with
            {
                NodeId = Guid.NewGuid().ToString(),
                ClusterId = null,
                Retired = null,
                IsRemoved = false,
                HasFoundCluster = true,
                PreviousClusterId = null,
                Level2Rules = null,
            });
        }
    }

    // Deletes a node's state. Keeps a generated cluster secret, which the node needs to join again.
    private static void DeleteNodeState(string directory)
    {
        var secret = System.IO.Path.GetFileName(GeneratedSecret.GetPath(directory));
        DeleteEntries(directory, ListEntryNames(directory).Except([MarkerFileName, LockFileName, secret]));
        CheckedFile.FsyncPath(directory);
    }

    private static void DeleteEntries(string directory, IEnumerable<string> names)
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
    private static IEnumerable<string> ListEntryNames(string directory) =>
        new DirectoryInfo(directory).EnumerateFileSystemInfos().Select(static entry => entry.Name)
            .Where(static name => name != "lost+found");

    [SuppressMessage("ApiDesign", "RS0030", Justification = "The lock file has no content.")]
    private static FileStream AcquireLock(string directory)
    {
        try
        {
            var path = System.IO.Path.Combine(directory, LockFileName);
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (HostSystem.Current.IsLockConflict(e))
        {
            throw new DataDirectoryException(
                $"The data directory '{directory}' is in use by another process. Give each node "
                + "its own directory, or stop the other process first.", e);
        }
    }

    private static NodeMarker ReadOrCreateMarker(string directory, string cluster, string name, bool isEmpty)
    {
        var path = System.IO.Path.Combine(directory, MarkerFileName);
        if (!File.Exists(path))
        {
            return isEmpty
                ? CreateMarker(path, cluster, name)
                : throw new DataDirectoryException(
                    $"The data directory '{directory}' has files but no {MarkerFileName}: it does "
                    + "not belong to a node. Choose an empty or new directory.");
        }

        var marker = ReadMarker(path);
        ThrowIfRetired(directory, marker);
        marker = marker.IsRestored ? marker with { Cluster = cluster, Name = name } : marker;
        ThrowIfOtherNode(marker, directory, cluster, name);
        return marker;
    }

    private static void ThrowIfOtherNode(NodeMarker marker, string directory, string cluster, string name)
    {
        if (marker.Cluster != cluster || marker.Name != name)
        {
            throw new DataDirectoryException(
                $"The data directory '{directory}' belongs to node '{marker.Name}' of cluster "
                + $"'{marker.Cluster}', not to '{name}' of '{cluster}'. Check --data-dir, --name and --cluster-name.");
        }
    }

    private static void ThrowIfRetired(string directory, NodeMarker marker)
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

    private static NodeMarker ReadMarker(string path)
    {
        try
        {
            var json = File.ReadAllBytes(path);
            var format = JsonFileHash.IsWrong(json)
                ? null
                : JsonSerializer.Deserialize<MarkerFormat>(json, MarkerJsonOptions);
            if (format is not null && FormatVersion.DescribeUnsupported(format.Format, 0, format.Version) is { } why)
            {
                throw new UnsupportedFormatException($"'{path}' {why} Nothing was changed.");
            }

            var hasFileHash = JsonFileHash.IsPresent(json);
            if (format is not null && JsonSerializer.Deserialize<NodeMarker>(json, MarkerJsonOptions) is { } marker
                && (hasFileHash || marker.Checksum == marker.ComputeChecksum()))
            {
                return marker with { HasFileHash = hasFileHash };
            }
        }
        catch (JsonException)
        {
            // Invalid JSON is reported as a corrupt file by the throw below.
        }

        throw new DataDirectoryException($"'{path}' is corrupt, so the directory's node cannot be identified. "
            + "Replace this node.");
    }

    private static NodeMarker CreateMarker(string path, string cluster, string name)
    {
        var marker = new NodeMarker(
            Guid.NewGuid().ToString(), cluster, name, ClusterId: null, FormatVersion.Current, Retired: null,
            IsRestored: false);
        WriteMarker(path, marker);
        return marker;
    }

    private static void WriteMarker(string path, NodeMarker marker) =>
        CheckedFile.WriteAtomically(path, JsonFileHash.Append(JsonSerializer.SerializeToUtf8Bytes(marker)));
}
