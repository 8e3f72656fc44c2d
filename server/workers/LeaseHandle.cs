using System.Globalization;
using Sched.Engine;
using Sched.Leader;

namespace Sched.Server.Workers;

/// <summary>
/// A lease encoded as one string: session ID, fencing token and job sequence number. The session ID is secret, so the
/// string cannot be guessed.
/// </summary>
internal readonly record struct LeaseHandle(string SessionIdText, FencingToken Token, long JobSeq)
{
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{SessionIdText}.{Token.Value}.{JobSeq}");

    public static bool TryParse(string text, out LeaseHandle lease)
    {
        var parts = text.Split('.');
        lease = default;
        if (parts.Length != 3 || !SessionIds.TryParse(parts[0], out _)
            || !TryParseNumber(parts[1], out var token) || !TryParseNumber(parts[2], out var run))
        {
            return false;
        }

        lease = new LeaseHandle(parts[0], new FencingToken(token), run);
        return true;
    }

    private static bool TryParseNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
