using Sched.Engine;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

/// <summary>
/// Compares the written bytes with golden files. Once released, golden files must not change: old logs must stay
/// readable, and old and new nodes of a cluster must write the same bytes.
/// </summary>
public sealed class GoldenTests
{
    private const string Entry =
        """
        010001005a000000 0700000000000000 e803000000000000 03000000 0201020304050607080004616e6e61
        070200000000000000010462657274 0504030201000000 0a030000000000000000 09000000 10 8002 808040 5681bd63
        """;

    private const string Body =
        """
        01 0973656e642d6d61696c 0a746578742f706c61696e 010b7472616365706172656e740430302d31 02 047465616d0161
        04746965720162 0568656c6c6f
        """;

    private const string Snapshot =
        """
        53434844534e4150 0300000000000000
        01000100 03000000 aa3dcfdd 010203 00000000 53c3bf99
        02000300 00000000 421f4bfb
        02000300 05000000 d99773e3 776865656c 00000000 2cecaf87
        00000000 00000000 e47d2602
        """;

    public static TheoryData<string, string> Commands => new()
    {
        {
            nameof(Genesis),
            """
            01 00a8da769b010000 11110000000000002222000000000000 00112233445566778899aabbccddeeff 01 01
            """
        },
        { nameof(NewTerm), "02" },
        { nameof(PutNamespace), "03 0473686f70 01 fa01 02 03 ac02 9003 05" },
        {
            nameof(PutQueue),
            """
            04 0473686f70 046d61696c 05 e807 80dddb01 00 a0f736 00 00 64 00 00 00 02 0a e807 03 01 18 c0cf24
            0900000000000000 00 02
            """
        },
        {
            nameof(SubmitJobs),
            """
            05 0473686f70 02046d61696c0562696c6c73 02 00 076f726465722d31 cdab000000000000 01 ac02 60 0568656c6c6f
            03 00 0100000000000000 00 8827 e7 02 0a 14 00 00 00 00 026575 0f e0d403 06 62696c6c2d31 02 03 0161 0162
            00 07 08 02
            """
        },
        {
            nameof(SubmitBlock),
            """
            26 0473686f70 046d61696c b1754d3cb2f19701 00180f9e8d7c6b8a 03 ac02 60 0568656c6c6f 02
            686173682d6f6e65686173682d74776f 0000000005000000 01000200 03616263
            """
        },
        { nameof(CancelJobs), "06 0473686f70 01 00 01 076f726465722d31" },
        { nameof(CancelByKey), "2a 0473686f70 016b ac02 0000000000000000" },
        { nameof(AdvanceTime), "07 0504030201000000" },
        { nameof(OpenSession), "08 0a000000000000000b00000000000000 0473686f70 01046d61696c 9875 027731 03322e31 01" },
        { nameof(ExpireSession), "09 09000000 01 03 e807 01 c701" },
        { nameof(GrantLeases), "0a 09000000 10 8002 808040" },
        {
            nameof(AckRuns),
            """
            0b 09000000 e803000000000000 0a ff01 8827 02 4d f103000000000000 02 04626f6f6d
            4e f203000000000000 e4 00 8827 03000000 c0a233
            """
        },
        { nameof(ReleaseRuns), "0c 09000000 01 4d f103000000000000 01 f107 01" },
        { nameof(PauseQueue), "0d 0473686f70 046d61696c 01 03776879" },
        { nameof(RequeueJobs), "0e 0473686f70 01 076f726465722d31 01" },
        { nameof(RescheduleJobs), "0f 0473686f70 01 076f726465722d31 8827 01 00" },
        { nameof(MoveJobs), "10 0473686f70 01 076f726465722d31 0562696c6c73" },
        {
            nameof(PutSchedules),
            """
            11 0473686f70 07 01046d61696c 01 03 076e696768746c79 4d 00 00 cdab000000000000 00 00 60 00
            01 02 02 e807 8827 0a fa01 a846 ac02 07 03 01 c03e 026465 01 b424 056461696c79 8827
            """
        },
        { nameof(ChangeSchedules), "12 0473686f70 07 01 076e696768746c79 03 03776879" },
        { nameof(PlanOccurrences), "13 02 01 3f 4d 4e e807 d00f d00f 03 01 8827 ac02 01 a09c01"
            + " 00 07 6e696768746c79 0000000000000000 00 00 60 05 68656c6c6f ec27 02 9e9c01 01"
            + " 06 05 01 9423 f823 02 01" },
        { nameof(InstallTimeZoneData), "14 05 3230323661 05 7a6f6e6573 ac02 4d 0900000000000000" },
        {
            nameof(ClaimScheduleSet),
            "1c 0473686f70 066f7264657273 026231 0900000000000000 0500000000000000 01 01 0700000000000000"
        },
        {
            nameof(CreateToken),
            "1d 026369 20 0000000000000000000000000000000000000000000000000000000000000000 02 0102 09"
        },
        { nameof(RevokeTokens), "1e 026369 03" },
        { nameof(PutSetting), "24 046d61696c 0178 00" },
        { nameof(PutCalendar), "2b 0473686f70 026465 0178 a09c01 0700000000000000" },
        { nameof(DeleteCalendar), "2c 0473686f70 026465" },
        { nameof(StepTime), "15 0504030201000000" },
        { nameof(RewindTime), "1a 0504030201000000 ac02" },
        { nameof(ResumeCluster), "1b 0504030201000000" },
        { nameof(DeleteJobs), "16 0473686f70 01 076f726465722d31" },
        { nameof(StartBulkOperation), "17 0473686f70 056e69676874 04 0562696c6c73 ac02 01 046d61696c 0201 01 03"
            + " 0666696c746572 ac02" },
        { nameof(BulkStep), "18 03 04 02 05 ac02 05706c616365" },
        { nameof(StopBulkOperation), "19 0473686f70 056e69676874" },
        { nameof(OpenBatch), "27 0473686f70 00 046e657773 0300000000000000 00 00 04 0c 0161 0162 00 00 00" },
        {
            nameof(CloseBatch),
            "28 0473686f70 046e657773 01 0473686f70 056e69676874 04 0562696c6c73 ac02 01 046d61696c 0201 01 03"
                + " 0666696c746572 ac02"
        },
        { nameof(AcceptBatch), "29 0473686f70 046e657773" },
        { nameof(RecordAuditEvent), "1f 11 056e6f646534" },
        { nameof(DeleteQueue), "20 0473686f70 046d61696c" },
        { nameof(DeleteNamespace), "21 0473686f70 02 03 ac02 01 0470616765 0107 00 01" },
        {
            nameof(ChangeAlerts),
            """
            22 01 0473686f70 0d51554555455f4641494c494e47 046d61696c e807 ac02 d00f 0772656675736564
            01 0473686f70 0d51554555455f4641494c494e47 046d61696c
            01 036f7073 0105
            """
        },
        { nameof(SilenceAlert), "23 0473686f70 0d51554555455f4641494c494e47 046d61696c 01" },
        { nameof(AckNotifications), "25 02 03 ac02" },
        { nameof(SetKeyOverride), "2d 0473686f70 046d61696c 026575 02 0a e807 03 05 ac02" },
        { nameof(SetPause), "2e 0473686f70 046d61696c 026575 02 0504030201000000 03776879 ac02" },
        {
            nameof(SaveState),
            "31 09000000 4d f103000000000000 03 03726f77 046c6f6164 01 02 ac02 07 8827 e807 01 ac02 8827"
        },
        { nameof(GrantResumableLeases), "32 09000000 10 8002 808040" },
        { nameof(RunChildren), "34 09000000 4d f103000000000000 036f6372 ac02 020708 02 e807 ac02 8827" },
        { nameof(ChildStep), "35 03 05 04 03 05 00 ac02" },
        { nameof(SetMaintenancePause), "36 01 03776879" },
        { nameof(DrainSession), "3d 07000000" },
        { nameof(RecordCaughtInterruption), "3e 07000000 05 0900000000000000 01 65" },
        { nameof(GrantCapableLeases), "40 09000000 10 8002 808040 03" },
        { nameof(SaveStep), "41 09000000 4d f103000000000000 03 046c6f6164 03 0137 01 00 e807 e807 90a10f 80ade204" },
        { nameof(DeferRun), "42 09000000 4d f103000000000000" },
        { nameof(SendSignal), "43 026e73 05 02676f 0137" },
    };

