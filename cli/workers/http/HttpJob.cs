using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>A job that sends an HTTP request. Handled by <c>worker http</c>.</summary>
/// <param name="Url">The request URL.</param>
/// <param name="Method">The HTTP method.</param>
/// <param name="Body">The body of the request.</param>
internal sealed record HttpJob(Uri Url, string Method, string Body)
{
    public const string Type = "call";
    public const string Queue = "calls";
    public const string ContentType = JobContentTypes.HttpCall;

    public static bool Is(JobRequest job) => job is { Type: Type, ContentType: ContentType };

    /// <summary>Returns the URL's scheme, host and port as a prefix suitable for <c>--allow</c>.</summary>
    public static string SiteOf(Uri url) => $"{url.GetLeftPart(UriPartial.Authority)}/";

    /// <exception cref="FormatException">The payload is not an HTTP job.</exception>
    public static HttpJob Parse(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var json = JsonFields.ParsePayload(payload.Span);
            return new HttpJob(
                Address((string?)json?["url"] ?? ""), (string?)json!["method"] ?? "POST", (string?)json["body"] ?? "");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException($"The payload is not an HTTP job: {error.Message}", error);
        }
    }

    /// <exception cref="FormatException">The string is not a valid HTTP URL.</exception>
    public static Uri Address(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : throw new FormatException(
                $"'{SecretText.Redact(text)}' is not a valid HTTP URL. Use a URL such as https://shop.internal/report, "
                + "without a user or password.");

    public byte[] ToPayload() => Encoding.UTF8.GetBytes(Printer.Line(new JsonObject
    {
        ["url"] = Url.OriginalString,
        ["method"] = Method,
        ["body"] = Body,
    }));
}
