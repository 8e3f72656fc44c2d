using System.Text;
using Microsoft.Extensions.Time.Testing;
using Sched.Raft;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>
/// Unrecognized data on the Raft port is truncated and sanitized before it is logged, and the logging is rate-limited.
/// </summary>
public sealed class GreetingTests
{
    private static readonly PeerHello Good = new(Guid.NewGuid(), $"{Guid.NewGuid()}", "n-1");

    [Fact]
    public void A_greeting_round_trips() => Assert.Equal(Good, PeerHello.Parse(Good.ToBytes()));

    [Fact]
    public async Task A_connection_that_closes_before_its_greeting_is_not_a_rejection()
    {
        using var closed = new MemoryStream();
        var handshake = new PeerHandshake(tls: null, authorizer: null!, TimeSpan.FromSeconds(1));

        await Assert.ThrowsAsync<EndOfStreamException>(
            () => handshake.RunAsServerAsync(closed, TestContext.Current.CancellationToken));
    }

    [Fact]
    public void The_greeting_of_an_rc1_cluster_has_a_format_that_older_releases_reject()
    {
        var greeting = Good with { IsLevel2Rc1 = true };

        Assert.Equal(greeting, PeerHello.Parse(greeting.ToBytes()));
        Assert.NotEqual($"{FormatVersion.Current}", Encoding.UTF8.GetString(greeting.ToBytes()).Split(' ')[1]);
    }

    [Fact]
    public void A_greeting_with_invalid_node_names_is_rejected()
    {
        PeerHello[] bad =
        [
            Good with { Name = "n\u001b[2J" }, Good with { Name = "a\nb" }, Good with { Name = new string('n', 65) },
            Good with { NodeId = "\u0007" },
        ];
        var corrupt = ErrorOf("sched 1\u001b[2J"u8);
        Golden.Check(corrupt);
        Assert.All(bad, greeting => Assert.Equal(corrupt, ErrorOf(greeting.ToBytes())));
        Assert.Contains($"{FormatVersion.Current + 1}", ErrorOf(
            Encoding.UTF8.GetBytes($"sched {FormatVersion.Current + 1} and more")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_rejection_is_shown_without_control_characters() =>
        Assert.Equal("No?[2J, 'n1'.", ErrorOf(PeerHello.EncodeRejection("No\u001b[2J, 'n1'.")));

    [Fact]
    public void At_most_thirty_distinct_messages_are_logged_per_minute()
    {
        var (log, time) = (new LineLog(), new FakeTimeProvider());
        var seldom = new RateLimitedLog(log, time);
        for (var i = 0; i < 2_000; i++)
        {
            seldom.Write($"text {i / 2}");
        }

        Assert.Equal(Enumerable.Range(0, 30).Select(static i => $"Warning: text {i}"), log.Lines);
        time.Advance(TimeSpan.FromMinutes(1));
        seldom.Write("text 0");
        Assert.Equal(31, log.Lines.Count);
    }

    private static string ErrorOf(ReadOnlySpan<byte> greeting)
    {
        try
        {
            return $"{PeerHello.Parse(greeting)}";
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }
}
