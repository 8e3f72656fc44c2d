using System.Collections;
using System.Net;
using System.Text.Json.Nodes;
using Sched.Server.Settings;
using Sched.Tests.Architecture;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>All settings are validated before the node exits, so an operator sees all errors together.</summary>
public sealed class SettingsTests
{
    private const string Secret = "5ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2";
    private const string Key = $"-----BEGIN PRIVATE KEY-----\n{Secret}";

    private static readonly string[] Good =
    [
        "--name", "n1", "--data-dir", "data", "--api", "127.0.0.1:7070", "--raft", "127.0.0.1:7071",
        "--peer", "127.0.0.1:7072",
    ];

    private static readonly string[] Members =
    [
        "--member", "n1=127.0.0.1:7071:7072", "--member", "n2=127.0.0.1:7081:7082",
        "--member", "n3=127.0.0.1:7091:7092", "--no-auth",
    ];

    [Fact]
    public void A_node_without_members_is_a_cluster_of_one()
    {
        var settings = Check(Good, out var faults);

        Assert.Empty(faults);
        var member = Assert.Single(settings!.Members);
        Assert.Equal("n1", member.Name);
        Assert.Equal(settings.RaftEndPoint, member.RaftEndPoint);
        Assert.False(settings.Bootstrap);
    }

    [Fact]
    public void Certificate_names_are_a_list()
    {
        var settings = Check(Good, out var faults, ("SCHED_TLS_SAN", "sched.shop.svc, *.example.org,10.0.0.9"));

        Assert.Empty(faults);
        Assert.Equal(["sched.shop.svc", "*.example.org", "10.0.0.9"], settings!.ExtraCertificateNames);
    }

