using System.CommandLine;
using System.CommandLine.Parsing;

namespace Sched.Cli;

/// <summary>Describes an invalid command line, and suggests a fix.</summary>
internal static class UsageError
{
    public static string Describe(ParseResult parsed)
    {
        var path = PathOf(parsed.CommandResult);
        return PlainText.Lines($"{Sentence(parsed, path).TrimEnd('.')}. See '{path} --help'.");
    }

    /// <summary>
    /// Returns the first unknown option, or null. Without this check the parser would treat it as a positional
    /// argument, so the mistyped 'schedule delete --dry-rum s1' would really delete s1.
    /// </summary>
    public static string? UnknownOptionOf(ParseResult parsed) =>
        NamesIn(parsed).FirstOrDefault(static name => name.Word.Length > 1 && name.Word[0] == '-').Word;

    /// <summary>
    /// Returns the name of the first argument or option with an empty value, or null. Empty values are rejected because
    /// they usually come from an unset shell variable, which would make --queue "$QUEUE" match all queues.
    /// </summary>
    public static string? EmptyOf(ParseResult parsed) =>
        NamesIn(parsed).FirstOrDefault(static name => string.IsNullOrWhiteSpace(name.Word)).Of ?? EmptyOptionOf(parsed);

    /// <summary>
    /// Splits an argument such as '--queue=' into the option and an empty value. Otherwise the parser would take the
    /// next argument as the option's value.
    /// </summary>
    public static IEnumerable<string> SplitEmpty(string[] args)
    {
        var own = args.TakeWhile(static word => word != "--").Count();
        return args.SelectMany((word, place) => place < own && IsOptionWithEmptyValue(word)
            ? (string[])[word[..^1], ""]
            : [word]);
    }

    private static bool IsOptionWithEmptyValue(string word) => word.Length > 3
        && word.StartsWith("--", StringComparison.Ordinal)
        && word.IndexOf('=', StringComparison.Ordinal) == word.Length - 1;

    // Returns the first option whose value is empty or is another option's name. The latter happens when the shell
    // drops an unquoted empty variable: in '--queue $QUEUE --yes' the parser reads '--yes' as the queue name.
    private static string? EmptyOptionOf(ParseResult parsed)
    {
        var commands = new List<CommandResult>();
        for (SymbolResult? result = parsed.CommandResult; result is CommandResult command; result = result.Parent)
        {
            commands.Add(command);
        }

        var names = commands.SelectMany(static command => command.Command.Options)
            .SelectMany(static option => option.Aliases.Prepend(option.Name)).ToHashSet();
        return commands.SelectMany(static command => command.Children).OfType<OptionResult>()
            .FirstOrDefault(option => option.Tokens.Any(token => names.Contains(token.Value)
                || (option.Option is not EmptyAllowedOption && string.IsNullOrWhiteSpace(token.Value))))?.Option.Name;
    }

    // The positional arguments. Excludes words after '--', which belong to the worker's command.
    private static IEnumerable<(string Of, string Word)> NamesIn(ParseResult parsed)
    {
        var free = parsed.Tokens.TakeWhile(static token => token.Type != TokenType.DoubleDash).ToHashSet();
        return parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens
            .Where(free.Contains).Select(token => (argument.Argument.Name, token.Value)));
    }

    private static string Sentence(ParseResult parsed, string path)
    {
        var command = parsed.CommandResult.Command;
        var unknown = UnknownOptionOf(parsed)
            ?? (parsed.UnmatchedTokens.Count > 0 ? parsed.UnmatchedTokens[0] : null);
        var names = string.Join(", ", command.Subcommands.Select(static each => each.Name));
        return unknown switch
        {
            _ when EmptyOptionOf(parsed) is { } option => $"{option} is empty. Pass a value, or omit the option",
            not null when unknown.StartsWith('-')
                && Suggestions.ForOption(parsed.CommandResult, unknown) is { } meant =>
                $"Unknown option '{unknown}'; use '{meant}'",
            not null when unknown.StartsWith('-') => $"Unknown option '{unknown}'",
            not null when command.Subcommands.Any(each => each.Name == unknown) =>
                $"The words are in the wrong order; use '{path} {unknown}'",
            "run" or "start" or "trigger" when command.Name == "job" =>
                $"Unknown command '{path} {unknown}'. To run a waiting job now, use '{path} reschedule ID --due +0s'. "
                + $"To create a job, use '{path} submit'",
            not null when names.Length > 0 && Suggestions.ForCommand(command, unknown) is { } meant =>
                $"Unknown command '{path} {unknown}'; use '{path} {meant}'",
            not null when names.Length > 0 => $"Unknown command '{path} {unknown}'. Commands: {names}",
            not null when command.Options.Any(static option => option.Name == "--file") =>
                $"Unexpected argument '{unknown}'. If it is a file, use '--file {unknown}'",
            not null when command.Options.Any(option => option.Name == "--type" && parsed.GetResult(option) is null) =>
                $"Unexpected argument '{unknown}'. If it is the job type, use '--type {unknown}'",
            not null => $"Unexpected argument '{unknown}'. Put quotes around text with spaces",
            null when names.Length > 0 => $"'{path}' requires a command: {names}",
            null when EmptyOf(parsed) is { } empty =>
                $"The {empty} is empty. If it comes from a shell variable, set the variable",

            // Report the first parse error and all errors about invalid option values. Other errors are usually
            // consequences of the first one.
            _ => string.Join('\n', parsed.Errors.Select(static error => error.Message).Where((text, place) =>
                place == 0 || text.StartsWith("--", StringComparison.Ordinal)).Distinct()),
        };
    }

    private static string PathOf(CommandResult command)
    {
        var names = new List<string>();
        for (var result = command; result is not null; result = result.Parent as CommandResult)
        {
            names.Insert(0, result.Command is RootCommand ? "schedctl" : result.Command.Name);
        }

        return string.Join(' ', names);
    }
}
