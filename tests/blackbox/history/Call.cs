using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>What a client returned. If both fields are null, the call may take effect at any later time.</summary>
/// <param name="Rejection">The error's reason, if the cluster rejected the whole request.</param>
internal readonly record struct Reply(IMessage? Response, string? Rejection = null)
{
    public bool IsDefinite => Response is not null || Rejection is not null;
}

/// <summary>One call of a client, expressed as the equivalent RPC.</summary>
internal sealed class Call(string client, string method, IMessage request, DateTimeOffset start)
{
    private const int MaxDescriptionChars = 300;

    public string Method => method;

    public IMessage Request => request;

    public DateTimeOffset Start => start;

    /// <summary>When the client returned a definite reply; the maximum value if it did not.</summary>
    public DateTimeOffset End { get; set; } = DateTimeOffset.MaxValue;

    public Reply Reply { get; set; }

    public IMessage? Response => Reply.Response;

    public string Describe(object? subject = null, object? result = null) =>
        $"{client} {method} {Cut(subject ?? request)} -> "
        + (Reply.IsDefinite ? $"{Cut(result ?? Reply.Rejection ?? $"{Response}")} at {End:HH:mm:ss.fff}" : "no reply");

    private static string Cut(object value) =>
        $"{value}" is { Length: > MaxDescriptionChars } text ? $"{text[..MaxDescriptionChars]}..." : $"{value}";
}
