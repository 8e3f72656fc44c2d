using System.Collections;
using Sched.Server.Commands;
using Sched.Server.Settings;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The grammar of <c>schedd</c>, its help, and its usage errors.</summary>
public sealed class ScheddCommandTests
{
    private const string Secret = "hunter2";

    public static MatrixTheoryData<string, string> Mistakes => new(
        [
            "", "--dev", "setup", "verify --data-dir d", "lower-term --data-dir d", "force-quorum --data-dir d",
            "restore f --data-dir d", "restore f --dev",
        ],
        [
            Secret, $"--token {Secret}", $"--token={Secret}", $"--token:{Secret}", $"-p{Secret}", $"@{Secret}",
            $"[{Secret}]", $"[suggest:{Secret}]", $"-- {Secret}", $"--dev={Secret}", $"--accept-loss={Secret}",
        ]);

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task A_usage_error_does_not_show_the_argument(string command, string mistake)
    {
        var (code, output, error) = await RunAsync($"{command} {mistake}");

        Assert.Equal((2, ""), (code, output));
        Assert.StartsWith("schedd: ", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--dev --data-dir d", true)]
    [InlineData("restore f --dev", true)]
    [InlineData("--version", true)]
    [InlineData("setup --help", true)]
    [InlineData("--name n1 --data-dir d", false)]
    [InlineData("restore f --data-dir d", false)]
    [InlineData("setup", false)]
    public void Only_development_commands_are_portable(string line, bool isPortable) =>
        Assert.Equal(isPortable, ScheddCommand.IsSupportedOnAllPlatforms(ScheddArguments.Parse(line.Split(' '))));

    [Fact]
    public void A_response_file_is_not_read()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "--dev");

            var raw = ScheddArguments.Read([$"@{file}"], new Hashtable());

            Assert.False(raw.IsDev);
            Assert.DoesNotContain(file, Assert.Single(raw.Errors), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("verify", "--data-dir")]
    [InlineData("verify --data-dir", "--data-dir")]
    [InlineData("force-quorum --data-dir --accept-loss", "--data-dir")]
    [InlineData("force-quorum --data-dir d --accept-loss=false", "--accept-loss")]
    [InlineData("force-quorum --data-dir d --accept-loss=", "--accept-loss")]
    [InlineData("restore f", "--data-dir")]
    [InlineData("restore --data-dir d", "restore")]
    [InlineData($"restore --token={Secret} --data-dir d", "'--token'")]
    [InlineData($"restore -p{Secret} --data-dir d", "'restore'")]
    [InlineData("--config a.json setup", "'setup'")]
    public async Task An_incomplete_command_is_a_usage_error(string line, string data)
    {
        var (code, _, error) = await RunAsync(line);

        Assert.Equal(2, code);
        MessageAssert.Mentions(error, data);
        Assert.DoesNotContain(Secret, error, StringComparison.Ordinal);
    }

    // For example "--no-auth=$NO_AUTH" with an unset variable, which must not disable authentication.
    [Theory]
    [InlineData("=")]
    [InlineData(":")]
    public void A_switch_with_an_empty_value_is_an_error(string delimiter) => Assert.All(
        SettingKeys.All.Where(static key => key.IsSwitch),
        key => MessageAssert.Mentions(
            Assert.Single(ScheddArguments.Read([$"--{key.Name}{delimiter}"], new Hashtable()).Errors),
            $"--{key.Name}"));

    [Theory]
    [InlineData("force-quorum --accept-loss --data-dir /proc/sched")]
    [InlineData("restore --data-dir /proc/sched /proc/backup")]
    public async Task Options_may_come_in_any_order(string line) => Assert.Equal(1, (await RunAsync(line)).Code);

    [Theory]
    [InlineData("--name setup", SettingKeys.NodeName, "setup")]
    [InlineData("--name a --name=b", SettingKeys.NodeName, "b")]
    [InlineData("--socket= --bootstrap", SettingKeys.AdminSocketPath, "")]
    [InlineData("--api [::1]:7070", SettingKeys.ApiListener, "[::1]:7070")]
    [InlineData("--data-dir @d", SettingKeys.DataDir, "@d")]
    [InlineData("--bootstrap=false", SettingKeys.Bootstrap, "false")]
    [InlineData("--bootstrap --bootstrap", SettingKeys.Bootstrap, "true")]
    [InlineData("--bootstrap=false --bootstrap", SettingKeys.Bootstrap, "true")]
    [InlineData("--no-auth=true --no-auth=false", SettingKeys.NoAuth, "false")]
    [InlineData("--bootstrap=True", SettingKeys.Bootstrap, "true")]
    public void A_setting_has_the_last_value_given(string line, string name, string value)
    {
        var raw = ScheddArguments.Read(line.Split(' '), new Hashtable());

        Assert.Empty(raw.Errors);
        Assert.Equal(value, raw.GetValue(name));
    }

    [Theory]
    [InlineData("setup", "--join")]
    [InlineData("verify", "--data-dir")]
    [InlineData("restore", "--dev")]
    [InlineData("force-quorum", "--accept-loss")]
    [InlineData("lower-term", "--data-dir")]
    public async Task Each_command_has_its_own_help(string command, string option)
    {
        var (code, output, _) = await RunAsync($"{command} --help");

        Assert.Equal(0, code);
        MessageAssert.Mentions(output, $"schedd {command}|{option}");
        Assert.DoesNotContain("--election-timeout-ms", output, StringComparison.Ordinal);
        Assert.DoesNotContain("additional arguments", output, StringComparison.Ordinal);
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(string line) =>
        ScheddArguments.RunAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
}