    public static TheoryData<string, string> ExtendedCommands => new()
    {
        { nameof(PutNamespace), "30 0473686f70 01 fa01 02 03 ac02 9003 05 ac02" },
        {
            nameof(PutQueue),
            """
            2f 0473686f70 046d61696c 05 e807 80dddb01 00 a0f736 00 00 64 00 00 00 02 0a e807 03 01 18 c0cf24
            0900000000000000 00 02 8827
            """
        },
        {
            nameof(AckRuns),
            """
            0b 09000000 0000000000000000 00 00 02 4d f103000000000000 47 03343239 8827 026575 4e f203000000000000 08 00
            """
        },
        {
            nameof(SubmitJobs),
            """
            05 0473686f70 01046d61696c 01 30 0163 0000000000000000 00 00 04 40 026162 00
            02 02 ac02 07 09000000 4d f103000000000000 036f6372 ac02 01
            """
        },
        { nameof(RequeueJobs), "0e 0473686f70 01 076f726465722d31 03" },
        { nameof(StartBulkOperation), "17 0473686f70 056e69676874 05 00 00 00 046d61696c 0201 01 03"
            + " 0666696c746572 ac02" },
    };

    [Fact]
    public void The_bytes_of_an_undo_never_change() => CheckBytes(
        Samples.StartBulkOperation with { Change = new BulkAction(BulkKind.Undo) { CancellationId = "day" } },
        "17 0473686f70 056e69676874 07 00 00 00 03646179 046d61696c 0201 01 03 0666696c746572 ac02");

