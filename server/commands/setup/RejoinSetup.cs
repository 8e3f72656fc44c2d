using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Store.Disk;

namespace Sched.Server.Commands;

/// <summary>
/// <c>schedd setup --join</c> on a machine that is already set up and has an empty data directory, for example after
/// another node has restored a backup. The node keeps its name, addresses and cluster secret.
/// </summary>
internal static class RejoinSetup
{
    private static readonly JsonSerializerOptions IndentedJsonOptions = new() { WriteIndented = true };

    /// <summary>Replaces the peer port with that of the node's own member entry, if the settings have one.</summary>
    public static SetupOptions WithConfiguredPeerPort(SetupOptions options) =>
        ReadConfigFile(options.ConfigPath)[SettingKeys.Member] is JsonValue own
        && SetupPorts.ParsePort($"{own}".Split(':')[^1]) is { } port
            ? options with { Ports = options.Ports with { Peer = port } }
            : options;

    /// <summary>Points the node at a member, and returns the text to print.</summary>
    /// <exception cref="InvalidDataException">The node cannot join. Nothing was changed.</exception>
    public static async Task<string> RunAsync(SetupOptions options, IPEndPoint member, bool isService)
    {
        var settings = ReadConfigFile(options.ConfigPath);
        var (name, data) = (TextOf(SettingKeys.NodeName), TextOf(SettingKeys.DataDir));
        if (DataDirectory.HasCluster(data))
        {
            throw new InvalidDataException(
                $"A node is already configured in {options.ConfigPath}, and its directory '{data}' belongs to a "
                + "cluster. Nothing was changed. If you no longer need its data, stop it, empty the directory, "
                + "and retry.");
        }

        var secrets = new NodeKeyFiles { SecretPath = TextOf(SettingKeys.SecretFile) }.ReadSecrets();
        await JoinPreflight.EnsureCanJoinAsync(member, name, secrets);
        settings.Remove(SettingKeys.Bootstrap);
        settings[SettingKeys.Join] = options.JoinPeerAddress;
        await ReplaceConfigFileAsync(options.ConfigPath, settings.ToJsonString(IndentedJsonOptions) + "\n");
        if (isService)
        {
            await ServiceUnit.RestartAsync();
        }

        return SetupText.FormatJoinMessage(options with { NodeName = name, DataDirectory = data }, isService);

        string TextOf(string key) => settings[key] is JsonValue value && value.TryGetValue(out string? text)
            ? text
            : throw new InvalidDataException(
                $"A node is already configured in {options.ConfigPath}, without the setting '{key}'. "
                + "Nothing was changed. Start it with an empty directory, and add it: schedctl cluster add.");
    }

    // Replaces the file atomically, and keeps its owner, its permissions and any symbolic link to it.
    private static async Task ReplaceConfigFileAsync(string config, string text)
    {
        var path = new FileInfo(config).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? config;
        var tempPath = path + ".new";
        CheckedFile.WriteAtomically(tempPath, Encoding.UTF8.GetBytes(text));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(tempPath, File.GetUnixFileMode(path));
        }

        if (!await DirectoryOwner.TryCopyOwnerAsync(tempPath, path))
        {
            File.Delete(tempPath);
            throw new InvalidDataException($"Cannot keep the owner of {config}. Nothing was changed. Retry as root.");
        }

        CheckedFile.Rename(tempPath, path);
        CheckedFile.FsyncPath(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    private static JsonObject ReadConfigFile(string path)
    {
        try
        {
            return JsonNode.Parse(File.ReadAllText(path), documentOptions: RawSettings.JsonOptions) as JsonObject ?? [];
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{path} is not valid JSON: {e.Message} Nothing was changed.", e);
        }
    }
}
