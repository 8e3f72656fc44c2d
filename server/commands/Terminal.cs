namespace Sched.Server.Commands;

/// <summary>The input and output of <c>schedd</c>.</summary>
internal sealed record Terminal
{
    public required TextWriter Output { get; init; }

    public required TextWriter Error { get; init; }

    public TextReader Input { get; init; } = TextReader.Null;

    /// <summary>True if the terminal is interactive.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Reads a line without echoing it.</summary>
    public Func<string> ReadLineWithoutEcho { get; init; } = static () => "";

    public static Terminal FromConsole() => new()
    {
        Output = Console.Out,
        Error = Console.Error,
        Input = Console.In,
        IsInteractive = !Console.IsInputRedirected,
        ReadLineWithoutEcho = SecretPrompt.Read,
    };
}
