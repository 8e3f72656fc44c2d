using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// A new checkpoint verifies only the newest gigabyte of the store. To stay small, this test corrupts the store after
/// that check.
/// </summary>
public sealed class CorruptBackupTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backup_of_a_corrupt_file_fails_and_so_do_the_next_ones_until_the_alert_is_cleared()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        var job = new JobSpec { Type = "t", Payload = ByteString.CopyFrom(new byte[60_000]) };
        for (var i = 0; i < 10; i++)
        {
            await node.Api.SubmitManyAsync(Enumerable.Repeat(job, 12));
        }

        using var channel = GrpcChannel.ForAddress($"http://{node.Address}");

        // Flow control stops the node long before it reads the changed byte.
        using (var corrupt = StartBackup(channel))
        {
            Assert.True(await corrupt.ResponseStream.MoveNext(Stop));
            FlipByte(node);
            Assert.Equal("NO_CHECKPOINT", (await Rejection.OfAsync(CountChunksAsync(corrupt))).Reason);
        }

        FlipByte(node);
        using var next = StartBackup(channel);
        Assert.Equal("NO_CHECKPOINT", (await Rejection.OfAsync(next.ResponseStream.MoveNext(Stop))).Reason);

        await new AlertService.AlertServiceClient(channel).ClearAlertAsync(
            new() { Node = node.Name, Alert = "FILE_CORRUPT" }, cancellationToken: Stop);
        using var intact = StartBackup(channel);
        Assert.NotEqual(0, await CountChunksAsync(intact));
    }

    private static AsyncServerStreamingCall<BackupChunk> StartBackup(GrpcChannel channel) =>
        new ClusterService.ClusterServiceClient(channel).Backup(new(), cancellationToken: Stop);

    private static async Task<int> CountChunksAsync(AsyncServerStreamingCall<BackupChunk> backup) =>
        await backup.ResponseStream.ReadAllAsync(Stop).CountAsync(Stop);

    private static void FlipByte(ScheddNode node)
    {
        const long Offset = 7_000_000;
        var path = Path.Combine(node.Directory, "store", "hlog.0");
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[1];
        Assert.Equal(1, RandomAccess.Read(file, bytes, Offset));
        RandomAccess.Write(file, [(byte)~bytes[0]], Offset);
    }
}
