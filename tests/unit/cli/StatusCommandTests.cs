using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Cli;
using Sched.Engine;
using Sched.Server.Alerts;
using Sched.Server.Health;
using Sched.Server.Requests;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;
using Alert = Sched.V1.Alert;

namespace Sched.Tests.Cli;

/// <summary><c>schedctl status</c> shows the alerts of all namespaces and nodes.</summary>
public sealed class StatusCommandTests
{
    private static readonly string[] Spaces = ["crm", "default", "shop"];
    private static readonly string[] Objects = ["mail", ""];
    private readonly Terminal _terminal = new();
    private readonly List<string> _calls = [];
    private readonly List<Alert> _alerts = [];
    private long _failedInShop;

    public StatusCommandTests() => _terminal.Cluster.Serve = Serve;

    [Fact]
    public async Task Without_alerts_the_status_is_healthy()
    {
        Assert.Equal(0, await _terminal.RunAsync("status"));
        Golden.Check(_terminal.Out);
    }

    [Fact]
    public async Task Failed_jobs_are_reported_even_without_a_queue_alert()
    {
        _failedInShop = 4;
        Assert.Equal(0, await _terminal.RunAsync("status"));
        Golden.Check(_terminal.Out, "4|schedctl job errors -n shop");
    }

    [Fact]
    public async Task Alerts_are_sorted_by_severity_and_a_node_is_listed_once()
    {
        _alerts.AddRange([
            New("", "DISK_LOW", "n1", V1.AlertSeverity.Critical, "Make room."),
            New("shop", "SCHEDULE_LATE", "backup", V1.AlertSeverity.Warning, "No run has succeeded."),
            New("crm", "QUEUE_FAILING", "mail", V1.AlertSeverity.Critical, "Connection refused."),
        ]);
        Assert.Equal(6, await _terminal.RunAsync("status"));
        string[] names = ["DISK_LOW n1", "QUEUE_FAILING crm mail", "SCHEDULE_LATE shop backup"];
        var headings = _terminal.Out.Split('\n').Where(static line => line.Split(' ')[0].Contains('_'));
        Assert.Equal(names, headings.Select(static line => line.Split(',')[0]));
        Assert.Contains("  Connection refused. The others run.\n  schedctl job errors\n", _terminal.Out);
    }

    [Fact]
    public async Task A_silenced_alert_is_shown_but_does_not_affect_the_exit_code()
    {
        var alert = New("crm", "QUEUE_FAILING", "mail", V1.AlertSeverity.Critical, "Connection refused.");
        alert.IsSilenced = true;
        _alerts.Add(alert);
        Assert.Equal(0, await _terminal.RunAsync("status"));
        Golden.Check(_terminal.Out, "QUEUE_FAILING crm mail");
    }

    [Theory]
    [InlineData("alert silence QUEUE_FAILING mail -n crm", "quiet crm QUEUE_FAILING mail")]
    [InlineData("alert silence QUEUE_FAILING mail -n crm --undo", "undo crm QUEUE_FAILING mail")]
    [InlineData("alert clear n1 STATE_DIVERGED", "clear n1 STATE_DIVERGED")]
    public async Task An_alert_can_be_silenced_or_cleared(string line, string call)
    {
        Assert.Equal(0, await _terminal.RunAsync(line));
        Assert.Equal([call], _calls);
    }

    [Fact]
    public async Task Each_alert_suggests_a_command_that_exists()
    {
        _terminal.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.NotFound, "JOB_NOT_FOUND");
        var text = new AlertFormatter(new RelativeTimes(0, 0));
        var ofJobs =
            from name in ConstantsOf(typeof(AlertKinds))
            from what in Objects
            let key = new AlertKey("shop", name, what)
            select text.Format(new global::Sched.Engine.Alert(key, FiringSinceMs: 0, Count: 1) { Cause = "mail" });
        var ofNodes = ConstantsOf(typeof(NodeAlerts)).Select(
            static name => NodeAlertCatalog.AddGuidance(new Alert { Kind = name }));
        string[] commands = [.. ofJobs.Concat(ofNodes).Select(static alert => alert.Command)];

        foreach (var command in commands.Where(static command => command.Length > 0))
        {
            var exitCode = await new Terminal { Cluster = { Serve = _terminal.Cluster.Serve }, HasPerson = true }
                .RunAsync(command["schedctl ".Length..]);
            Assert.True(exitCode != ExitCodes.Usage, $"'{command}' is wrong.");
        }

        Assert.InRange(commands.Count(static command => command.Length > 0), 20, 100);
    }

    private static IEnumerable<string> ConstantsOf(System.Type type) => type.GetFields().Where(
        static field => field.IsLiteral).Select(static field => (string)field.GetRawConstantValue()!);

    private static Alert New(string space, string name, string what, V1.AlertSeverity severity, string text) => new()
    {
        Namespace = space,
        Kind = name,
        Object = what,
        Severity = severity,
        Message = text,
        Unaffected = "The others run.",
        Command = "schedctl job errors",
        Since = new Timestamp { Seconds = 1_800_000_000 },
    };

    private object Serve(FakeCall call)
    {
        switch (call.Method)
        {
            case "GetCluster":
                return new Cluster { Leader = "n1" };
            case "ListNamespaces":
                return new ListNamespacesResponse
                {
                    Namespaces =
                    {
                        Spaces.Select(name => new Namespace
                        {
                            Name = name,
                            Alerts = _alerts.Count(alert => alert.Namespace == name),
                            Failed = name == "shop" ? _failedInShop : 0,
                        }),
                    },
                };
            case "ListAlerts":
                var space = call.Request<ListAlertsRequest>().Namespace;
                var listed = _alerts.Where(alert => alert.Namespace == space || alert.Namespace.Length == 0);
                return new ListAlertsResponse { Alerts = { listed } };
            case "SilenceAlert":
                var quiet = call.Request<SilenceAlertRequest>();
                _calls.Add($"{(quiet.Undo ? "undo" : "quiet")} {quiet.Namespace} {quiet.Kind} {quiet.Object}");
                return new SilenceAlertResponse();
            default:
                var clear = call.Request<ClearAlertRequest>();
                _calls.Add($"clear {clear.Node} {clear.Alert}");
                return new ClearAlertResponse();
        }
    }
}
