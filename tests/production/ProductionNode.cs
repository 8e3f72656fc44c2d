using System.Net;
using System.Text.Json.Nodes;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Wire.Api;

namespace Sched.Tests.Production;

/// <summary>
/// A machine that <c>schedd setup</c> configures. Its settings and its cluster secret are outside the data directory,
/// so they survive the loss of that disk.
/// </summary>
internal sealed class ProductionNode(string schedd, string name, string directory)
    : NodeProcess(name, Path.Combine(directory, name))
{
    private const string ReadInput = "exec \"$@\" <\"$0\"";

    public string SecretFile => Path.Combine($"{Directory}.etc", "secret");

    /// <summary>The CAs that this node's API certificate has now, as <c>schedctl cluster ca</c> prints them.</summary>
    public string CaFile => Path.Combine(Directory, "ca.pem");

    /// <summary>The admin socket, which the node creates when it starts to listen.</summary>
    public string Socket => Path.Combine(Directory, "admin.sock");

    private string ConfigFile => Path.Combine($"{Directory}.etc", "schedd.json");

    /// <summary>Runs <c>schedd setup</c> on a new machine.</summary>
    /// <param name="member">A running member of the cluster to join; null for the first node.</param>
    public async Task SetUpAsync(ProductionNode? member = null)
    {
        await RunSetupAsync(
            member, "--name", Name, "--address", MemberHost, "--api-port", $"{IPEndPoint.Parse(Address).Port}",
            "--raft-port", $"{Raft.Port}", "--peer-port", $"{Peer.Port}", "--http-port", $"{HttpPort}");

        // On loopback, a node uses TLS only if it has a name to certify.
        Configure("tls-san", "localhost");
    }

    /// <summary>Runs <c>schedd setup --join</c> on a machine that is set up and has an empty data directory.</summary>
    public Task RejoinAsync(ProductionNode member) => RunSetupAsync(member);

    /// <summary>Changes the settings file.</summary>
    public void Configure(string setting, JsonNode value)
    {
        var settings = JsonNode.Parse(File.ReadAllText(ConfigFile))!;
        settings[setting] = value;
        File.WriteAllText(ConfigFile, settings.ToJsonString());
    }

    /// <param name="program">The path of another schedd version, or null for the default.</param>
    public void Start(string? program = null) => Launch(
        program ?? schedd,

        // Behind a relay, the node does not listen on its member address.
        ["--config", ConfigFile, .. MemberHost == $"{Raft.Address}" ? [] : Identity]);

    /// <summary>Kills the node and empties its data directory.</summary>
    public async Task LoseDiskAsync()
    {
        await KillAsync();
        System.IO.Directory.Delete(Directory, recursive: true);
        System.IO.Directory.CreateDirectory(Directory);
    }

    /// <summary>Creates a client that uses the admin socket, like root on this machine.</summary>
    public SchedClient NewSocketClient() => new(new SchedClientOptions { Endpoints = [NodeSocket.Of(Socket)] });

    /// <summary>Runs <c>schedctl</c> as root on this machine.</summary>
    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public Task<ProcessResult> SchedctlAsync(params string[] words) =>
        RunAsync(Checkout.Schedctl, ["--socket", Socket, .. words]);

    /// <summary>Runs a <c>schedd</c> command, such as <c>restore</c>, on the data directory.</summary>
    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public Task<ProcessResult> ScheddAsync(params string[] words) =>
        RunAsync(WithEnvironment[0], [.. WithEnvironment[1..], schedd, .. words, "--data-dir", Directory]);

    private Task<ProcessResult> RunSetupAsync(ProductionNode? member, params string[] options) => RunAsync(
        "/bin/sh",
        [
            "-c", ReadInput, member?.SecretFile ?? "/dev/null", schedd, "setup", "--config", ConfigFile,
            "--data-dir", Directory, .. options,
            .. member is null ? [] : (string[])["--join", $"{member.MemberHost}:{member.Peer.Port}"],
        ]);

    private async Task<ProcessResult> RunAsync(string program, string[] arguments)
    {
        using var process = new RunningProgram(program, arguments);
        var result = await process.EndAsync();
        return result.ExitCode == 0 ? result : throw new InvalidOperationException(
            $"On {Name}, '{string.Join(' ', arguments)}' exited with code {result.ExitCode}: {result.Text}");
    }
}
