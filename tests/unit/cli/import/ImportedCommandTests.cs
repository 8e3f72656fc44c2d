using Sched.Cli.Import;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>
/// An imported schedule runs the same command at the same times as the original entry, or the entry is rejected.
/// </summary>
public sealed class ImportedCommandTests
{
    private const string Env = "env: [{name: SHELF, value: north}, {name: PLACE, value: '/srv/$(SHELF)'}]";
    private const string Secret = "{name: TOKEN, valueFrom: {secretKeyRef: {name: s, key: k}}}";
    private const string EnvFrom = "envFrom: [{configMapRef: {name: c}}]";

    private static readonly ImportOptions Options =
        new() { Set = "web1-ann", Host = "web1", User = "ann", Zone = "UTC" };

    [Theory]
    [InlineData("/srv/$(SHELF)/old", Env, "/srv/north/old")]
    [InlineData("$(PLACE)$(SHELF)", Env, "/srv/northnorth")]
    [InlineData("$$(SHELF) $$$(SHELF) $$ $SHELF $", Env, "$(SHELF) $north $ $SHELF $")]
    [InlineData("$(OTHER) $(shelf) $() $(SHELF", Env, "$(OTHER) $(shelf) $() $(SHELF")]
    [InlineData("$(echo $(SHELF))", Env, "$(echo $(SHELF))")]
    [InlineData("$(A)", "env: [{name: A, value: '$(B)'}, {name: B, value: b}]", "$(B)")]
    [InlineData("$(date +%F) $$(date) $(SHELF)", $"{Env}, {EnvFrom}", "$(date +%F) $(date) north")]
    [InlineData("$(TOKEN)", $"env: [{Secret}, {{name: TOKEN, value: t}}]", "t")]
    public void A_CronJob_gets_the_arguments_that_Kubernetes_expands(string word, string fields, string expected) =>
        Assert.Equal(
            [expected, expected],
            Assert.Single(CronJob($"command: ['{word}'], args: ['{word}'], {fields}").Schedules).Command);

    [Theory]
    [InlineData("TOKEN", $"command: [c, '$(TOKEN)'], env: [{Secret}]")]
    [InlineData("TOKEN", $"command: [c], env: [{Secret}, {{name: URL, value: 'db://$(TOKEN)'}}]")]
    [InlineData("TOKEN", $"command: [c, '$(TOKEN)'], env: [{{name: TOKEN, value: t}}, {Secret}]")]
    [InlineData("TOKEN", $"command: [sh, -c, 'rm /srv/$TOKEN/old'], env: [{Secret}]")]
    [InlineData("TOKEN", $"command: [sh, -c, 'rm /srv/${{TOKEN}}/old'], env: [{Secret}]")]
    [InlineData("SHELF", $"command: [c, '$(SHELF)'], {EnvFrom}")]
    [InlineData("DB_SERVICE_HOST", "command: [c, '$(DB_SERVICE_HOST)']")]
    [InlineData("env", "command: [c], env: {SHELF: north}")]
    [InlineData("env", "command: [c], env: [SHELF=north]")]
    public void A_CronJob_with_a_variable_of_unknown_value_is_rejected(string name, string container)
    {
        var import = CronJob(container);

        Assert.Empty(import.Schedules);
        Assert.Contains(name, Assert.Single(import.Rejections), StringComparison.Ordinal);
    }

    [Fact]
    public void A_CronJob_gets_the_variables_that_Kubernetes_sets() => Assert.Equal(
        [("PATH", "/bin:/opt"), ("JOB_COMPLETION_INDEX", "0")],
        Assert.Single(CronJob(
            "command: [c], env: [{name: PATH, value: /bin}, {name: PATH, value: '$(PATH):/opt'}]",
            "completions: 1, completionMode: Indexed,").Schedules).Variables);

    [Fact]
    public void A_CronJob_runs_in_its_working_directory() => Assert.Equal(
        ["sh", "-c", "cd \"$0\" && exec \"$@\"", "/srv/tmp", "rm", "old"],
        Assert.Single(CronJob("command: [rm, old], workingDir: /srv/tmp").Schedules).Command);

    [Theory]
    [InlineData("parallelism: 0,")]
    [InlineData("completions: 0,")]
    public void A_CronJob_that_runs_no_pod_is_rejected(string job)
    {
        var import = CronJob("command: [c]", job);

        Assert.Empty(import.Schedules);
        Assert.Single(import.Rejections);
    }

    [Theory]
    [InlineData("sun-sun", "sun-sun")]
    [InlineData("SUN-0", "SUN-0")]
    [InlineData("fri-sun", "fri-7")]
    [InlineData("05-00", "05-7")]
    public void A_crontab_range_that_ends_on_Sunday_keeps_its_days(string range, string expected) => Assert.Equal(
        [$"0 1 * * {expected}"],
        Assert.Single(CrontabReader.Read($"0 1 * * {range} /opt/a", Options).Schedules).Cron);

    [Fact]
    public void An_option_of_cron_does_not_become_the_command()
    {
        var import = CrontabReader.Read("0 1 * * * -n /opt/a", Options);

        Assert.Empty(import.Schedules);
        Assert.Single(import.Rejections);
    }

    [Fact]
    public void Crontab_commands_with_the_same_hash_get_separate_schedules()
    {
        string[] commands = ["/opt/sync --tenant 1265", "/opt/sync --tenant 3860"];
        Assert.Single(commands.Select(static command => new ScheduleNames(Options).Of("ann", command, [])).Distinct());

        var import = CrontabReader.Read(
            $"0 1 * * * {commands[0]}\n0 2 * * * {commands[1]}\n0 3 * * * {commands[1]}", Options);

        Assert.Equal(
            [(commands[0], 1), (commands[1], 2)],
            import.Schedules.Select(static schedule => (schedule.ShellCommand, schedule.Cron.Count)));
    }

    private static ImportResult CronJob(string container, string job = "") => KubernetesReader.Read(
        "kind: CronJob\nmetadata: {name: a}\nspec: {schedule: '@daily', jobTemplate: {spec: {" + job
        + " template: {spec: {containers: [{name: a, " + container + "}]}}}}}",
        Options with { AsCommands = true });
}
