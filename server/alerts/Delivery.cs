using System.Net;
using System.Text.RegularExpressions;
using MailKit.Net.Smtp;
using Sched.Sdk;

namespace Sched.Server.Alerts;

internal enum DeliveryStatus
{
    Delivered,

    /// <summary>The channel is unavailable or misconfigured. It may accept the notification later.</summary>
    RetryLater,

    /// <summary>The channel will never accept this notification. It may accept others.</summary>
    Rejected,
}

/// <summary>The outcome of one attempt to send a notification.</summary>
/// <param name="Status">What to do with the notification.</param>
/// <param name="Error">Why it was not delivered; empty if it was.</param>
/// <param name="RetryAfter">How long the receiver has asked to be left alone.</param>
internal sealed partial record Delivery(DeliveryStatus Status, string Error, TimeSpan RetryAfter = default)
{
    /// <summary>How much of an error response's body is worth reading.</summary>
    public const int MaxBodyBytes = 4_096;

    private const int MaxErrorChars = 300;

    // A reply that shares this many consecutive characters with a notification counts as repeating it.
    private const int MinEchoChars = 10;

    // A shorter part of a URL is no secret, and would match ordinary words.
    private const int MinSecretChars = 6;

    public static Delivery Delivered { get; } = new(DeliveryStatus.Delivered, "");

    /// <summary>
    /// Classifies an error response. A 401, a 404 or a redirect is about the URL, which a deployment or an
    /// administrator can repair. A 403 can be a firewall's verdict on the text.
    /// </summary>
    public static Delivery FromResponse(HttpResponseMessage response, string body, Uri url, DateTimeOffset now)
    {
        var isRejected = response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.Forbidden
            or HttpStatusCode.NotAcceptable or HttpStatusCode.Conflict or HttpStatusCode.Gone
            or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnsupportedMediaType
            or HttpStatusCode.UnprocessableEntity or HttpStatusCode.UnavailableForLegalReasons;

        // The URL of a webhook is its secret, and error pages often repeat it.
        var text = UrlPart().Matches($"{url.UserInfo}{url.PathAndQuery}")
            .Where(static part => part.Length >= MinSecretChars)
            .Aggregate(body, static (text, part) => text.Replace(part.Value, "***", StringComparison.Ordinal));
        return Fail(isRejected, $"The server returned HTTP {(int)response.StatusCode}. {text}") with
        {
            RetryAfter = response.Headers.RetryAfter?.Delta ?? (response.Headers.RetryAfter?.Date - now) ?? default,
        };
    }

    /// <summary>
    /// An SMTP reply of 5xx is permanent (RFC 5321, section 4.2.1). If it is about the login or the sender, the
    /// notification still waits, because new settings can deliver it.
    /// </summary>
    public static Delivery FromException(Exception error) => error switch
    {
        OperationCanceledException => Fail(isRejected: false, "The request timed out."),
        SmtpCommandException smtp => Fail(
            (int)smtp.StatusCode >= 500
                && smtp.ErrorCode is SmtpErrorCode.MessageNotAccepted or SmtpErrorCode.RecipientNotAccepted,
            $"The SMTP server returned {(int)smtp.StatusCode}. {smtp.Message}"),
        SchedException { Code: ErrorCode.InvalidArgument or ErrorCode.AlreadyExists } =>
            Fail(isRejected: true, error.Message),
        _ => Fail(isRejected: false, error.Message),
    };

    /// <summary>
    /// Removes the receiver's reply if it repeats a part of the notification. That can be a job's error, which must not
    /// reach the node's log.
    /// </summary>
    public Delivery WithoutEcho(string notification)
    {
        var replyStart = Error.IndexOf(". ", StringComparison.Ordinal) + 2;
        var sent = Blanks().Replace(notification, " ");
        for (var i = replyStart; replyStart > 1 && i + MinEchoChars <= Error.Length; i++)
        {
            if (sent.AsSpan().Contains(Error.AsSpan(i, MinEchoChars), StringComparison.Ordinal))
            {
                return this with { Error = $"{Error[..replyStart]}Its reply quotes the notification and is omitted." };
            }
        }

        return this;
    }

    private static Delivery Fail(bool isRejected, string error) => new(
        isRejected ? DeliveryStatus.Rejected : DeliveryStatus.RetryLater,
        ErrorFingerprinter.Truncate(Blanks().Replace(error, " ").Trim(), MaxErrorChars));

    [GeneratedRegex("[^/?&=:]+")]
    private static partial Regex UrlPart();

    [GeneratedRegex(@"[\s\p{Cc}]+")]
    private static partial Regex Blanks();
}
