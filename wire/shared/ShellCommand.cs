namespace Sched;

/// <summary>Formats schedctl commands that a user can safely copy into a shell.</summary>
public static class ShellCommand
{
    private const string DefaultNamespace = "default";
    private const string PlainSigns = "-_./:@%+=,";

    /// <param name="ns">The namespace; omitted if it is the default.</param>
    /// <param name="verb">The command without <c>schedctl</c>, such as <c>job requeue</c>.</param>
    /// <param name="options">Options with their values.</param>
    public static string Of(string ns, string verb, params IEnumerable<(string Name, string Value)> options)
    {
        var start = ns == DefaultNamespace ? "schedctl" : $"schedctl {Option(("--namespace", ns))}";
        return string.Join(' ', options.Select(Option).Prepend($"{start} {verb}"));
    }

    /// <summary>
    /// Builds a command with a name argument. A name that starts with a hyphen is placed after <c>--</c>.
    /// </summary>
    public static string For(
        string name, string ns, string verb, params IEnumerable<(string Name, string Value)> options) =>
        $"{Of(ns, verb, options)} {Arguments([name])}";

    /// <summary>Formats a command's last arguments, after <c>--</c> if any starts with a hyphen.</summary>
    public static string Arguments(IReadOnlyList<string> names) =>
        (names.Any(static name => name.StartsWith('-')) ? "-- " : "") + string.Join(' ', names.Select(Quote));

    /// <summary>Formats an option. A value that starts with a hyphen is attached with <c>=</c>.</summary>
    public static string Option((string Name, string Value) option) =>
        $"{option.Name}{(option.Value.StartsWith('-') ? '=' : ' ')}{Quote(option.Value)}";

    /// <summary>Quotes a word for the shell if necessary.</summary>
    public static string Quote(string word) =>
        word.Length > 0 && word.All(static sign =>
            char.IsAsciiLetterOrDigit(sign) || PlainSigns.Contains(sign, StringComparison.Ordinal))
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
