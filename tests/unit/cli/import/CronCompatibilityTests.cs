using Google.Protobuf;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;
using Sched.Sdk;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>A crontab's command gets the environment that cron would give it, not that of the worker.</summary>
public sealed class CronCompatibilityTests : IDisposable
{
    // Shells set these variables themselves.
    private static readonly string[] OfShells = ["PWD", "OLDPWD", "SHLVL", "_"];

    private readonly string _home = Directory.CreateTempSubdirectory("sched home ").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task A_relative_script_starts_in_the_home_that_the_crontab_names()
    {
        var script = Path.Combine(_home, "backup.sh");
        await File.WriteAllTextAsync(script, "pwd > out; cat >> out", TestContext.Current.CancellationToken);
        await RunAsync("sh ./backup.sh", $"input: text, variables: {{HOME: '{_home}'}}");
        Assert.Equal($"{_home}\ntext", await OutAsync());
    }

    [Fact]
    public async Task A_command_starts_in_its_users_home_with_crons_few_variables()
    {
        var plain = await VariablesAsync("like_cron: false");
        var cron = await VariablesAsync("like_cron: true, variables: {MAILTO: '', A: 'b  c=d'}");

        Assert.Equal(
            ["A", "HOME", "LOGNAME", "MAILTO", "PATH", "SHELL", "USER"],
            cron.Keys.Where(static name => !name.StartsWith("SCHED_", StringComparison.Ordinal)));
        Assert.Equal(("/usr/bin:/bin", "/bin/sh", "b  c=d"), (cron["PATH"], cron["SHELL"], cron["A"]));
        Assert.Equal(Environment.UserName, cron["LOGNAME"]);
        Assert.Equal(cron["HOME"], (await RunAndReadAsync("pwd > \"$OUT\"", "like_cron: true")).TrimEnd());
        Assert.Equal(plain.Where(IsOfJob), cron.Where(IsOfJob));
    }

    private static bool IsOfJob(KeyValuePair<string, string> variable) =>
        variable.Key.StartsWith("SCHED_", StringComparison.Ordinal)
        && variable.Key is not ("SCHED_RESULT_FILE" or "SCHED_STATE_FILE" or "SCHED_STATE_SOCKET");

    private async Task<SortedDictionary<string, string>> VariablesAsync(string options)
    {
        var lines = await RunAndReadAsync("env > \"$OUT\"", options);
        return new(
            lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('=', 2))
                .Where(static parts => parts.Length == 2 && !OfShells.Contains(parts[0]))
                .ToDictionary(static parts => parts[0], static parts => parts[1]),
            StringComparer.Ordinal);
    }

    private async Task<string> RunAndReadAsync(string line, string options)
    {
        await RunAsync(line.Replace("$OUT", Path.Combine(_home, "out"), StringComparison.Ordinal), options);
        return await OutAsync();
    }

    private Task<string> OutAsync() =>
        File.ReadAllTextAsync(Path.Combine(_home, "out"), TestContext.Current.CancellationToken);

    private static async Task RunAsync(string line, string options)
    {
        var more = options.Contains("like_cron", StringComparison.Ordinal) ? options : $"like_cron: true, {options}";
        var map = Assert.IsType<YamlMap>(Assert.Single(
            YamlReader.Read($"{{shell_command: {YamlScalar.Of(line)}, {more}}}")));
        using var worker = new CancellationTokenSource();
        using var handler = new ExecJobHandler([], new CommandOptions { TrustsJobs = true }, worker, default);
        var job = new JobContext(
            new Lease
            {
                Id = "a job",
                Type = CommandJob.Type,
                Attempt = 1,
                ExecutionId = "ns/7",
                ContentType = CommandJob.ContentType,
                Payload = ByteString.CopyFrom(CommandJob.Read(map).ToPayload()),
            },
            99,
            "ns",
            "q");
        var result = await handler.HandleAsync(job, TestContext.Current.CancellationToken);
        Assert.Equal((JobResultKind.Success, ""), (result.Kind, result.Error));
    }
}
