using System.ComponentModel;
using System.Text.RegularExpressions;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Metrics;

/// <summary>Tests <c>deploy/alerts.yml</c> without nodes.</summary>
public sealed partial class AlertRuleTests
{
    private const string Cases = "tests/integration/server/metrics/alerts.test.yml";

    private static readonly string Rules = Read("deploy/alerts.yml");

    // The text of each alerting rule, by name.
    private static readonly Dictionary<string, string> Alerts =
        Rules.Split("- alert: ")[1..].ToDictionary(static rule => rule.Split('\n')[0]);

    public static TheoryData<string> AlertNames => [.. Alerts.Keys];

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_promtool_cases_pass()
    {
        try
        {
            using var promtool = new RunningProgram("promtool", ["test", "rules", Path.Combine(Checkout.Root, Cases)]);

            // Some cases evaluate every rule for more than a day, which takes minutes on a busy machine.
            var end = await promtool.EndAsync(TimeSpan.FromMinutes(10));
            Assert.True(end.ExitCode == 0, end.Text);
        }
        catch (Win32Exception)
        {
            Assert.Skip("There is no 'promtool' on the PATH. Install Debian's package 'prometheus'.");
        }
    }

    [Theory]
    [MemberData(nameof(AlertNames))]
    public void Every_rule_has_a_promtool_case_in_which_it_fires(string alert) => Assert.Contains(
        alert, FiringCase().Matches(Read(Cases)).Select(static match => match.Groups["alert"].Value));

    // PageTests checks that the page and the heading exist.
    [Theory]
    [MemberData(nameof(AlertNames))]
    public void Every_rule_links_to_a_runbook_section(string alert) => Assert.Matches(Runbook(), Alerts[alert]);

    [Fact]
    public void The_critical_built_in_alerts_are_critical_in_Prometheus() => Assert.Equal(
        ["NO_LEADER"],
        CriticalAlert().Matches(Read("docs/reference/alerts.md")).Select(KindOf)
            .Except(QuotedKind().Matches(Alerts["SchedAlertFiring"]).Select(KindOf)));

    private static string KindOf(Match match) => match.Groups["kind"].Value;

    private static string Read(string path) => File.ReadAllText(Path.Combine(Checkout.Root, path));

    [GeneratedRegex("""alertname="(?<alert>\w+)", alertstate="firing".*\n.*eval_time.*\n *exp_samples:\n *- labels""")]
    private static partial Regex FiringCase();

    [GeneratedRegex("""\n +runbook: "docs/[\w/-]+\.md#[^"]""")]
    private static partial Regex Runbook();

    [GeneratedRegex(@"### (?<kind>\w+)\n\n\*\*Critical")]
    private static partial Regex CriticalAlert();

    [GeneratedRegex("\"(?<kind>[A-Z_]+)\"")]
    private static partial Regex QuotedKind();
}