    [Theory]
    [InlineData("--tls-san", "https://sched.example.org")]
    [InlineData("--tls-san", "sched.example.org:7070")]
    [InlineData("--bootstrap-token-file", "no-such-file")]
    public void An_unusable_access_setting_is_rejected(string flag, string value)
    {
        Assert.Null(Check([.. Good, flag, value], out var faults));
        Assert.Contains($"{flag}: '{value}'", Assert.Single(faults), StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_in_place_of_its_file_is_not_printed()
    {
        var token = V1.IssuedToken.NewSecret();

        Assert.Null(Check([.. Good, "--bootstrap-token-file", token], out var faults));
        Assert.DoesNotContain(token, Assert.Single(faults), StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_is_enough_for_a_single_node()
    {
        var settings = Check(["--data-dir", "data", "--bootstrap"], out var faults);

        Assert.Empty(faults);
        var member = Assert.Single(settings!.Members);
        Assert.Equal(
            ("n1", "127.0.0.1:7071", "127.0.0.1:7072"),
            (member.Name, $"{member.RaftEndPoint}", $"{member.PeerEndPoint}"));
        Assert.True(settings.Bootstrap);
        Assert.False(Check(["--data-dir", "data"], out _)!.Bootstrap);
    }

    [Theory]
    [InlineData("--raft 127.0.0.1:7071", "--peer")]
    [InlineData("--peer 127.0.0.1:7072 --name n2", "--raft")]
    [InlineData("--member n1=127.0.0.1:7071:7072", "--name --raft --peer")]
    public void A_node_in_a_larger_cluster_needs_its_name_and_all_addresses(string flags, string missing)
    {
        Check(["--data-dir", "data", .. flags.Split(' ')], out var faults);

        Golden.Check(string.Join('\n', faults), missing.Replace(' ', '|'));
    }

    [Fact]
    public void Flags_name_every_member()
    {
        var settings = Check([.. Good, .. Members, "--bootstrap"], out var faults);

        Assert.Empty(faults);
        Assert.Equal(["n1", "n2", "n3"], settings!.Members.Select(member => member.Name));
        Assert.Equal(IPEndPoint.Parse("127.0.0.1:7092"), settings.Members[2].PeerEndPoint);
        Assert.True(settings.Bootstrap);
    }

    [Fact]
    public void All_errors_are_reported_together()
    {
        var settings = Check(
            [
                "--name", "n 1", "--raft", "nowhere", "--peer", "127.0.0.1:7072", "--member", "n2",
                "--election-timeout-ms", "300-200", "--log-level", "loud", "--nonsense", "--tls-cert", "a.pem",
                "--expected-jobs", "many", "--log-format", "xml", "--trace-link", "ftp://traces/{traceId}",
            ],
            out var faults);

        Assert.Null(settings);
        string[] about =
        [
            "--name", "--data-dir", "--raft", "--member", "--election-timeout-ms", "--log-level", "--nonsense",
            "--tls-cert", "--expected-jobs", "--log-format", "--trace-link",
        ];
        Assert.All(about, name => Assert.Contains(faults, fault => fault.Contains(name, StringComparison.Ordinal)));
        Assert.Equal(about.Length, faults.Count);
    }

    [Fact]
    public void A_flag_overrides_a_variable()
    {
        var settings = Check(
            [.. Good, "--cluster-name", "blue"], out _, ("SCHED_CLUSTER_NAME", "green"), ("SCHED_LOG_LEVEL", "debug"));

        Assert.Equal("blue", settings!.ClusterName);
        Assert.Equal(Microsoft.Extensions.Logging.LogLevel.Debug, settings.LogLevel);
    }

    [Fact]
    public void A_variable_names_members_with_commas()
    {
        var settings = Check(
            [.. Good, "--no-auth"],
            out var faults,
            ("SCHED_MEMBER", "n1=127.0.0.1:7071:7072, n2=127.0.0.1:7081:7082"));

        Assert.Empty(faults);
        Assert.Equal(2, settings!.Members.Count);
    }

    [Theory]
    [InlineData("n2=no.such.host.invalid:7081:7082", true)]
    [InlineData("n2=no such host:7081:7082", false)]
    [InlineData("n2=127.0.0.1:7081", false)]
    public void Another_member_may_have_an_unresolvable_host_name(string member, bool isGood)
    {
        var settings = Check(
            [.. Good, "--no-auth"], out var faults, ("SCHED_MEMBER", $"n1=127.0.0.1:7071:7072,{member}"));

        Assert.Equal(isGood, faults.Count == 0);
        Assert.NotEqual(true, settings?.Members[1].IsResolved);
    }

    [Fact]
    public void A_variable_overrides_the_file_and_the_file_may_hold_lists()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(
                file,
                """
                {
                  "name": "n1", "data-dir": "data", "raft": "127.0.0.1:7071", "peer": "127.0.0.1:7072",
                  "member": ["n1=127.0.0.1:7071:7072", "n2=127.0.0.1:7081:7082"],
                  "bootstrap": true, "no-auth": true, "expected-jobs": 5000, "tls-cert": null, "cluster-name": "green"
                }
                """);

            var settings = Check(["--config", file], out var faults, ("SCHED_CLUSTER_NAME", "blue"));

            Assert.Empty(faults);
            Assert.Equal("blue", settings!.ClusterName);
            Assert.Equal(2, settings.Members.Count);
            Assert.True(settings.Bootstrap);
            Assert.Equal(5000, settings.ExpectedJobs);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("SCHED_MANUAL_FINALISE", "SCHED_MANUAL_FINALIZE")]
    [InlineData("SCHED_ELECTION_TIMEOUT", "SCHED_ELECTION_TIMEOUT_MS")]
    [InlineData("SCHED_MEMBERS", "SCHED_MEMBER")]
    [InlineData("SCHED_DATADIR", "SCHED_DATA_DIR")]
    public void A_misspelled_variable_is_an_error(string name, string meant)
    {
        Check(Good, out var faults, (name, "1"));

        MessageAssert.Mentions(Assert.Single(faults), $"{name}|{meant}");
    }

    [Fact]
    public void The_variables_of_clients_jobs_and_Kubernetes_are_ignored()
    {
        string[] names =
        [
            "ENDPOINTS", "NAMESPACE", "TOKEN_FILE", "CA_FILE", "SOCKET", "JOB_ID", "STATE_FILE", "DEV_API", "NODE",
            "NODE_ID", "PORT", "API_PORT", "HTTP_SERVICE_HOST",
        ];

        Check(Good, out var faults, [.. names.Select(static name => ($"SCHED_{name}", "1"))]);

        Assert.Empty(faults);
    }

    [Fact]
    public void The_Helm_chart_accepts_exactly_the_known_settings()
    {
        var schema = JsonNode.Parse(File.ReadAllText(Repository.Absolute("deploy/helm/values.schema.json")))!;

        Assert.Equal(
            SettingKeys.All.Select(static key => (key.Name, key.IsSwitch)).Order(),
            schema["properties"]!["settings"]!["properties"]!.AsObject()
                .Select(static each => (each.Key, $"{each.Value!["$ref"]}" == "#/definitions/switch")).Order());
    }

    [Fact]
    public void A_missing_file_and_an_unknown_setting_are_errors()
    {
        Check([.. Good, "--config", "/nowhere/at/all.json"], out var faults);

        Assert.Contains("/nowhere/at/all.json", Assert.Single(faults), StringComparison.Ordinal);
    }

    [Fact]
    public void Beyond_loopback_the_node_issues_a_certificate_unless_plaintext_is_allowed()
    {
        string[] open = [.. Good, "--api", "0.0.0.0:7070"];

        Assert.False(Check(Good, out _)!.IssuesOwnCertificate);
        Assert.True(Check(open, out _)!.IssuesOwnCertificate);
        Assert.Null(Check([.. open, "--insecure-listen-beyond-loopback"], out _)!.ApiCertificate);
    }

    [Fact]
    public void A_certificate_name_enables_TLS_on_loopback() =>
        Assert.True(Check([.. Good, "--tls-san", "sched.example.org"], out _)!.IssuesOwnCertificate);

    [Fact]
    public void The_listen_address_may_differ_from_the_member_address()
    {
        string[] elsewhere = [.. Good, "--raft", "0.0.0.0:7071", "--secret-file", "/nowhere"];
        Check(elsewhere, out var faults);
        Assert.Contains(faults, fault => fault.Contains("--member NAME", StringComparison.Ordinal));

        var settings = Check([.. Good, "--raft", "127.0.0.9:7071", .. Members], out faults);
        Assert.Empty(faults);
        Assert.Equal(
            ("127.0.0.1:7071", "127.0.0.9:7071"), ($"{settings!.RaftEndPoint}", $"{settings.RaftListenEndPoint}"));
    }

    [Fact]
    public void Peer_traffic_beyond_loopback_requires_a_private_secret_file()
    {
        var file = Path.GetTempFileName();
        try
        {
            string[] open = [.. Good, "--peer", "0.0.0.0:7072", .. Members];
            Check([.. open, "--insecure-listen-beyond-loopback"], out var faults);
            Assert.Contains("schedctl cluster secret", Assert.Single(faults), StringComparison.Ordinal);

            File.WriteAllText(file, new string('a', 64) + "\n");
            Check([.. open, "--secret-file", file], out faults);
            Assert.Empty(faults);

            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.OtherRead);
            }

            Check([.. open, "--secret-file", file], out faults);
            Assert.Contains($"chmod 600 {file}", Assert.Single(faults), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("secret")]
    [InlineData("00 11")]
    public void An_invalid_secret_is_rejected_without_showing_it(string text)
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, text);
            Check([.. Good, "--secret-file", file], out var faults);
            var fault = Assert.Single(faults);
            Golden.Check(fault);
            Assert.DoesNotContain("00 11", fault, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("--secret-file", Secret)]
    [InlineData("--secret-file", Secret, Secret)]
    [InlineData("--secret-file", $"{Secret}\n{Secret}")]
    [InlineData("--node-key", $"--node-key={Key}", "--node-ca", "/nowhere", "--node-cert", "/nowhere")]
    [InlineData("--tls-key", $"--tls-key={Key}", "--tls-cert", "/nowhere")]
    public void A_secret_passed_instead_of_its_path_is_not_shown(string setting, params string[] more)
    {
        Check([.. Good, .. more[0].StartsWith('-') ? more : [setting, .. more]], out var faults);
        Assert.Contains(faults, fault => fault.StartsWith($"{setting} requires", StringComparison.Ordinal));
        Assert.DoesNotContain(faults, fault => fault.Contains(Secret, StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_must_be_among_its_members_with_its_own_port()
    {
        Check([.. Good, .. Members[2..]], out var faults);
        Golden.Check(Assert.Single(faults));

        Check([.. Good, .. Members, "--raft", "127.0.0.1:7999"], out faults);
        MessageAssert.Mentions(Assert.Single(faults), "--raft|7999");
    }

    [Fact]
    public void A_node_listens_on_its_member_address_by_default()
    {
        var settings = Check(["--name", "n2", "--data-dir", "data", .. Members], out var faults);

        Assert.Empty(faults);
        Assert.Equal(
            (settings!.Members[1].RaftEndPoint, settings.Members[1].PeerEndPoint),
            (settings.RaftListenEndPoint, settings.PeerEndPoint));
    }

    [Fact]
    public void Checkpoint_and_log_bounds_are_consistent()
    {
        var settings = Check(Good, out var faults);
        Assert.Empty(faults);
        Assert.Equal(new CheckpointBounds(), settings!.CheckpointBounds);
        Assert.Equal(new LogBounds(), settings.LogBounds);

        settings = Check(
            [
                .. Good, "--checkpoint-entries", "50", "--checkpoint-min-interval-ms", "0", "--log-lag-alert-entries",
                "90",
                "--log-max-entries", "101",
            ],
            out faults);
        Assert.Empty(faults);
        Assert.Equal(new CheckpointBounds(50, TimeSpan.Zero), settings!.CheckpointBounds);
        Assert.Equal(new LogBounds(90, 101), settings.LogBounds);

        Check([.. Good, "--log-lag-alert-entries", "800000"], out faults);
        Golden.Check(Assert.Single(faults), "--log-lag-alert-entries|800000");

        settings = Check([.. Good, "--checkpoint-entries", "300000"], out _);
        Assert.Equal(new LogBounds(360_000, 960_000), settings!.LogBounds);

        Check([.. Good, "--checkpoint-entries", "400000", "--log-max-entries", "800000"], out faults);
        Golden.Check(Assert.Single(faults), "--checkpoint-entries");
    }

    [Theory]
    [InlineData("--checkpoint-entries", "0")]
    [InlineData("--checkpoint-min-interval-ms", "-1")]
    [InlineData("--log-max-entries", "1000001")]
    [InlineData("--expected-jobs", "999")]
    [InlineData("--expected-jobs", "1e6")]
    public void The_error_for_a_number_out_of_range_contains_the_range(string flag, string value)
    {
        Check([.. Good, flag, value], out var faults);

        Golden.Check(Assert.Single(faults), $"{flag}|'{value}'");
    }

    [Theory]
    [InlineData("nowhere", false)]
    [InlineData("a b:1", false)]
    [InlineData("node1:99999", false)]
    [InlineData("node1.example:7070", true)]
    [InlineData("[::1]:7070", true)]
    public void The_advertise_address_needs_a_host_and_a_port(string address, bool isGood)
    {
        Check([.. Good, "--advertise-address", address], out var faults);

        Assert.Equal(isGood, faults.Count == 0);
        Assert.All(faults, fault => MessageAssert.Mentions(fault, $"--advertise-address|'{address}'|HOST:PORT"));
    }

    [Fact]
    public void No_auth_is_allowed_only_on_loopback_and_needs_no_secret()
    {
        string[] beyond = ["--insecure-listen-beyond-loopback", "--api", "10.0.0.1:7070"];
        Check([.. Good, "--no-auth", .. beyond], out var faults);
        Golden.Check(Assert.Single(faults));

        Check([.. Good, .. Members[..^1]], out faults);
        Golden.Check(Assert.Single(faults), "--secret-file");

        // A node that starts alone generates a secret in its directory.
        Assert.True(Check([.. Good, .. beyond], out faults)!.NodeKeys.IsSecretGenerated);
        Assert.Empty(faults);
    }

    [Theory]
    [InlineData("--join 10.0.0.1", "--join|'10.0.0.1'|HOST:PEER-PORT")]
    [InlineData("--join 10.0.0.1:7072 --bootstrap", "--join|--bootstrap")]
    public void A_node_either_joins_an_address_or_bootstraps(string flags, string data)
    {
        Check([.. Good, "--no-auth", .. flags.Split(' ')], out var faults);
        Golden.Check(Assert.Single(faults), data);

        // A joining node needs the existing cluster's secret and must not generate its own.
        Check([.. Good, "--join", "10.0.0.1:7072"], out faults);
        Golden.Check(Assert.Single(faults), "--secret-file");
    }

    [Fact]
    public void A_member_listening_on_all_addresses_needs_an_advertise_address()
    {
        string[] open = [.. Good, "--api", "0.0.0.0:7070", "--insecure-listen-beyond-loopback"];

        Check(open, out var faults);
        Assert.Empty(faults);

        Check([.. open, .. Members], out faults);
        Golden.Check(
            Assert.Single(faults, static fault => fault.Contains("--advertise-address", StringComparison.Ordinal)));

        Check([.. open, .. Members, "--advertise-address", "node1:7070"], out faults);
        Assert.DoesNotContain(faults, static fault => fault.Contains("--advertise-address", StringComparison.Ordinal));
    }

    [Fact]
    public void An_option_is_not_read_as_the_value_of_the_previous_one()
    {
        Check([.. Good, "--cluster-name", "--bootstrap"], out var faults);

        Golden.Check(Assert.Single(faults), "--cluster-name");
    }

    [Fact]
    public void Dev_mode_accepts_only_an_API_address_and_a_directory()
    {
        var raw = ScheddArguments.Read(["--dev", "--raft", "127.0.0.1:1"], new Hashtable());
        Golden.Check(Assert.Single(raw.Errors), "--raft");

        raw = ScheddArguments.Read(["--dev", "--api", "127.0.0.1:7170"], new Hashtable());
        Assert.Equal(7170, DevSettings.ReadApiEndPoint(raw)?.Port);
        Assert.Empty(raw.Errors);

        raw = ScheddArguments.Read(["--dev", "--api", "0.0.0.0"], new Hashtable());
        Assert.Null(DevSettings.ReadApiEndPoint(raw));
        MessageAssert.Mentions(Assert.Single(raw.Errors), "127.0.0.1:PORT");
        Assert.Empty(ScheddArguments.Read(["--dev"], new Hashtable { ["SCHED_NAME"] = "n1" }).Errors);

        raw = ScheddArguments.Read(["--dev", "--data-dir", "here", "--exit-on-stdin-close"], new Hashtable());
        Assert.Equal(("here", true), (raw.DevDataDirectory, raw.ExitsWithParent));
        Assert.Empty(raw.Errors);
    }

    [Theory]
    [InlineData(null, null, null)]
    [InlineData(null, "0.0.0.0:7070", "0.0.0.0:7070")]
    [InlineData("127.0.0.1:7170", "0.0.0.0:7070", "127.0.0.1:7170")]
    public void A_development_node_takes_its_address_from_the_flag_or_else_its_own_variable(
        string? flag, string? variable, string? expected)
    {
        var raw = ScheddArguments.Read(
            flag is null ? ["--dev"] : ["--dev", "--api", flag],
            new Hashtable { ["SCHED_API"] = "10.0.0.1:7070", ["SCHED_DEV_API"] = variable });

        Assert.Equal(expected, DevSettings.ReadApiEndPoint(raw)?.ToString());
        Assert.Empty(raw.Errors);
    }

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    [InlineData("0.0.0.0", "127.0.0.1", true)]
    [InlineData("[::]", "[::1]", true)]
    [InlineData("10.0.0.1", "10.0.0.1", true)]
    public void Only_the_dashboard_of_a_development_node_follows_its_API_beyond_loopback(
        string host, string advertised, bool isExposed)
    {
        var api = IPEndPoint.Parse($"{host}:7170");

        var settings = DevSettings.CreateWithDefaultPorts(default, api, "data");

        Assert.All([settings, DevSettings.WithRandomPorts(settings, api)], each =>
        {
            Assert.Equal((api, api.Address), (each.ApiEndPoint, each.HttpEndPoint.Address));
            Assert.Equal(isExposed, each.IsExposedDev);
            Assert.Equal($"{advertised}:7170", each.AdvertisedAddress);
            Assert.Equal($"http://{advertised}:{each.HttpEndPoint.Port}", each.HttpUrl);
            Assert.Equal(IPAddress.Loopback, each.RaftEndPoint.Address);
            Assert.Equal(IPAddress.Loopback, each.PeerEndPoint.Address);
        });
    }

    [Fact]
    public void An_opened_backup_with_a_secret_protects_every_listener_also_after_a_change_of_ports()
    {
        var (api, directory) = (IPEndPoint.Parse("0.0.0.0:7170"), Directory.CreateTempSubdirectory("sched-opened-"));
        var before = DevSettings.CreateWithDefaultPorts(default, api, directory.FullName);
        File.WriteAllText(GeneratedSecret.GetPath(directory.FullName), Secret);

        var opened = DevSettings.ForOpenedBackup(before);

        Assert.Equal(7173, opened.HttpEndPoint.Port);
        Assert.All([opened, DevSettings.WithRandomPorts(opened, api)], static each => Assert.True(
            each is { RequiresApiTokens: true, NodeKeys.IsConfigured: true, IsExposedDev: false }));
        directory.Delete(recursive: true);
    }

    private static NodeSettings? Check(
        string[] arguments, out IList<string> faults, params (string Name, string Value)[] variables)
    {
        var environment = new Hashtable();
        foreach (var (name, value) in variables)
        {
            environment[name] = value;
        }

        var raw = ScheddArguments.Read(arguments, environment);
        var settings = new SettingsValidator(raw).Validate();
        faults = raw.Errors;
        return settings;
    }
}
