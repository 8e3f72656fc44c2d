using System.CommandLine;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Store.Disk;

namespace Sched.Server.Commands;

/// <summary>
/// <c>schedd setup</c>: sets up this machine as the first node of a cluster, or as an additional node with
/// <c>--join</c>. It writes the settings last. On a machine that is already set up, it only changes which member an
/// empty node asks to join.
/// </summary>
internal static class SetupCommand
{
    private const string CommandName = "setup";

    private const string HelpText = "Sets up this machine as the first node of a cluster, or adds it to one. "
        + "With --join, it prompts for the cluster secret or reads it from standard input.";

    private const UnixFileMode WorldReadableFileMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const UnixFileMode WorldReadableDirectoryMode =
        WorldReadableFileMode | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public static Command CreateCommand(Terminal terminal)
    {
        var command = new Command(CommandName, HelpText)
        {
            Arguments.CreateOption("join", "ADDRESS[:PORT]", "Adds this machine to the cluster of the node at this "
                + "address. PORT is that node's peer port; by default, the same as this node's."),
            Arguments.CreateOption("name", "NAME", "This node's name. Default: the host name."),
            Arguments.CreateOption("address", "ADDRESS", "The IP address at which other machines reach this machine."),
            Arguments.CreateOption(
                "config", "FILE", $"The settings file to write. Default {SetupOptions.DefaultConfigPath}."),
            Arguments.CreateOption(
                "data-dir", "DIR", $"This node's data directory. Default {SetupOptions.DefaultDataDirectory}."),
        };
        Array.ForEach(SetupPorts.CreateCliOptions(), command.Add);
        command.SetAction((parsed, _) => RunAsync(parsed, terminal));
        return command;
    }

    /// <summary>The usage error for a cluster secret among the arguments of this command, or null.</summary>
    public static string? CheckNoSecretInArguments(ParseResult parsed) =>
        parsed.CommandResult.Command.Name == CommandName
        && parsed.Tokens.Any(static token => PrivateFile.LooksLikeSecret(token.Value))
            ? "The secret must not be an argument, because other users can see arguments. Omit it: this command "
                + "prompts for it, or reads it from standard input."
            : null;

    private static async Task<int> RunAsync(ParseResult parsed, Terminal terminal)
    {
        SetupOptions? options = null;
        try
        {
            options = SetupOptions.FromArguments(parsed);
            await SetUpNodeAsync(options, terminal);
            return 0;
        }
        catch (Exception e) when (e is InvalidDataException or DataDirectoryException or IOException
            or UnauthorizedAccessException)
        {
            await terminal.Error.WriteLineAsync($"schedd: {e.Message}");
            return options is null ? ExitCode.UsageError : ExitCode.Failed;
        }
    }

    private static async Task SetUpNodeAsync(SetupOptions options, Terminal terminal)
    {
        var isConfigured = File.Exists(options.ConfigPath);
        if (isConfigured && options.JoinAddress is null)
        {
            throw new InvalidDataException(
                $"A node is already configured in {options.ConfigPath}. Nothing was changed.");
        }

        var isService = options.IsSystemService && ServiceUnit.IsSystemdRunning;
        if (isService)
        {
            await ServiceUnit.CheckPrerequisitesAsync();
        }

        options = isConfigured ? RejoinSetup.WithConfiguredPeerPort(options) : options;
        var member = options.JoinPeerAddress is { } join ? ResolveJoinAddress(join) : null;
        if (isConfigured)
        {
            await terminal.Output.WriteLineAsync(await RejoinSetup.RunAsync(options, member!, isService));
            return;
        }

        var address = LocalAddress.Detect(options.AdvertisedAddress, member?.Address, terminal);
        DataDirectory.CreateEmpty(options.DataDirectory);
        EnsureDirectory(Path.GetDirectoryName(options.ConfigPath)!);
        await StoreClusterSecretAsync(options, member, terminal);
        if (member is null)
        {
            // Record in the data directory that the first startup must bootstrap the cluster. A flag in the
            // configuration file would survive the loss of the data disk and bootstrap a second cluster.
            using var directory = DataDirectory.OpenNew(options.DataDirectory);
            directory.MarkReadyToBootstrap(Guid.NewGuid());
        }

        CheckedFile.WriteAtomically(
            options.ConfigPath, Encoding.UTF8.GetBytes(SetupSettingsWriter.CreateConfigJson(options, address)));
        SetPermissions(options.ConfigPath, WorldReadableFileMode);
        if (isService)
        {
            await ServiceUnit.StartAsync(options.SecretFilePath, options.DataDirectory);
        }

        await terminal.Output.WriteLineAsync(SetupText.FormatNextSteps(options, address, isService));
    }

    private static IPEndPoint ResolveJoinAddress(string peer) =>
        MemberAddress.TryParseEndPoint(peer, out var found)
            ? found
            : throw new InvalidDataException($"--join: the host of '{peer}' cannot be resolved. Use its IP address.");

    // Stores the cluster secret. Reuses an existing file, from an interrupted setup or copied by the user.
    private static async Task StoreClusterSecretAsync(SetupOptions options, IPEndPoint? member, Terminal terminal)
    {
        var fileExists = File.Exists(options.SecretFilePath);
        var secrets = fileExists ? new NodeKeyFiles { SecretPath = options.SecretFilePath }.ReadSecrets()
            : member is null ? [RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes)]
            : PromptForSecrets(options, terminal);
        if (member is not null)
        {
            await JoinPreflight.EnsureCanJoinAsync(member, options.NodeName, secrets);
        }

        if (!fileExists)
        {
            var lines = secrets.Select(static secret => $"{Convert.ToHexStringLower(secret)}\n");
            CheckedFile.WriteAtomically(options.SecretFilePath, Encoding.ASCII.GetBytes(string.Concat(lines)));
        }
    }

    private static byte[][] PromptForSecrets(SetupOptions options, Terminal terminal)
    {
        if (terminal.IsInteractive)
        {
            terminal.Error.Write($"Cluster secret (see /etc/sched/secret on {options.JoinAddress}): ");
        }

        var text = terminal.IsInteractive ? terminal.ReadLineWithoutEcho() : terminal.Input.ReadToEnd();
        terminal.Error.Write(terminal.IsInteractive ? "\n" : "");
        return SecretAuthority.ParseSecrets(text) ?? throw new InvalidDataException(
            $"That is not a cluster secret, which has {2 * SecretAuthority.SecretBytes} hexadecimal digits. Run the "
            + $"command again, and paste the line from /etc/sched/secret on {options.JoinAddress}.");
    }

    private static void EnsureDirectory(string path)
    {
        if (!Directory.Exists(path))
        {
            Directory.CreateDirectory(path);
            SetPermissions(path, WorldReadableDirectoryMode);
        }
    }

    // Widens permissions, because new files are private to this process's user and the node runs as a different user.
    private static void SetPermissions(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }
    }
}
