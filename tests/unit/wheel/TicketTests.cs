using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Wheel;

public sealed class TicketTests
{
    [Fact]
    public void The_bits_of_a_ticket_never_change()
    {
        var ticket = Ticket.Create(
            0x0123_4567_89AB, 0xABCDEF, 0x12_3456_789A, 5, 17, TicketKind.StartDeadline, isPlain: true);

        // The ticket's fields and their widths in bits: seq 48 | priority 3 (binary 101), size class 5 (10001), kind 3
        // (100), plain 1, spare 4 | due 40 | queue 24.
        Assert.Equal(0x0123_4567_89AB_B190UL, ticket.High);
        Assert.Equal(0x1234_5678_9AAB_CDEFUL, ticket.Low);
    }

    [Theory]
    [InlineData(1, 0, 0, 0, 0, TicketKind.Job, false)]
    [InlineData(Ticket.MaxSeq, Ticket.MaxQueue, Ticket.MaxDue, 7, 31, TicketKind.StartDeadline, true)]
    [InlineData(70_000, 3, 123_456_789, 2, 11, TicketKind.Retry, true)]
    public void A_ticket_returns_its_parts(
        long seq, uint queue, long due, int priority, int sizeClass, TicketKind kind, bool isPlain)
    {
        var ticket = Ticket.Create(seq, queue, due, priority, sizeClass, kind, isPlain);

        Assert.Equal(
            (seq, queue, due, priority, sizeClass, kind, isPlain),
            (ticket.Seq, ticket.Queue, ticket.Due, ticket.Priority, ticket.SizeBytesLog2, ticket.Kind, ticket.IsPlain));
        Assert.Equal(Ticket.Create(seq, queue, 42, priority, sizeClass, kind, isPlain), ticket.At(42));
    }
}
