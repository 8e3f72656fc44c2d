using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

public sealed class SkipEntryRecordTests
{
    private static readonly SkipEntryRecord Record =
        new(17, 3, 1_000, 0xfeed, IsForcedByOperator: true) { OwnLogIndex = 21 };

    [Fact]
    public void A_record_round_trips_and_is_distinguished_from_commands()
    {
        var bytes = Record.Encode();

        Assert.Equal(Record, SkipEntryRecord.Decode(bytes));
        Assert.Equal(RecordKind.SkipEntry, SkipEntryRecord.DetectRecordKind(isMemberList: false, bytes));
        Assert.Equal(RecordKind.Commands, SkipEntryRecord.DetectRecordKind(isMemberList: false, [1, 0]));
        Assert.Equal(RecordKind.TermStartNoOp, SkipEntryRecord.DetectRecordKind(isMemberList: false, []));
        Assert.Equal(RecordKind.MemberList, SkipEntryRecord.DetectRecordKind(isMemberList: true, bytes));
    }

    [Fact]
    public void Corruption_anywhere_is_detected()
    {
        var whole = Record.Encode();
        for (var i = 0; i < whole.Length; i++)
        {
            byte[] corrupt = [.. whole];
            corrupt[i] ^= 0x10;

            Assert.Throws<InvalidDataException>(() => SkipEntryRecord.Decode(corrupt));
        }
    }
}