    [Fact]
    public void The_bytes_of_a_discard_never_change() => CheckBytes(
        Samples.StartBulkOperation with { Change = new BulkAction(BulkKind.Discard) { CancellationId = "day" } },
        "17 0473686f70 056e69676874 08 00 00 00 03646179 046d61696c 0201 01 03 0666696c746572 ac02");

    [Theory, MemberData(nameof(Commands))]
    public void The_bytes_of_a_command_never_change(string name, string hex) =>
        CheckBytes(Samples.Commands.Single(sample => sample.GetType().Name == name), hex);

    [Theory, MemberData(nameof(ExtendedCommands))]
    public void The_bytes_of_an_extended_command_never_change(string name, string hex) =>
        CheckBytes(Samples.ExtendedCommands.Single(sample => sample.GetType().Name == name), hex);

    [Fact]
    public void Each_command_has_a_golden() =>
        Assert.Equal(Samples.Commands.Select(sample => sample.GetType().Name), Commands.Select(row => row.Data.Item1));

    [Fact]
    public void The_bytes_of_an_entry_never_change()
    {
        Assert.Equal(Plain(Entry), Convert.ToHexStringLower(Samples.Entry.Write()));

        var read = EntryReader.Read(Convert.FromHexString(Plain(Entry)));
        Assert.Equal((7L, 1_000L, 1), (read.Term, read.ClockMs, read.Level));
        Assert.Equal(["anna", "bert", "anna"], read.Callers);
        Assert.Equal([0x0807060504030201UL, 2, 3], read.ProposalIds);
        Assert.Equal([new NewTerm(), Samples.AdvanceTime, Samples.GrantLeases], read.Commands);
    }

    [Fact]
    public void The_bytes_of_a_job_body_never_change()
    {
        var buffer = new ByteBuffer(16);
        Samples.JobBody.Write(buffer);
        Assert.Equal(Plain(Body), Convert.ToHexStringLower(buffer.Written.Span));
        Assert.True(StructuralComparer.Are(Samples.JobBody, JobBody.Read(Convert.FromHexString(Plain(Body)))));
    }

    [Fact]
    public void The_bytes_of_a_sample_snapshot_never_change()
    {
        Assert.Equal(Plain(Snapshot), Convert.ToHexStringLower(SnapshotSamples.Write()));

        var read = SnapshotSamples.Read(Convert.FromHexString(Plain(Snapshot)));
        Assert.Equal(
            SnapshotSamples.Sections.Select(section => section.Kind.Id), read.Select(section => section.Kind.Id));
        Assert.True(StructuralComparer.Are(
            SnapshotSamples.Sections.Select(section => section.Content).ToArray(),
            read.Select(section => section.Content).ToArray()));
    }

    [Fact]
    public void The_checksum_matches_RFC_3720()
    {
        Assert.Equal(0xE3069283u, Crc32C.Of("123456789"u8));
        Assert.Equal(0x8A9136AAu, Crc32C.Of(new byte[32]));
        Assert.Equal(0xE3069283u, Crc32C.Append(Crc32C.Of("1234"u8), "56789"u8));
    }

    private static void CheckBytes(Command command, string hex)
    {
        var buffer = new ByteBuffer(16);
        buffer.WriteByte(CommandLayouts.Of(command).Tag);
        CommandLayouts.Of(command).Write(buffer, command);
        Assert.Equal(Plain(hex), Convert.ToHexStringLower(buffer.Written.Span));

        var input = new ByteReader(Convert.FromHexString(Plain(hex)), "Golden");
        var read = CommandLayouts.Read(input.ReadByte("tag"), ref input);
        input.ExpectEnd();
        Assert.True(StructuralComparer.Are(command, read));
    }

    private static string Plain(string hex) => string.Concat(hex.Where(char.IsAsciiHexDigit));
}
