using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Server.Tls;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A node can decrypt settings after their secret was removed, whether or not it has restarted.</summary>
public sealed class KeyringTests : IDisposable
{
    private static readonly byte[] Text = [.. "password"u8];

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-keyring-").FullName;

    private string Place => Path.Combine(_directory, AuxiliaryFile.KeyringFileName);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    // Each word is a secret file, with one letter per secret. A '!' restarts the node with that file.
    [Theory]
    [InlineData("ab ba b")]
    [InlineData("!ab !ba !b")]
    [InlineData("!ab !b")]
    [InlineData("b !b")]
    [InlineData("ab ba b bc cb !c !c")]
    [InlineData("ba !x b !b")]
    public void A_value_stays_readable_through_a_rotation(string steps)
    {
        var keyring = Start("a");
        var data = keyring.Encryptor.Encrypt(Text);
        foreach (var step in steps.Split(' '))
        {
            keyring = step[0] == '!' ? Start(step[1..]) : keyring;
            keyring.SetCurrentKeys(KeysOf(step.TrimStart('!')));
        }

        Assert.Equal(Text, keyring.Encryptor.Decrypt(data));
        Assert.False(keyring.Encryptor.UsesCurrentKey(data));
        Assert.Null(new SecretEncryptor(KeysOf("a")).Decrypt(keyring.Encryptor.Encrypt(Text)));
    }

    [Fact]
    public void The_file_is_useless_without_a_current_secret()
    {
        var keyring = Start("ab");
        keyring.SetCurrentKeys(KeysOf("b"));

        Assert.Null(Start("a").Encryptor.Decrypt(keyring.Encryptor.Encrypt(Text)));
    }

    [Fact]
    public void A_failed_write_is_repeated()
    {
        var keyring = Start("a");
        var data = keyring.Encryptor.Encrypt(Text);
        Directory.CreateDirectory(Place + ".tmp");
        keyring.SetCurrentKeys(KeysOf("b"));
        Directory.Delete(Place + ".tmp");
        keyring.SaveIfDirty();

        Assert.Equal(Text, Start("b").Encryptor.Decrypt(data));
    }

    [Fact]
    public void The_fingerprint_is_the_start_of_the_hash_of_the_secret_file() => Assert.Equal(
        Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes($"{new string('a', 64)}\n")))[..8],
        SecretEncryptor.GetKeyFingerprint(new SecretEncryptor([KeyOf(0xaa)]).Encrypt(Text)));

    private Keyring Start(string secrets)
    {
        var keyring = new Keyring(new AuxiliaryFile(_directory, AuxiliaryFile.KeyringFileName, NullLogger.Instance));
        keyring.SetCurrentKeys(KeysOf(secrets));
        return keyring;
    }

    private static SettingsKey[] KeysOf(string secrets) => [.. secrets.Select(static letter => KeyOf((byte)letter))];

    private static SettingsKey KeyOf(byte each) =>
        ClusterSecret.DeriveSettingsKey([.. Enumerable.Repeat(each, SecretAuthority.SecretBytes)]);
}
