using System.Collections;
using System.Net;
using Sched.Server.Commands;
using Sched.Server.Settings;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>
/// Tests the files that <c>schedd setup</c> writes and the input it rejects. It must never modify an existing file.
/// </summary>
public sealed class SetupTests : IDisposable
{
    private const string Secret = "5ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2";

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-setup-").FullName;

    private string Config => Path.Combine(_directory, "etc", "schedd.json");

    private string Data => Path.Combine(_directory, "data");

    private string[] Files => ["--config", Config, "--data-dir", Data];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(null, null)]
    [InlineData("10.0.0.1", "10.0.0.1:7072")]
    [InlineData("fd00::1", "[fd00::1]:7072")]
    [InlineData("n1.example.org", "n1.example.org:7072")]
    [InlineData("10.0.0.1:8072", "10.0.0.1:8072")]
    [InlineData("[fd00::1]:8072", "[fd00::1]:8072")]
    [InlineData("n1.example.org:8072", "n1.example.org:8072")]
    public async Task The_settings_are_complete_and_encrypt_everything(string? member, string? asked)
    {
        Assert.Equal(0, (await RunAsync([.. Files, "--address", "127.0.0.1"])).Code);
        string[] join = member is null ? [] : ["--join", member];
        var options = SetupOptions.FromArguments(ScheddArguments.Parse(["setup", .. Files, "--name", "n7", .. join]));
        await File.WriteAllTextAsync(
            Config, SetupSettingsWriter.CreateConfigJson(options, IPAddress.Parse("10.0.0.7")),
            TestContext.Current.CancellationToken);

        // Restrict the secret file to its owner, as schedd does for the files it creates.
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(options.SecretFilePath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        var raw = ScheddArguments.Read(["--config", Config], new Hashtable());
        var settings = new SettingsValidator(raw).Validate();

        Assert.Empty(raw.Errors);
        Assert.Equal(
            ("n7", "10.0.0.7:7070", Data), (settings!.Name, $"{settings.ApiEndPoint}", settings.DataDirectory));
        Assert.Equal(
            ("10.0.0.7:7071", "10.0.0.7:7072"),
            ($"{settings.LocalAddress.RaftEndPoint}", $"{settings.LocalAddress.PeerEndPoint}"));
        Assert.True(settings is { IssuesOwnCertificate: true, RequiresApiTokens: true, NodeKeys.IsConfigured: true });
        Assert.Equal((false, asked), (settings.Bootstrap, settings.JoinAddress));
    }

    [Fact]
    public async Task The_port_options_set_the_listeners_and_the_default_port_of_a_join()
    {
        string[] ports = ["--api-port", "8070", "--raft-port", "8071", "--peer-port", "8072", "--http-port", "8073"];

        var (code, output, _) = await RunAsync([.. Files, "--address", "127.0.0.1", .. ports]);

        Assert.Equal(0, code);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Path.Combine(_directory, "etc", "secret"), UnixFileMode.UserRead);
        }

        MessageAssert.Mentions(output, $"--join 127.0.0.1 {string.Join(' ', ports)}");
        var settings = new SettingsValidator(ScheddArguments.Read(["--config", Config], new Hashtable()));
        Assert.Equal((8070, 8071, 8072, 8073), PortsOf(settings.Validate()!));
        string[] join = ["setup", .. Files, "--join", "10.0.0.1"];
        Assert.Equal(
            "10.0.0.1:8072", SetupOptions.FromArguments(ScheddArguments.Parse([.. join, .. ports])).JoinPeerAddress);
        Assert.Equal(
            "10.0.0.1:8072",
            RejoinSetup.WithConfiguredPeerPort(SetupOptions.FromArguments(ScheddArguments.Parse(join)))
                .JoinPeerAddress);

        static (int, int, int, int) PortsOf(NodeSettings node) =>
            (node.ApiEndPoint.Port, node.RaftEndPoint.Port, node.PeerEndPoint.Port, node.HttpEndPoint.Port);
    }

    [Fact]
    public async Task A_second_setup_changes_nothing()
    {
        Assert.Equal(0, (await RunAsync([.. Files, "--address", "127.0.0.1"])).Code);
        var before = ReadAll();
        Assert.Equal(["data/lock", "data/node.json", "etc/schedd.json", "etc/secret"], before.Keys.Order());

        var (code, _, error) = await RunAsync([.. Files, "--address", "127.0.0.1"]);

        Assert.Equal(1, code);
        Golden.Check(error);
        Assert.Equal(before, ReadAll());
    }

    [Fact]
    public async Task A_directory_with_data_is_left_alone()
    {
        Directory.CreateDirectory(Data);
        await File.WriteAllTextAsync(Path.Combine(Data, "mine"), "x", TestContext.Current.CancellationToken);

        var (code, _, error) = await RunAsync([.. Files, "--address", "127.0.0.1"]);

        Assert.Equal(1, code);
        Golden.Check(error);
        Assert.Equal(["data/mine"], ReadAll().Keys);
    }

    [Theory]
    [InlineData("--join", "--join")]
    [InlineData("--join --name n2", "--join")]
    [InlineData("--join https://10.0.0.1:7070", "10.0.0.1")]
    [InlineData("--name n/1", "--name|NAME")]
    [InlineData("--address here", "IP")]
    [InlineData("--port 1", "'--port'")]
    [InlineData("--api-port 65536", "--api-port|65536|65535")]
    [InlineData("--api-port 7072", "--api-port|--peer-port|7072")]
    [InlineData($"--join 10.0.0.1 {Secret}", "")]
    [InlineData($"--join {Secret}", "")]
    public async Task Invalid_options_are_explained(string line, string data)
    {
        var (code, _, error) = await RunAsync([.. Files, .. line.Split(' ')]);

        Assert.Equal(2, code);
        Golden.Check(error, data);
        Assert.DoesNotContain(Secret, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--address 192.0.2.1", "", "192.0.2.1")]
    [InlineData("--join 127.0.0.1", "hello", "64")]
    [InlineData("--join 127.0.0.1", "", "/etc/sched/secret|127.0.0.1")]
    [InlineData("--join 127.200.0.1", Secret, "127.200.0.1:7072")]
    public async Task A_failed_setup_leaves_no_file(string line, string input, string data)
    {
        var (code, _, error) = await RunAsync([.. Files, .. line.Split(' ')], input);

        Assert.Equal(1, code);
        MessageAssert.Mentions(error, data);
        Assert.Empty(ReadAll());
    }

    [Fact]
    public void With_several_addresses_the_user_is_prompted_to_choose()
    {
        IPAddress[] two = [IPAddress.Parse("10.0.0.1"), IPAddress.Parse("172.17.0.1")];

        Assert.Equal(two[0], LocalAddress.ChooseOrPrompt(two[..1], NewTerminal("")));
        Assert.Equal(
            two[1], LocalAddress.ChooseOrPrompt(two, NewTerminal("172.17.0.1\n") with { IsInteractive = true }));
        Assert.Contains("--address ADDRESS", ErrorOf([], hasPerson: true), StringComparison.Ordinal);
        Assert.Contains("10.0.0.1, 172.17.0.1", ErrorOf(two, hasPerson: false), StringComparison.Ordinal);
        Golden.Check(ErrorOf(two, hasPerson: true));

        static string ErrorOf(IPAddress[] found, bool hasPerson) => Assert.Throws<InvalidDataException>(
            () => LocalAddress.ChooseOrPrompt(found, NewTerminal("10.0.0.9\n") with { IsInteractive = hasPerson }))
                .Message;
    }

    private static Terminal NewTerminal(string input) => new()
    {
        Output = new StringWriter(),
        Error = new StringWriter(),
        Input = new StringReader(input),
    };

    private static Task<(int Code, string Output, string Error)> RunAsync(string[] words, string input = "") =>
        ScheddArguments.RunAsync(["setup", .. words], input);

    private Dictionary<string, string> ReadAll() => Directory.GetFiles(_directory, "*", SearchOption.AllDirectories)
        .ToDictionary(path => Path.GetRelativePath(_directory, path), File.ReadAllText);
}
