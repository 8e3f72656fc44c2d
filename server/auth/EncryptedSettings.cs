using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Auth;

/// <summary>
/// Cluster settings that contain passwords or secret URLs. They are encrypted with the cluster secret, in the cluster
/// state and in backups, so a restore needs the secret of the backup's time.
/// </summary>
internal sealed class EncryptedSettings(Replica node)
{
    public const string DashboardSettingName = "dashboard";
    public const string SmtpSettingName = "mail";
    public const string ChannelSettingPrefix = "target/";

    /// <summary>All settings that this class stores, as they are in the cluster state.</summary>
    public static KeyValuePair<string, ReadOnlyMemory<byte>>[] ListEncrypted(JobEngine engine) =>
        [.. engine.Cluster.ListSettings("").Where(static setting => IsEncryptedSetting(setting.Key))];

    /// <summary>Returns null if the setting is absent or cannot be decrypted.</summary>
    public byte[]? FindDecrypted(string name) =>
        node.Host.Read(engine => engine.Cluster.FindSetting(name)) is { IsEmpty: false } data
            ? node.Encryptor.Decrypt(data)
            : null;

    /// <summary>All settings with a name prefix. The value is null if it cannot be decrypted.</summary>
    public IEnumerable<(string Name, byte[]? Value)> ListDecrypted(string prefix) =>
        node.Host.Read(engine => engine.Cluster.ListSettings(prefix))
            .Select(setting => (setting.Key, node.Encryptor.Decrypt(setting.Value)));

    /// <summary>Identifies a setting's current value: see <see cref="PutSetting.Replaces"/>.</summary>
    public ulong GetValueHash(string name) =>
        PutSetting.HashOf(node.Host.Read(engine => engine.Cluster.FindSetting(name)));

    /// <summary>Changes a setting, or removes it. Call this on the leader's scheduler.</summary>
    /// <param name="replaces">See <see cref="PutSetting.Replaces"/>.</param>
    public async Task<ResultCode> PutAsync(string caller, string name, byte[]? value, ulong? replaces = null)
    {
        var applied =
            await node.Runtime.ProposeAsync(caller, CreatePutCommand(name, value) with { Replaces = replaces });
        return applied.Result.Code;
    }

    /// <summary>The command that changes a setting, or removes it.</summary>
    public PutSetting CreatePutCommand(string name, byte[]? value)
    {
        // A setting that ListEncrypted omits would not be re-encrypted during a rotation.
        Invariant.Holds(IsEncryptedSetting(name));
        return new PutSetting(name, value is null ? default : node.Encryptor.Encrypt(value));
    }

    private static bool IsEncryptedSetting(string name) =>
        name is DashboardSettingName or SmtpSettingName
        || name.StartsWith(ChannelSettingPrefix, StringComparison.Ordinal);
}
