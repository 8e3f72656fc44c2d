using System.Text;

namespace Sched;

/// <summary>
/// The stored form of a value that a client's payload codec has encoded:
/// <c>sched-encoded:CODEC:KEY:FINGERPRINT:DATA</c>, with the last three in Base64. A node never decodes it. See
/// docs/reference/clients.md#encoded-values.
/// </summary>
public static class EncodedValue
{
    /// <summary>The capability of a worker that has a codec.</summary>
    public const string Capability = "codec";

    /// <summary>The end of the first line of an encoded error. Each further line is an encoded part of it.</summary>
    public const string ErrorHeadline = "The error is encoded.";

    // The fields before the data.
    private const int HeaderFields = 4;

    /// <summary>The start of every encoded value. JSON cannot start with it.</summary>
    public static ReadOnlySpan<byte> Prefix => "sched-encoded:"u8;

    public static bool IsEncoded(ReadOnlySpan<byte> value) => value.StartsWith(Prefix);

    /// <summary>Whether an encoded value may be among these bytes. It is much cheaper than parsing them.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> bytes) => bytes.IndexOf(Prefix) >= 0;

    /// <summary>
    /// Returns the bytes by which two values are compared. A codec's output can differ in each call, so an encoded
    /// value with a fingerprint is compared without its data.
    /// </summary>
    public static ReadOnlySpan<byte> GetIdentity(ReadOnlySpan<byte> value)
    {
        var header = IsEncoded(value) ? value[..(value.LastIndexOf((byte)':') + 1)] : [];
        return header.Count((byte)':') == HeaderFields && !header.EndsWith("::"u8) ? header : value;
    }

    /// <summary>Returns an error, but of an encoded error only the first line.</summary>
    public static string WithoutData(string error) =>
        error.IndexOf($"{ErrorHeadline}\n", StringComparison.Ordinal) is >= 0 and var start
        && !error.AsSpan(0, start).Contains('\n')
            ? error[..(start + ErrorHeadline.Length)]
            : error;

    /// <summary>Returns a text to show instead of an encoded value or its start; null for any other value.</summary>
    public static string? Describe(ReadOnlySpan<byte> value) =>
        IsEncoded(value) && value[Prefix.Length..].IndexOf((byte)':') is > 0 and <= 64 and var length
            ? $"(encoded with {Encoding.ASCII.GetString(value.Slice(Prefix.Length, length))})"
            : null;
}
