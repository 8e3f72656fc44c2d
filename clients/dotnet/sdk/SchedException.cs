using System.Collections.ObjectModel;

namespace Sched.Sdk;

/// <summary>
/// The cluster rejected a request, or no node responded. <see cref="Reason"/> is one of <see cref="ErrorReasons"/>:
/// <c>catch (SchedException e) when (e.Reason == ErrorReasons.JobNotFound)</c>. The message is human-readable and may
/// change.
/// </summary>
public class SchedException : Exception
{
    private static readonly ReadOnlyDictionary<string, string> NoMetadata = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Creates an exception with the code <see cref="ErrorCode.Unknown"/>.</summary>
    public SchedException()
        : this(ErrorCode.Unknown, "", "Unknown error.")
    {
    }

    /// <summary>Creates an exception with the code <see cref="ErrorCode.Unknown"/>.</summary>
    /// <param name="message">The error message.</param>
    public SchedException(string message)
        : this(ErrorCode.Unknown, "", message)
    {
    }

    /// <summary>Creates an exception with the code <see cref="ErrorCode.Unknown"/>.</summary>
    /// <param name="message">The error message.</param>
    /// <param name="innerException">The cause.</param>
    public SchedException(string message, Exception innerException)
        : this(ErrorCode.Unknown, "", message, null, innerException)
    {
    }

    /// <summary>Creates an exception, for example in a test of your own code.</summary>
    /// <param name="code">The kind of the error.</param>
    /// <param name="reason">One of <see cref="ErrorReasons"/>; empty if there is none.</param>
    /// <param name="message">The error message, including how to fix it.</param>
    /// <param name="metadata">Named details, such as <c>id</c>; null for none.</param>
    /// <param name="innerException">The cause, if known.</param>
    public SchedException(
        ErrorCode code,
        string reason,
        string message,
        IReadOnlyDictionary<string, string>? metadata = null,
        Exception? innerException = null)
        : base(message is null ? null : SecretText.RedactTokens(message), innerException)
    {
        Code = code;
        Reason = reason;
        Metadata = metadata ?? NoMetadata;
    }

    /// <summary>The kind of the error.</summary>
    public ErrorCode Code { get; }

    /// <summary>
    /// Why the request was rejected: one of <see cref="ErrorReasons"/>, or a reason unknown to this SDK. Empty if the
    /// error did not come from a node, for example because none was reached.
    /// </summary>
    public string Reason { get; }

    /// <summary>
    /// Named details, such as <c>id</c> or <c>limit</c>. Never null. docs/reference/errors.md lists them by reason.
    /// </summary>
    public IReadOnlyDictionary<string, string> Metadata { get; }

    /// <summary>All invalid fields in the request; empty if the error is not about fields.</summary>
    public IReadOnlyList<FieldViolation> Fields { get; init; } = [];

    /// <summary>
    /// True if a retry may succeed: no node was reachable, there was no leader, the response to a write was lost, or
    /// too many requests were waiting. It is safe to retry a submission with the same ID. docs/reference/errors.md
    /// gives the value for each reason. For any other error it is true if the code is
    /// <see cref="ErrorCode.Unavailable"/>.
    /// </summary>
    public bool IsTransient => ErrorReasons.IsRetryable(Reason) ?? Code == ErrorCode.Unavailable;
}
