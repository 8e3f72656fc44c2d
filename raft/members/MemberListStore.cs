using System.Buffers.Binary;
using System.IO.Hashing;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Microsoft.Extensions.Logging;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// The <c>members</c> file: the member list and its log index. It replaces the Raft library's built-in storage, which
/// has no checksum, replaces its file non-atomically, and accepts lists from any node.
/// </summary>
internal sealed partial class MemberListStore : IClusterConfigurationStorage<EndPoint>
{
    public const string FileName = "members";
    private const int HeaderBytes = 12;

    // Serializes saves. Event handlers run under it, so lists are published in order.
    private readonly SemaphoreSlim _saveLock = new(1, 1);
    private readonly string _path;
    private readonly ILogger _logger;
    private volatile VersionedMemberSet _currentList;

    private sealed record VersionedMemberSet(MemberSet Members, long Version);

    public MemberListStore(string dataDirectory, ILogger logger)
    {
        _path = Path.Combine(dataDirectory, FileName);
        _logger = logger;
        _currentList = File.Exists(_path) ? ReadFile(_path) : new VersionedMemberSet(MemberSet.Empty, -1);
    }

    public event Func<IClusterConfiguration<EndPoint>, CancellationToken, ValueTask>? ConfigurationChanged;

    event Func<IClusterConfiguration<EndPoint>, CancellationToken, ValueTask>
        IClusterConfigurationStorage<EndPoint>.ConfigurationChanged
    {
        add => ConfigurationChanged += value;
        remove => ConfigurationChanged -= value;
    }

    public MemberSet Members => _currentList.Members;

    /// <summary>The index of the entry that set the list; 0 for the initial one, -1 when there is none.</summary>
    public long Version => _currentList.Version;

    /// <summary>True if a member list is stored, even if it is the empty list of a joining node.</summary>
    public bool FileExists => File.Exists(_path);

    /// <summary>
    /// Stores an empty list, to be replaced through replication. Call this only if no list is stored yet.
    /// </summary>
    public void StoreEmptyList() => WriteFile(_currentList);

    /// <summary>Stores the initial list of a new cluster. Call this only if no list is stored yet.</summary>
    public void StoreInitialList(IEnumerable<ClusterMember> initial) =>
        WriteFile(new VersionedMemberSet(new MemberSet(initial), 0));

    /// <summary>Stores a member list that takes precedence over all membership entries in the log.</summary>
    public void ForceReplaceList(IEnumerable<ClusterMember> members) =>
        WriteFile(new VersionedMemberSet(new MemberSet(members), long.MaxValue));

    public ValueTask<IClusterConfiguration<EndPoint>> LoadConfigurationAsync(CancellationToken token = default)
        => ValueTask.FromResult<IClusterConfiguration<EndPoint>>(Members);

    ValueTask<(IDataTransferObject Configuration, long Version)> IClusterConfigurationStorage.LoadConfigurationAsync(
        CancellationToken token)
    {
        var (members, version) = _currentList;
        return ValueTask.FromResult<(IDataTransferObject, long)>((members, version));
    }

    // Does nothing, because only the log defines membership. The Raft library calls this for every offered snapshot,
    // even a rejected one. Saving that member list could let a node with an empty log vote, and elect a leader that
    // lacks committed entries.
    public ValueTask<bool> SaveConfigurationAsync<TConfiguration>(
        TConfiguration configuration, long configurationVersion, CancellationToken token = default)
        where TConfiguration : IDataTransferObject
    {
        Log.OfferRejected(_logger, configurationVersion, Version);
        return ValueTask.FromResult(false);
    }

    /// <summary>
    /// Stores a member list from the log or from an installed checkpoint, unless it is no newer than the current list,
    /// as happens during log replay. Members keep their last known addresses.
    /// </summary>
    public ValueTask<bool> StoreIfNewerAsync(MemberSet members, long version, CancellationToken token) =>
        UpdateAndNotifyAsync(
            old => version <= old.Version
                ? old
                : new VersionedMemberSet(members.WithUpdatedAddresses(old.Members.Members), version),
            token);

    /// <summary>Records a member's new address. Its identity is unchanged.</summary>
    public ValueTask<bool> UpdateAddressAsync(ClusterMember moved, CancellationToken token) => UpdateAndNotifyAsync(
        old => old.Members.FindByNodeId(moved.NodeId)?.HasSameAddresses(moved) != false
            ? old : old with { Members = old.Members.WithUpdatedAddresses([moved]) },
        token);

    public void Dispose() => _saveLock.Dispose();

    private async ValueTask<bool> UpdateAndNotifyAsync(
        Func<VersionedMemberSet, VersionedMemberSet> change, CancellationToken token)
    {
        await _saveLock.WaitAsync(token).ConfigureAwait(false);
        try
        {
            var next = change(_currentList);
            if (next == _currentList)
            {
                return false;
            }

            WriteFile(next);
            foreach (var handler in Delegate.EnumerateInvocationList(ConfigurationChanged))
            {
                await handler(next.Members, token).ConfigureAwait(false);
            }
        }
        finally
        {
            _saveLock.Release();
        }

        return true;
    }

    private void WriteFile(VersionedMemberSet next)
    {
        var list = next.Members.EncodedBytes;
        var bytes = new byte[HeaderBytes + list.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), next.Version);
        list.CopyTo(bytes, HeaderBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32.HashToUInt32(bytes.AsSpan(4)));
        CheckedFile.WriteAtomically(_path, bytes);
        _currentList = next;
    }

    private static VersionedMemberSet ReadFile(string path)
    {
        var bytes = File.ReadAllBytes(path).AsSpan();
        if (bytes.Length < HeaderBytes + sizeof(int)
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Crc32.HashToUInt32(bytes[4..]))
        {
            throw new InvalidDataException($"'{path}' is corrupt: checksum mismatch. Replace this node.");
        }

        var version = BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]);
        return new VersionedMemberSet(MemberSet.Decode(bytes[HeaderBytes..]), version);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Debug, "Rejected member list version {Offered}: this node has "
            + "version {Own}.")]
        public static partial void OfferRejected(ILogger logger, long offered, long own);
    }
}
