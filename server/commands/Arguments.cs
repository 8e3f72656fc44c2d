using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Sched.Server.Platform;

namespace Sched.Server.Commands;

/// <summary>
/// Declares and parses options with System.CommandLine. Usage errors quote only option names, because any other
/// argument may be a secret, and errors end up in logs.
/// </summary>
internal static partial class Arguments
{
    // Stands for an omitted value. No real argument can contain this character.
    private const string MissingValueMarker = "\0";

    /// <summary>Creates an option with a value. The option may be repeated.</summary>
    public static Option CreateOption(string name, string valueName, string description, bool isRequired = false) =>
        new Option<string[]>($"--{name}") { HelpName = valueName, Description = description, Required = isRequired };

    public static Option CreateSwitch(string name, string description) =>
        new Option<bool>($"--{name}") { Description = description };

    /// <param name="root">Not a <see cref="RootCommand"/>, which would enable directives such as [suggest].</param>
    /// <param name="args">The arguments of the process.</param>
    public static ParseResult Parse(Command root, string[] args)
    {
        Command[] commands = [root, .. root.Subcommands];
        var options = commands.SelectMany(static command => command.Options)
            .Where(static option => option is Option<bool> or Option<string[]>)
            .ToLookup(static option => option is Option<bool>, static option => option.Name);
        var (switches, valueOptions) = (options[true], options[false]);
        var completed = args.SelectMany<string, string>((argument, i) => argument switch
        {
            // Only the last occurrence of a switch counts. The library would read "--switch=" as true.
            _ when switches.Contains(GetOptionName(argument))
                && args[(i + 1)..].Select(GetOptionName).Contains(GetOptionName(argument))
                => [],
            [.. var name, '=' or ':'] when switches.Contains(name) => [name, MissingValueMarker],

            // After "--name" or "--name=", the library takes the next argument as the value, even if it is an option.
            [.. var name, '=' or ':'] when valueOptions.Contains(name) => [name, ""],
            _ when valueOptions.Contains(argument) && args.ElementAtOrDefault(i + 1) is null or ['-', '-', ..] =>
                [argument, MissingValueMarker],
            _ => [argument],
        });

        // The library's error for an unmatched argument would quote it, so ErrorsOf reports these instead. The setting
        // is restored after parsing, because otherwise the help would offer "additional arguments".
        Array.ForEach(commands, static command => command.TreatUnmatchedTokensAsErrors = false);

        // A response file (@FILE) would turn the content of a file into arguments.
        var parsed = root.Parse(
            [.. completed], new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
        Array.ForEach(commands, static command => command.TreatUnmatchedTokensAsErrors = true);
        return parsed;
    }

    /// <summary>The values of the given options, by name without dashes. A plain switch has "true".</summary>
    public static Dictionary<string, string[]> GetOptionValues(ParseResult parsed) => parsed.CommandResult.Children
        .OfType<OptionResult>()
        .Where(static result => !result.Implicit)
        .Select(static result => (Name: result.Option.Name[2..], Values: GetValues(result)))
        .Where(static flag => flag.Values.Length > 0)
        .ToDictionary();

    /// <summary>The last value of an option, or null if the option was not given.</summary>
    public static string? GetLastValue(ParseResult parsed, string name) =>
        GetOptionValues(parsed).GetValueOrDefault(name)?[^1];

    public static List<string> GetUsageErrors(ParseResult parsed)
    {
        var isSubcommand = parsed.CommandResult != parsed.RootCommandResult;
        var previous = parsed.CommandResult.Command.Name;
        if (isSubcommand && parsed.Tokens[0].Type != TokenType.Command)
        {
            return [$"'{previous}' must be the first argument."];
        }

        // The library also accepts an unknown option as a positional argument.
        var accepted = parsed.CommandResult.Children
            .SelectMany(static result => result.Tokens.Where(
                token => result is OptionResult || token.Value is not ['-', ..]))
            .ToHashSet<Token>(ReferenceEqualityComparer.Instance);
        List<string> errors = [.. parsed.Errors.Select(static error => error.Message)];
        foreach (var token in parsed.Tokens)
        {
            if (token.Type is TokenType.Command or TokenType.Option or TokenType.DoubleDash)
            {
                previous = token.Value;
            }
            else if (token.Value == MissingValueMarker || (isSubcommand && token.Value.Length == 0))
            {
                errors.Add($"{previous} needs a value.");
            }
            else if (!accepted.Contains(token))
            {
                var name = GetOptionName(token.Value);
                var isOption = name.Length > 0 && !PrivateFile.LooksLikeSecret(name[2..]);
                previous = isOption ? name : previous;
                errors.Add(isOption
                    ? $"'{name}' is not a known option."
                    : $"Unexpected argument after '{previous}'. It is not shown, because it may be a secret.");
            }
        }

        return errors;
    }

    private static string[] GetValues(OptionResult result) => result.Option is Option<bool>
        ? [result.Tokens.All(static token => bool.TryParse(token.Value, out var isOn) && isOn) ? "true" : "false"]
        : [.. result.Tokens.Select(static token => token.Value).Where(static value => value != MissingValueMarker)];

    private static string GetOptionName(string argument) => OptionNameRegex().Match(argument).Value;

    [GeneratedRegex(@"^--[a-z][a-z0-9-]*(?=[=:]|\z)")]
    private static partial Regex OptionNameRegex();
}
