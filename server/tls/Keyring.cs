using System.Text.Json;
using Sched.Raft;
using Sched.Server.Platform;

namespace Sched.Server.Tls;

/// <summary>
/// Keeps the settings keys of earlier cluster secrets, because a secret can be removed before a leader has re-encrypted
/// the settings. These keys only decrypt: they authenticate no node or client. The file has one copy of all keys for
/// each current secret, encrypted with that secret, so it survives a restart at any step of a rotation and reveals
/// nothing on its own. Only <see cref="Encryptor"/> is thread-safe.
/// </summary>
internal sealed class Keyring(AuxiliaryFile file)
{
    // A key is needed only until the cluster next has a leader, which is far fewer rotations than this.
    private const int MaxKeys = 100;

    private volatile SecretEncryptor _encryptor = new([]);
    private byte[][]? _unsavedEncryptedKeys;

    /// <summary>Encrypts with the current secret, and decrypts with all keys.</summary>
    public SecretEncryptor Encryptor => _encryptor;

    /// <summary>Takes the keys of the secrets that the node has now, current secret first.</summary>
    public void SetCurrentKeys(IReadOnlyList<SettingsKey> current)
    {
        if (current.Count == 0)
        {
            return;
        }

        var known = new SecretEncryptor([.. current, .. _encryptor.Keys]);
        var saved = (file.Read<byte[][]>() ?? []).Select(copy => known.Decrypt(copy)).OfType<byte[]>()
            .SelectMany(static json => JsonSerializer.Deserialize<SettingsKey[]>(json)!);
        SettingsKey[] all = [.. known.Keys.Concat(saved).DistinctBy(static key => key.Fingerprint).Take(MaxKeys)];
        _encryptor = new SecretEncryptor(all);

        // With a single key there is nothing to save, and a start with a wrong secret must not overwrite the file.
        var text = JsonSerializer.SerializeToUtf8Bytes(all);
        _unsavedEncryptedKeys =
            all.Length == 1 ? null : [.. current.Select(key => new SecretEncryptor([key]).Encrypt(text))];
        SaveIfDirty();
    }

    /// <summary>Writes the file if it is out of date. Call this regularly, because the disk may be full.</summary>
    public void SaveIfDirty()
    {
        if (_unsavedEncryptedKeys is not null && file.TryWrite(_unsavedEncryptedKeys))
        {
            _unsavedEncryptedKeys = null;
        }
    }
}
