using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Auth;

/// <summary>
/// Cluster settings that contain passwords or secret URLs. They are encrypted with the cluster secret, in the cluster
/// state and in backups, so they must be set again after a restore with a different secret.
/// </summary>
internal sealed class EncryptedSettings(Replica node)
{
    /// <summary>Returns null if the setting is absent or cannot be decrypted.</summary>
    public byte[]? Find(string name) =>
        node.Host.Read(engine => engine.Cluster.FindSetting(name)) is { IsEmpty: false } data
            ? node.Encryptor.Open(data.Span)
            : null;

    /// <summary>All settings with a name prefix. The value is null if it cannot be decrypted.</summary>
    public IEnumerable<(string Name, byte[]? Value)> List(string start) =>
        node.Host.Read(engine => engine.Cluster.ListSettings(start))
            .Select(setting => (setting.Key, node.Encryptor.Open(setting.Value.Span)));

    /// <summary>Identifies a setting's current value: see <see cref="PutSetting.Replaces"/>.</summary>
    public ulong HashOf(string name) => PutSetting.HashOf(node.Host.Read(engine => engine.Cluster.FindSetting(name)));

    /// <summary>Changes a setting, or removes it. Call this on the leader's scheduler.</summary>
    /// <param name="replaces">See <see cref="PutSetting.Replaces"/>.</param>
    public async Task<ResultCode> PutAsync(string caller, string name, byte[]? value, ulong? replaces = null)
    {
        var applied = await node.Runtime.ProposeAsync(caller, Put(name, value) with { Replaces = replaces });
        return applied.Result.Code;
    }

    /// <summary>The command that changes a setting, or removes it.</summary>
    public PutSetting Put(string name, byte[]? value) =>
        new(name, value is null ? default : node.Encryptor.Close(value));

    /// <summary>
    /// Re-encrypts the settings with the new cluster secret during a rotation, while nodes still have both secrets.
    /// Call this on the leader's scheduler.
    /// </summary>
    public async Task SealAgainAsync()
    {
        foreach (var (name, _) in node.Host.Read(static engine => engine.Cluster.ListSettings("")))
        {
            // Read the setting again, because a user may have changed it in the meantime.
            var data = node.Host.Read(engine => engine.Cluster.FindSetting(name));
            if (!data.IsEmpty && !node.Encryptor.IsPresent(data.Span) && node.Encryptor.Open(data.Span) is { } value)
            {
                await PutAsync(EntryHeader.LeaderName, name, value, PutSetting.HashOf(data));
            }
        }
    }
}
