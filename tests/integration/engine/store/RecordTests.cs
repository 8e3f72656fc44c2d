using System.Text;
using Sched.Engine;
using Sched.Store;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>Tests individual records: sizes, kinds and updates.</summary>
public sealed class RecordTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(Limits.MaxPayloadBytes)]
    [InlineData(PageFillingBytes)]
    public async Task A_body_can_be_read_from_memory_and_from_disk(int bytes)
    {
        var record = WithBody(bytes);
        StoreCheckpoint checkpoint;
        using (var store = Stores.Open(_directory.Path))
        {
            store.Put(record);
            AssertHolds(store, record);
            PushToDisk(store);
            checkpoint = await store.CheckpointAsync(1);
        }

        using var opened = Stores.Open(_directory.Path, checkpoint);
        AssertHolds(opened, record);
    }

    [Fact]
    public void A_record_larger_than_a_page_is_rejected_and_the_store_continues()
    {
        using var store = Stores.Open(_directory.Path);

        Assert.Throws<ArgumentOutOfRangeException>(() => store.Put(WithBody(PageFillingBytes + 1)));

        store.Put(WithBody(10));
        AssertHolds(store, WithBody(10));
    }

    [Fact]
    public void Records_of_different_kinds_can_have_the_same_number()
    {
        using var store = Stores.Open(_directory.Path);
        store.Put(new JobRecord { Seq = 5, QueueId = 1 });

        var outcomes = new OutcomeRecord[1];
        var names = new NameRecord[1];
        store.ReadOutcomes([5], outcomes);
        store.ReadNames([new NameKey(1UL << 63, 5)], names);

        Assert.Equal(0, outcomes[0].Seq);
        Assert.Equal(0, names[0].JobSeq);
    }

    [Fact]
    public void The_newest_outcome_and_the_newest_name_owner_win()
    {
        var key = new NameKey(1UL << 63, 9);
        var id = Encoding.UTF8.GetBytes("order 9");
        using var store = Stores.Open(_directory.Path);
        store.Put(new NameRecord { LookupKey = key, JobSeq = 1, FullJobId = id });
        store.Put(new OutcomeRecord { Seq = 1, State = RunState.Dead });
        store.Put(new NameRecord { LookupKey = key, JobSeq = 2, FullJobId = id });
        store.Put(new OutcomeRecord { Seq = 1, State = RunState.Succeeded });

        var outcomes = new OutcomeRecord[2];
        var names = new NameRecord[1];
        store.ReadOutcomes([1, 2], outcomes);
        store.ReadNames([key], names);

        Assert.Equal(RunState.Succeeded, outcomes[0].State);
        Assert.Equal(0, outcomes[1].Seq);
        Assert.Equal(2, names[0].JobSeq);
    }

    [Fact]
    public void The_store_keeps_a_copy_of_what_was_put()
    {
        var body = Encoding.UTF8.GetBytes("payload");
        using var store = Stores.Open(_directory.Path);
        store.Put(new JobRecord { Seq = 1, Spec = new JobSpec { Body = body } });
        body[0] = 0;

        AssertHolds(store, new JobRecord { Seq = 1, Spec = new JobSpec { Body = Encoding.UTF8.GetBytes("payload") } });
    }

    // The body size that fills a page: the maximum value size minus the job record's overhead.
    private const int PageFillingBytes = StoreFormat.MaxValueBytes - 15;

    private static JobRecord WithBody(int bytes)
    {
        var body = new byte[bytes];
        new Random(bytes).NextBytes(body);
        return new JobRecord { Seq = 1, Spec = new JobSpec { Body = body } };
    }

    private static void AssertHolds(JobStore store, JobRecord record)
    {
        var found = new JobRecord[1];
        store.ReadJobs([record.Seq], found);
        Assert.True(StoreModel.IsSame(record, found[0]));
    }

    // Appends large jobs so that earlier records must be read from disk, because opening a store loads only the last
    // log page.
    private static void PushToDisk(JobStore store)
    {
        for (var seq = 2; seq < 200; seq++)
        {
            store.Put(new JobRecord { Seq = seq, Spec = new JobSpec { Body = new byte[Limits.MaxPayloadBytes] } });
        }
    }
}
