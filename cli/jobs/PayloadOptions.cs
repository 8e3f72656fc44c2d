using System.CommandLine;
using System.Text;

namespace Sched.Cli.Jobs;

/// <summary>The options that give a job's payload, as text or from a file.</summary>
/// <param name="description">The help text of <c>--payload</c>.</param>
internal sealed class PayloadOptions(string description)
{
    public EmptyAllowedOption Text { get; } = new("--payload") { Description = description, HelpName = "TEXT" };

    public Option<string?> File { get; } = new("--payload-file")
    {
        Description = "Read the payload from a file, or from standard input with '-'.",
        HelpName = "FILE|-",
    };

    /// <summary>Returns the payload; null if neither option is given.</summary>
    public byte[]? Read(ParseResult parsed, CliEnvironment environment) =>
        (parsed.GetValue(Text), parsed.GetValue(File)) switch
        {
            (null, null) => null,
            ({ } text, null) => Encoding.UTF8.GetBytes(text),
            (null, { } file) => InputFile.ReadBytes(environment, file, File.Name),
            _ => throw new UsageException("--payload and --payload-file are mutually exclusive. Remove one."),
        };
}
