using System.Collections;
using Microsoft.Extensions.Logging;
using Sched.Server.Commands;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Checking the configuration file offline, and changing it while the node runs.</summary>
public sealed class ConfigFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-config-").FullName;
    private readonly LineLog _log = new();
    private readonly List<LogLevel> _levels = [];

    private string Config => Path.Combine(_directory, "schedd.json");

    private string Data => Path.Combine(_directory, "data");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Valid_settings_pass_the_check_and_nothing_is_created()
    {
        Assert.Equal(0, (await CheckAsync("""{"manual-finalize": true}""")).Code);
        Assert.False(Directory.Exists(Data));
    }

    [Fact]
    public async Task The_check_reports_all_errors()
    {
        var (code, _, error) = await CheckAsync("""{"log-level": "loud", "colour": 1, "secret-file": "no-such"}""");

        Assert.Equal(2, code);
        MessageAssert.Mentions(error, "loud|colour|no-such");
    }

    [Theory]
    [InlineData("{}", 0)]
    [InlineData("""{"name": "n2"}""", 2)]
    [InlineData("""{"cluster-name": "other"}""", 2)]
    public async Task The_check_compares_the_names_with_the_directory_of_a_running_node(string json, int code)
    {
        using var running = DataDirectory.Open(Data, "sched", "n1");

        Assert.Equal(code, (await CheckAsync(json)).Code);
    }

    [Fact]
    public void The_level_follows_the_file_and_returns_to_the_default()
    {
        var monitor = Start("{}");
        Change(monitor, "{}");
        Change(monitor, """{"log-level": "debug"}""");
        Change(monitor, "{}");

        Assert.Equal([LogLevel.Debug, LogLevel.Information], _levels);
        Assert.Equal(["LevelChanged", "LevelChanged"], _log.Events.Select(static logged => logged.Name));
    }

    [Fact]
    public void A_flag_still_overrides_the_file()
    {
        Change(Start("{}", "--log-level", "error"), """{"log-level": "debug"}""");

        Assert.Empty(_levels);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{"log-level": "loud"}""")]
    [InlineData("""{"log-levl": "error"}""")]
    public void An_invalid_file_is_reported_once_and_keeps_the_level(string json)
    {
        Change(Start("""{"log-level": "debug"}"""), json);

        Assert.Empty(_levels);
        Assert.Equal("ConfigInvalid", Assert.Single(_log.Events).Name);
    }

    [Fact]
    public void A_setting_that_needs_a_restart_is_named_once()
    {
        Change(Start("{}"), """{"auto-replace": true}""");

        Assert.Equal("RestartNeeded", Assert.Single(_log.Events).Name);
        MessageAssert.Mentions(_log.Lines[0], SettingKeys.AutoReplace);
    }

    [Theory]
    [InlineData("Sched.Server.Node")]
    [InlineData("DotNext.Net")]
    [InlineData("FASTER")]
    public void A_new_level_applies_to_existing_loggers(string category)
    {
        var raw = ScheddArguments.Read(["--data-dir", Data], new Hashtable());
        using var log = new NodeLog(new SettingsValidator(raw).Validate()!);
        var logger = log.Loggers.CreateLogger(category);
        Assert.False(logger.IsEnabled(LogLevel.Debug));

        log.SetLevel(LogLevel.Debug);
        Assert.True(logger.IsEnabled(LogLevel.Debug));

        log.SetLevel(LogLevel.Warning);
        Assert.False(logger.IsEnabled(LogLevel.Information));
    }

    private async Task<(int Code, string Output, string Error)> CheckAsync(string json)
    {
        await File.WriteAllTextAsync(Config, json, TestContext.Current.CancellationToken);
        return await ScheddArguments.RunAsync(["--config", Config, "--data-dir", Data, "--check-config"]);
    }

    private ConfigFileMonitor Start(string json, params string[] flags)
    {
        File.WriteAllText(Config, json);
        return new(ScheddArguments.Read(["--config", Config, .. flags], new Hashtable()), _levels.Add, _log);
    }

    // Checks twice, because an unchanged file must have no further effect.
    private void Change(ConfigFileMonitor monitor, string json)
    {
        File.WriteAllText(Config, json);
        monitor.CheckForChanges();
        monitor.CheckForChanges();
    }
}
