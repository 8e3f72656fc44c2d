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
    private const string Name = "setup";

    private const string Description = "Sets up this machine as the first node of a cluster, or adds it to one. "
        + "With --join, it prompts for the cluster secret or reads it from standard input.";

    private const UnixFileMode AllMayRead = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead
        | UnixFileMode.OtherRead;

    private const UnixFileMode AllMayEnter = AllMayRead | UnixFileMode.UserExecute | UnixFileMode.GroupExecute
        | UnixFileMode.OtherExecute;

    public static Command New(Terminal terminal)
    {
        var command = new Command(Name, Description)
        {
            Arguments.NewOption("join", "ADDRESS[:PORT]", "Adds this machine to the cluster of the node at this "
                + "address. PORT is that node's peer port; by default, the same as this node's."),
            Arguments.NewOption("name", "NAME", "This node's name. Default: the host name."),
            Arguments.NewOption("address", "ADDRESS", "The IP address at which other machines reach this machine."),
            Arguments.NewOption("config", "FILE", $"The settings file to write. Default {SetupOptions.UsualConfig}."),
            Arguments.NewOption("data-dir", "DIR", $"This node's data directory. Default {SetupOptions.UsualData}."),
        };
        Array.ForEach(SetupPorts.NewOptions(), command.Add);
        command.SetAction((parsed, _) => RunAsync(parsed, terminal));
        return command;
    }

    /// <summary>The usage error for a cluster secret among the arguments of this command, or null.</summary>
    public static string? FindSecretError(ParseResult parsed) =>
        parsed.CommandResult.Command.Name == Name
        && parsed.Tokens.Any(static token => PrivateFile.IsContent(token.Value))
            ? "The secret must not be an argument, because other users can see arguments. Omit it: this command "
                + "prompts for it, or reads it from standard input."
            : null;

    private static async Task<int> RunAsync(ParseResult parsed, Terminal terminal)
    {
        SetupOptions? options = null;
        try
        {
            options = SetupOptions.Read(parsed);
            await SetUpAsync(options, terminal);
            return 0;
        }
        catch (Exception e) when (e is InvalidDataException or DataDirectoryException or IOException
            or UnauthorizedAccessException)
        {
            await terminal.Error.WriteLineAsync($"schedd: {e.Message}");
            return options is null ? ExitCode.Usage : ExitCode.Failed;
        }
    }

    private static async Task SetUpAsync(SetupOptions options, Terminal terminal)
    {
        var isConfigured = File.Exists(options.Config);
        if (isConfigured && options.Join is null)
        {
            throw new InvalidDataException(
                $"A node is already configured in {options.Config}. Nothing was changed.");
        }

        var isService = options.IsForMachine && ServiceUnit.IsPossible;
        if (isService)
        {
            await ServiceUnit.CheckAsync();
        }

        options = isConfigured ? RejoinSetup.WithConfiguredPeerPort(options) : options;
        var member = options.JoinPeer is { } join ? FindMember(join) : null;
        if (isConfigured)
        {
            await terminal.Output.WriteLineAsync(await RejoinSetup.RunAsync(options, member!, isService));
            return;
        }

        var address = LocalAddress.Find(options.Address, member?.Address, terminal);
        DataDirectory.MakeNew(options.Data);
        MakeDirectory(Path.GetDirectoryName(options.Config)!);
        await KeepSecretAsync(options, member, terminal);
        if (member is null)
        {
            // Record in the data directory that the first startup must bootstrap the cluster. A flag in the
            // configuration file would survive the loss of the data disk and bootstrap a second cluster.
            using var directory = DataDirectory.OpenNew(options.Data);
            directory.Restored(Guid.NewGuid());
        }

        CheckedFile.Replace(options.Config, Encoding.UTF8.GetBytes(SetupSettingsWriter.Of(options, address)));
        Open(options.Config, AllMayRead);
        if (isService)
        {
            await ServiceUnit.StartAsync(options.SecretFile, options.Data);
        }

        await terminal.Output.WriteLineAsync(SetupText.Of(options, address, isService));
    }

    private static IPEndPoint FindMember(string peer) =>
        MemberAddress.TryParseEndPoint(peer, out var found)
            ? found
            : throw new InvalidDataException($"--join: the host of '{peer}' cannot be resolved. Use its IP address.");

    // Stores the cluster secret. Reuses an existing file, from an interrupted setup or copied by the user.
    private static async Task KeepSecretAsync(SetupOptions options, IPEndPoint? member, Terminal terminal)
    {
        var isThere = File.Exists(options.SecretFile);
        var secrets = isThere ? new NodeKeyFiles { Secret = options.SecretFile }.ReadSecrets()
            : member is null ? [RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes)]
            : Ask(options, terminal);
        if (member is not null)
        {
            await JoinPreflight.CheckAsync(member, options.Name, secrets);
        }

        if (!isThere)
        {
            var lines = secrets.Select(static secret => $"{Convert.ToHexStringLower(secret)}\n");
            CheckedFile.Replace(options.SecretFile, Encoding.ASCII.GetBytes(string.Concat(lines)));
        }
    }

    private static byte[][] Ask(SetupOptions options, Terminal terminal)
    {
        if (terminal.HasPerson)
        {
            terminal.Error.Write($"Cluster secret (see /etc/sched/secret on {options.Join}): ");
        }

        var text = terminal.HasPerson ? terminal.ReadHidden() : terminal.Input.ReadToEnd();
        terminal.Error.Write(terminal.HasPerson ? "\n" : "");
        return SecretAuthority.ParseSecrets(text) ?? throw new InvalidDataException(
            $"That is not a cluster secret, which has {2 * SecretAuthority.SecretBytes} hexadecimal digits. Run the "
            + $"command again, and paste the line from /etc/sched/secret on {options.Join}.");
    }

    private static void MakeDirectory(string path)
    {
        if (!Directory.Exists(path))
        {
            Directory.CreateDirectory(path);
            Open(path, AllMayEnter);
        }
    }

    // Widens permissions, because new files are private to this process's user and the node runs as a different user.
    private static void Open(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }
    }
}
