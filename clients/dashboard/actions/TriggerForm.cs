using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;

namespace Sched.Dashboard;

/// <summary>
/// The payload field of the "Run now" dialog. Browsers send every line break as CRLF, and the schedule may change
/// while the dialog is open, so the form carries a hash of the text that it showed and that text's line break.
/// </summary>
internal static class TriggerForm
{
    private const string CrLf = "crlf";

    /// <summary>Returns a payload as text; null if it is binary or encoded, and so cannot be edited.</summary>
    public static string? TextOf(ReadOnlySpan<byte> payload) =>
        !EncodedValue.IsEncoded(payload) && Utf8.IsValid(payload)
            && Encoding.UTF8.GetString(payload) is var text
            && !text.Any(static each => char.IsControl(each) && each is not ('\n' or '\r' or '\t'))
            ? text
            : null;

    /// <summary>Hashes a text, ignoring the kind of its line breaks.</summary>
    public static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(WithLineFeeds(text))));

    /// <summary>Names the line break that an edited copy of the text gets.</summary>
    public static string NewlineOf(string text) => text.Contains("\r\n", StringComparison.Ordinal) ? CrLf : "lf";

    /// <summary>Returns the edited payload; null if the form has no payload field, or the field is unchanged.</summary>
    public static byte[]? ReadOverride(IFormCollection form)
    {
        if (!form.TryGetValue("payload", out var sent) || HashOf(sent.ToString()) == form["shown"])
        {
            return null;
        }

        var text = WithLineFeeds(sent.ToString());
        return Encoding.UTF8.GetBytes(
            form["newline"] == CrLf ? text.Replace("\n", "\r\n", StringComparison.Ordinal) : text);
    }

    // ReplaceLineEndings would also replace Unicode line separators, which browsers preserve.
    private static string WithLineFeeds(string text) =>
        text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
}
