using System.Text.RegularExpressions;

namespace Sched.Dashboard;

/// <summary>A URL template that links a job to its trace in a tracing system.</summary>
public sealed partial class TraceLinkTemplate
{
    /// <summary>Describes a valid template, for error messages.</summary>
    public const string Form =
        $"an http or https URL that contains {Placeholder}, such as https://jaeger.example.org/trace/{Placeholder}";

    private const string Placeholder = "{traceId}";

    private readonly string _text;

    private TraceLinkTemplate(string text) => _text = text;

    /// <summary>Returns null unless the text has the <see cref="Form"/>.</summary>
    public static TraceLinkTemplate? Parse(string text) =>
        text.Contains(Placeholder, StringComparison.Ordinal)
        && (text.StartsWith("https://", StringComparison.Ordinal)
            || text.StartsWith("http://", StringComparison.Ordinal))
        && Uri.TryCreate(text.Replace(Placeholder, "0", StringComparison.Ordinal), UriKind.Absolute, out _)
            ? new TraceLinkTemplate(text)
            : null;

    /// <summary>The trace ID in a W3C <c>traceparent</c> header; null if the header is missing or malformed.</summary>
    public static string? TraceIdOf(string? traceParent) =>
        TraceParent().Match(traceParent ?? "") is { Success: true } match ? match.Groups["id"].Value : null;

    /// <summary>The link for a <c>traceparent</c> header; null if the header is missing or malformed.</summary>
    public string? LinkOf(string? traceParent) =>
        TraceIdOf(traceParent) is { } id ? _text.Replace(Placeholder, id, StringComparison.Ordinal) : null;

    [GeneratedRegex(@"^(?!ff)[0-9a-f]{2}-(?!0{32})(?<id>[0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}(-.*)?\z")]
    private static partial Regex TraceParent();
}
