using Grpc.Core;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Requests;

/// <summary>Why a request or an item was rejected. Holds everything needed for its gRPC status or ItemError.</summary>
internal sealed record ApiError(
    StatusCode Code, ErrorReason Reason, string Message, params (string Name, string Value)[] Details)
{
    // Messages are truncated because they echo names from the request. An oversized trailer makes HTTP clients close
    // the connection, failing its other requests too.
    private const int MaxMessageChars = 2_000;
    private const int MaxDetailValueChars = 500;
    private const int MaxFieldViolations = 10;
    private const int MaxFieldChars = 200;

    /// <summary>Creates an error for invalid fields.</summary>
    public ApiError(
        StatusCode code, ErrorReason reason, FieldViolation[] fields, params (string Name, string Value)[] facts)
        : this(code, reason, ErrorTrailer.TextOf(fields), facts) =>
        FieldViolations = fields;

    public string Message { get; private init; } = Sanitize(Message, MaxMessageChars);

    /// <summary>The invalid fields. Empty if the error is not about fields.</summary>
    public FieldViolation[] FieldViolations { get; } = [];

    /// <summary>
    /// Merges two validation results, so that a caller can fix all invalid fields in one go. Other errors are not
    /// merged: the first one wins.
    /// </summary>
    public static ApiError? operator |(ApiError? one, ApiError? other) =>
        one is null ? other
        : other is null or { FieldViolations.Length: 0 } || one.FieldViolations.Length is 0 or >= MaxFieldViolations
            ? one
        : new ApiError(one.Code, one.Reason, [.. one.FieldViolations, .. other.FieldViolations], one.Details);

    /// <summary>Returns the same error with a prefix for its message, and with more metadata.</summary>
    public ApiError WithContext(string prefix, params (string Name, string Value)[] details) =>
        this with { Message = Sanitize(prefix + Message, MaxMessageChars), Details = [.. Details, .. details] };

    public RpcException ToException() => ErrorTrailer.ToException(ToItemError());

    /// <summary>The encoded status for the RPC's trailer.</summary>
    public byte[] ToTrailerBytes() => ErrorTrailer.Write(ToItemError());

    public ItemError ToItemError()
    {
        var error = new ItemError { Code = (int)Code, Reason = ApiErrors.GetReasonName(Reason), Message = Message };
        foreach (var (name, value) in Details)
        {
            error.Metadata[name] = Sanitize(value, MaxDetailValueChars);
        }

        error.Fields.Add(FieldViolations.Select(static field =>
            new FieldViolation
            {
                Path = Sanitize(field.Path, MaxFieldChars),
                Description = Sanitize(field.Description, MaxFieldChars),
            }));
        return error;
    }

    // A name from the request may be an API token that was typed in the wrong place.
    private static string Sanitize(string text, int maxChars)
    {
        text = SecretText.RedactTokens(text);
        return text.Length <= maxChars ? text : $"{ErrorFingerprinter.Truncate(text, maxChars)}...";
    }
}
