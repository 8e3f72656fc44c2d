using Sched.Cli.Schedules;

namespace Sched.Tests.Cli;

/// <summary>Formats a string as <see cref="YamlWriter"/> writes it.</summary>
internal static class YamlScalar
{
    public static string Of(string text)
    {
        using var written = new StringWriter { NewLine = "\n" };
        new YamlWriter(written).Entry("key", text);
        return written.ToString()["key: ".Length..^1];
    }
}
