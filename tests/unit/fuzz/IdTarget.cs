using System.Text;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Requests;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Fuzz;

/// <summary>
/// Job IDs, session IDs and page tokens. Invalid input must return false, never throw. Valid input must round-trip.
/// </summary>
internal static class IdTarget
{
    public static FuzzTarget Target { get; } = new("id", Read,
    [
        ("server-made", JobIds.FormatFromSeq(1_234_567)),
        ("uuid", "0190a6f2-8b7e-7cc3-9d4f-0123456789ab"u8.ToArray()),
        ("session", Encoding.UTF8.GetBytes(SessionIds.Format(new SessionId(0x0123456789abcdef, 42)))),
        ("page", Encoding.UTF8.GetBytes(new SearchCursor(0, 77).ToPageToken())),
    ]);

    public static bool Read(ReadOnlySpan<byte> input)
    {
        var text = Encoding.UTF8.GetString(input);
        return IsJob(input, text) | IsSession(text) | IsPage(text);
    }

    private static bool IsJob(ReadOnlySpan<byte> id, string text)
    {
        var isOurs = JobIds.TryGetSeq(id, out var seq);
        if (isOurs)
        {
            Assert.Equal(text, JobIds.FromSeq(seq).ToString());
        }

        // A client-chosen ID must not look like a server-generated ID, and must fit the hash buffer.
        var utf8 = Encoding.UTF8.GetBytes(text);
        var isNew = FieldValidator.ValidateNewJobId("id", text) is null;
        Assert.False(isNew && isOurs);
        if (isNew)
        {
            _ = JobIds.ComputeIdKey(new HashKey(1, 2), 1, utf8);
        }

        return isOurs || JobIds.IsUuid(id);
    }

    private static bool IsSession(string text)
    {
        if (!SessionIds.TryParse(text, out var id))
        {
            return false;
        }

        Assert.Equal(text, SessionIds.Format(id), ignoreCase: true);
        return true;
    }

    private static bool IsPage(string text)
    {
        if (!SearchCursor.TryParse(text, out var place))
        {
            return false;
        }

        if (text.Length > 0)
        {
            Assert.True(SearchCursor.TryParse(place.ToPageToken(), out var again));
            Assert.Equal(place, again);
        }

        using var engine = new JobEngine(new InMemoryJobStore());
        Assert.Equal(0, engine.Runs.FindNextLiveSeq(place.PrimaryPosition));
        return text.Length > 0;
    }
}
