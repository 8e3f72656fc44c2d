using System.Globalization;
using Sched.Engine;
using Sched.Leader;

namespace Sched.Server.Requests;

/// <summary>
/// A lease encoded as one string: session ID, fencing token and job sequence number. The session ID is secret, so the
/// string cannot be guessed.
/// </summary>
internal readonly record struct LeaseHandle(string SessionIdText, FencingToken Token, long JobSeq)
{
    // Longer than any lease. A request can have megabytes, which would take long to parse.
    private const int MaxChars = 200;

    /// <summary>The error for a request whose field "lease" cannot be parsed.</summary>
    public static ApiError Malformed =>
        ApiErrors.InvalidField("lease", "pass the 'lease' of a job returned by PollJobs.");

    public SessionId Session => SessionIds.TryParse(SessionIdText, out var id) ? id : default;

    /// <summary>Returns the leased run; null if the lease has ended, or belongs to another session.</summary>
    public RunView? FindRun(JobEngine engine) =>
        engine.Runs.FindStartedRun(JobSeq) is { State: RunState.Leased } run && run.LeaseToken == Token
        && engine.Sessions.TryFindNumber(Session, out var session) && run.SessionNumber == session
            ? run
            : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{SessionIdText}.{Token.Value}.{JobSeq}");

    /// <summary>Parses the field "lease" of a request, and rejects the request if it is malformed.</summary>
    public static LeaseHandle Parse(string text) =>
        TryParse(text, out var lease) ? lease : throw Malformed.ToException();

    public static bool TryParse(string text, out LeaseHandle lease)
    {
        var parts = text.Length <= MaxChars ? text.Split('.') : [];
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
