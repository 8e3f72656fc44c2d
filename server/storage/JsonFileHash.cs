using System.Security.Cryptography;
using System.Text;

namespace Sched.Server.Storage;

/// <summary>
/// The last property of a JSON object, with a hash of all bytes before it, because corruption can leave valid JSON.
/// Earlier versions ignore the property, and write files without it.
/// </summary>
internal static class JsonFileHash
{
    private const int HashBytes = 8;

    private static ReadOnlySpan<byte> Start => ",\"FileHash\":\""u8;

    private static ReadOnlySpan<byte> End => "\"}"u8;

    /// <summary>Adds the property to a compact JSON object that is not empty.</summary>
    public static byte[] Append(ReadOnlySpan<byte> json) => [.. json[..^1], .. Start, .. Hash(json[..^1]), .. End];

    public static bool IsPresent(ReadOnlySpan<byte> json) => json.IndexOf(Start) >= 0;

    /// <summary>True if the file was written with the property, and has changed since.</summary>
    public static bool IsWrong(ReadOnlySpan<byte> json)
    {
        var contentBytes = json.Length - Start.Length - (2 * HashBytes) - End.Length;
        if (contentBytes < 0)
        {
            return false;
        }

        // The corruption may be in the property's name, so the right hash identifies the property too.
        var property = json[contentBytes..];
        var hasRightHash = property[Start.Length..^End.Length].SequenceEqual(Hash(json[..contentBytes]));
        return property.StartsWith(Start) != hasRightHash;
    }

    private static byte[] Hash(ReadOnlySpan<byte> content) =>
        Encoding.ASCII.GetBytes(Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, HashBytes)));
}
