using FsCheck.Xunit;
using Sched.Engine;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

[Properties(Arbitrary = [typeof(FormatGenerators)], MaxTest = 300)]
public sealed class EntryTests
{
    [Property]
    public void An_entry_round_trips(ProposedEntry proposed)
    {
        var entry = EntryReader.Read(proposed.Write());

        Assert.Equal((proposed.Term, proposed.ClockMs, proposed.Level), (entry.Term, entry.ClockMs, entry.Level));
        Assert.Equal(proposed.Proposals.Select(proposal => proposal.Id), entry.ProposalIds);
        Assert.Equal(proposed.Proposals.Select(proposal => proposal.Caller), entry.Callers);
        Assert.True(
            StructuralComparer.Are(proposed.Proposals.Select(proposal => proposal.Command).ToArray(), entry.Commands));
    }

    [Property]
    public void Each_caller_name_is_stored_once(ProposedEntry proposed)
    {
        // Check that each caller name is stored only once. A name stored twice would be decoded as two separate string
        // instances.
        var entry = EntryReader.Read(proposed.Write());
        Assert.Equal(
            entry.Callers.Distinct().Count(), entry.Callers.Distinct(ReferenceEqualityComparer.Instance).Count());
    }

    [Property]
    public void A_reused_writer_writes_the_same_bytes(ProposedEntry first, ProposedEntry second)
    {
        var writer = new EntryWriter();
        first.Write(writer);
        Assert.Equal(second.Write(), second.Write(writer));
    }

    [Fact]
    public void Length_and_count_track_the_size_of_the_entry()
    {
        var writer = new EntryWriter();
        writer.Begin(1, 2, 3);
        Assert.Equal((28, 0), (writer.Length, writer.Count));

        Assert.True(writer.TryAdd(1, "", new NewTerm()));
        Assert.Equal((28 + 11, 1), (writer.Length, writer.Count));

        var length = writer.Length;
        Assert.Equal(length + 4, writer.Finish().Length);
    }

    [Fact]
    public void A_command_that_cannot_be_written_does_not_change_the_entry()
    {
        var halfASurrogate = new PutNamespace("\uD800", true);
        var wrongBitmap = Samples.AckRuns with { Count = 99 };
        var noSuchQueue = Samples.SubmitJobs with { Queues = [] };
        var writer = new EntryWriter();
        writer.Begin(7, 1_000, 1);
        Assert.True(writer.TryAdd(1, "anna", Samples.AdvanceTime));
        foreach (var command in new Command[] { halfASurrogate, wrongBitmap, noSuchQueue, new Unheard() })
        {
            Assert.ThrowsAny<ArgumentException>(() => writer.TryAdd(2, "bert", command));
        }

        Assert.True(writer.TryAdd(2, "anna", new NewTerm()));
        Assert.Equal(ProposedEntry.Of(Samples.AdvanceTime, new NewTerm()).Write(), writer.Finish().ToArray());
    }

    [Fact]
    public void A_writer_can_only_be_used_between_Begin_and_Finish()
    {
        var writer = new EntryWriter();
        Assert.Throws<InvalidOperationException>(() => writer.TryAdd(1, "", new NewTerm()));
        Assert.Throws<InvalidOperationException>(() => writer.Finish());

        writer.Begin(1, 1, 1);
        writer.Finish();
        Assert.Throws<InvalidOperationException>(() => writer.TryAdd(1, "", new NewTerm()));
        Assert.Throws<InvalidOperationException>(() => writer.Finish());
        Assert.Throws<ArgumentOutOfRangeException>(() => writer.Begin(1, 1, -1));
        Assert.Throws<ArgumentOutOfRangeException>(() => writer.Begin(1, 1, 65_536));
    }

    [Fact]
    public void A_large_request_grows_the_buffer()
    {
        var body = new byte[64 * 1024];
        Array.Fill(body, (byte)7);
        var jobs = Enumerable.Range(0, 3).Select(_ => new NewJob { Spec = new JobSpec { Body = body } }).ToArray();

        var bytes = ProposedEntry.Of(new SubmitJobs("a", ["b"], jobs)).Write();

        var read = Assert.IsType<SubmitJobs>(EntryReader.Read(bytes).Commands[0]);
        Assert.All(read.Jobs, job => Assert.True(job.Spec.Body.Span.SequenceEqual(body)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_000)]
    public void An_entry_has_at_most_256_KB(int bytesLeft)
    {
        const int Body = 100_000;
        var writer = new EntryWriter();
        writer.Begin(1, 2, 3);
        Assert.True(writer.TryAdd(1, "anna", SubmitOf(Body)));
        var most = 262_144 - bytesLeft - (writer.Length - Body) - Crc32C.Size;

        writer.Begin(1, 2, 3);
        Assert.False(writer.TryAdd(1, "bert", SubmitOf(60_000_000), bytesLeft));
        Assert.False(writer.TryAdd(1, "anna", SubmitOf(most + 1), bytesLeft));
        Assert.Equal((EntryLayout.HeaderBytes, 0), (writer.Length, writer.Count));
        Assert.True(writer.TryAdd(1, "anna", SubmitOf(most), bytesLeft));
        Assert.False(writer.TryAdd(2, "anna", new NewTerm(), bytesLeft));

        var bytes = writer.Finish();
        Assert.Equal(262_144 - bytesLeft, bytes.Length);
        Assert.Equal(["anna"], EntryReader.Read(bytes).Callers);
    }

    private static SubmitJobs SubmitOf(int bytes) =>
        new("a", ["b"], [new NewJob { Spec = new JobSpec { Body = new byte[bytes] } }]);

    private sealed record Unheard : Command
    {
        internal override Result Apply(JobEngine engine) => Result.FromCode(ResultCode.Done);
    }
}
