using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Cli.Workers;

namespace Sched.Cli.Schedules;

/// <summary>
/// A job that contains its own command, like a line of a crontab. Only a worker with <c>--allow-commands</c> runs it.
/// </summary>
internal sealed record CommandJob
{
    public const string Type = "command";
    public const string ContentType = JobContentTypes.Command;

    private const string LikeCronKey = "like_cron";

    // A shell script that runs a command in cron's minimal environment plus the SCHED_ variables. Their values contain
    // no newlines, so the output of env can be split by line. As in cron, HOME comes from the user database, because
    // the worker may have inherited another user's HOME. "$@" holds the crontab's variables followed by the command.
    private const string CronScript = """
        IFS='
        '
        set -f
        user=$(id -un)
        eval "home=~$user"
        exec env -i $(env | grep '^SCHED_') HOME="$home" LOGNAME="$user" USER="$user" \
          PATH=/usr/bin:/bin SHELL=/bin/sh "$@"
        """;

    public static IReadOnlyList<string> Keys { get; } =
        ["command", "shell_command", "shell", "user", "input", "variables", LikeCronKey];

    /// <summary>The program and its arguments.</summary>
    public required IReadOnlyList<string> Command { get; init; }

    /// <summary>The user to run the command as; empty for the worker's user.</summary>
    public string User { get; init; } = "";

    /// <summary>The command's standard input.</summary>
    public string Input { get; init; } = "";

    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Whether to start in the user's home directory with cron's minimal environment instead of the worker's. Implied
    /// when the command runs as another user.
    /// </summary>
    public bool IsLikeCron { get; init; }

    public static CommandJob Read(YamlMap map)
    {
        var command = map.Texts("command");
        var (line, shell) = (map.Text("shell_command"), map.Text("shell") ?? "/bin/sh");
        if ((command.Count > 0) == line is not null)
        {
            throw new UsageException(
                $"Line {map.Line}: use either 'command' with a program and its arguments, or 'shell_command' with a "
                + "command line.");
        }

        if (line is null && map["shell"] is { } unused)
        {
            throw new UsageException(
                $"Line {unused.Line}: 'command' runs without a shell. Remove 'shell', or use 'shell_command'.");
        }

        return new CommandJob
        {
            Command = line is null ? command : [shell, "-c", line],
            User = map.Text("user") ?? "",
            Input = map.Text("input") ?? "",
            Variables = map.Pairs("variables"),
            IsLikeCron = map.Flag(LikeCronKey) ?? false,
        };
    }

    /// <summary>
    /// Parses a payload for <c>schedule export</c>. Returns null if exporting it as command fields and applying the
    /// file would not reproduce the same bytes.
    /// </summary>
    public static CommandJob? TryParse(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var job = Parse(payload);
            return payload.Span.SequenceEqual(job.ToPayload()) ? job : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// Parses a payload for execution, applying <see cref="IsLikeCron"/> and <see cref="User"/> to the command.
    /// </summary>
    /// <exception cref="FormatException">The payload is not a command.</exception>
    public static CommandJob FromPayload(ReadOnlyMemory<byte> payload)
    {
        var job = Parse(payload);

        // The operating system would cut the text at a NUL, and so run another command than the job shows.
        if (job.Command.Concat(job.Variables.Keys).Concat(job.Variables.Values).Append(job.User)
                .Any(static text => text.Contains('\0', StringComparison.Ordinal))
            || job.Variables.Keys.Any(static name => name.Length == 0 || name.Contains('=', StringComparison.Ordinal)))
        {
            throw new FormatException("The command has a NUL character, or a variable name that is empty or has '='.");
        }

        if (RunAsUserResolver.IsOwn(job.User))
        {
            return job.IsLikeCron ? job.LikeCron() : job;
        }

        var like = job.LikeCron();
        return like with { Command = RunAsUserResolver.Switch(job.User, like.Command) };
    }

    private static CommandJob Parse(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var json = JsonFields.ParsePayload(payload.Span);
            string[] command = json?["command"] is JsonArray words
                ? [.. words.Select(static word => (string)word!)]
                : [];
            if (command.Length == 0 || command.Any(static word => word is null))
            {
                throw new FormatException("The payload contains no command.");
            }

            return new CommandJob
            {
                Command = command,
                User = (string?)json!["user"] ?? "",
                Input = (string?)json["input"] ?? "",
                Variables = json["variables"] is JsonObject variables
                    ? variables.ToDictionary(static each => each.Key, static each => (string?)each.Value ?? "")
                    : new Dictionary<string, string>(),
                IsLikeCron = (bool?)json[LikeCronKey] is true,
            };
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException($"The payload is not a command: {error.Message}", error);
        }
    }

    public byte[] ToPayload()
    {
        var json = new JsonObject
        {
            ["command"] = new JsonArray([.. Command.Select(static word => (JsonNode)word)]),
            ["input"] = Input,
            ["variables"] = JsonFields.Map(Variables),
            [LikeCronKey] = IsLikeCron,
        };
        if (User.Length > 0)
        {
            json["user"] = User;
        }

        return Encoding.UTF8.GetBytes(Printer.Line(json));
    }

    private CommandJob LikeCron() => this with
    {
        Command =
        [
            "/bin/sh", "-c", CronScript, "cron", .. Variables.Select(static each => $"{each.Key}={each.Value}"),
            "/bin/sh", "-c", "cd -- \"${HOME:?}\" && exec \"$0\" \"$@\"", .. Command,
        ],
        Variables = new Dictionary<string, string>(),
    };
}
