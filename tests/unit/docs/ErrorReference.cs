using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>
/// Generates docs/reference/errors.md. It fails if a comment in errors.proto gives another status code or other
/// metadata than the server sends.
/// </summary>
internal static partial class ErrorReference
{
    public static ReferencePage Generate()
    {
        var page = new ReferencePage(
            "Error reference",
            "the comments and options in wire/api/schedapi/v1/errors.proto",
            "This page lists every error reason with its gRPC status code, cause and fix. Programs should check the "
            + "code and the reason, not the message. Over gRPC the reason and metadata are in a "
            + "`google.rpc.ErrorInfo`; for JSON, see the [HTTP API](http-api.md). A metadata key is present only "
            + "where it applies.");
        page.Paragraph("`CANCELLED`, `DEADLINE_EXCEEDED` and connection failures have no reason, and the request may "
            + "have taken effect. Retrying a submission is safe only if the client chose the job ID.");
        page.Paragraph("All clients repeat a request after a *retryable* error, until their timeout, and report any "
            + "other error immediately. If an error has no reason, or one that the client does not know, it is "
            + "retryable if its code is `UNAVAILABLE`. A failed connection has that code, and so has a proxy's "
            + "response with the HTTP status 429, 502, 503 or 504. A [non-idempotent](http-routes.md) request is "
            + "repeated only if it certainly had no effect.");
        var sent = ErrorsInServer().ToLookup(static error => error.Reason);
        foreach (var reason in Contract.Reasons.OrderBy(static reason => reason.Name, StringComparer.Ordinal))
        {
            var (code, keys) = (reason.Code, reason.MetadataKeys);
            Assert.Equal(
                Describe(reason.Name, sent[reason.Name].Select(static error => error.Code))
                    + Describe("", sent[reason.Name].SelectMany(static error => error.Keys)),
                Describe(reason.Name, [code]) + Describe("", keys));

            page.Heading(2, reason.Name);
            var retries = reason.IsNotApplied ? "Retryable, even for a non-idempotent request"
                : reason.IsRetryable ? "Retryable"
                : "Not retryable";
            page.Paragraph(
                $"Code: `{code}`. {retries}." + (keys.Length == 0 ? "" : $" Metadata: `{string.Join("`, `", keys)}`."));
            page.Paragraph(reason.Cause);
            page.Paragraph($"**What to do:** {reason.Fix}");
        }

        return page;
    }

    private static string Describe(string name, IEnumerable<string> values) =>
        $"{name} [{string.Join(", ", values.Distinct().Order(StringComparer.Ordinal))}]";

    // Finds argument lists such as (StatusCode.NotFound, ErrorReason.JobNotFound, message, ("id", id)).
    private static IEnumerable<(string Reason, string Code, IEnumerable<string> Keys)> ErrorsInServer() =>
        from path in Repository.Files(".cs")
        where path.StartsWith("server/", StringComparison.Ordinal)
        from list in SourceFile.Read(path).Syntax.DescendantNodes().OfType<ArgumentListSyntax>()
        let match = CodeAndReason().Match(list.ToString())
        where match.Success
        select (
            UpperSnake(match.Groups["reason"].Value),
            UpperSnake(match.Groups["code"].Value),
            list.DescendantNodes().OfType<TupleExpressionSyntax>().Select(static pair => pair.Arguments[0].Expression)
                .OfType<LiteralExpressionSyntax>().Select(static key => key.Token.ValueText));

    private static string UpperSnake(string name) => WordStart().Replace(name, "_$0").ToUpperInvariant();

    [GeneratedRegex(@"^\(\s*[\w.]*StatusCode\.(?<code>\w+),\s*(V1\.)?ErrorReason\.(?<reason>\w+)")]
    private static partial Regex CodeAndReason();

    [GeneratedRegex("(?<!^)[A-Z]")]
    private static partial Regex WordStart();
}
