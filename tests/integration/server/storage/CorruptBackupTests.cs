using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// A corrupt node sends no backup. A new checkpoint verifies only the newest gigabyte of the store, so the first test
/// corrupts the store after that check.
/// </summary>
public sealed class CorruptBackupTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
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

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_corrupt_leader_hands_over_and_backups_come_from_other_nodes()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var corrupt = await cluster.LeaderAsync();
        await corrupt.Api.SubmitAsync(new JobSpec { Type = "t", Payload = ByteString.CopyFrom(new byte[60_000]) });
        using var channel = GrpcChannel.ForAddress($"http://{corrupt.Address}");
        using var intact = StartBackup(channel);
        await CountChunksAsync(intact);
        var marker = Path.Combine(corrupt.Directory, "last-backup");
        File.Delete(marker);

        FileDamage.Flip(Path.Combine(corrupt.Directory, "store", "hlog.0"), 30_000);

        using var rejected = StartBackup(channel);
        Assert.Equal("NO_CHECKPOINT", (await Rejection.OfAsync(CountChunksAsync(rejected))).Reason);
        await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() != corrupt, "a healthy node leads");
        var (code, _, error) = await InProcess.SchedctlAsync(
            "backup", cluster.PathOf("backup"), "--endpoint", $"http://{corrupt.Address}");
        Assert.True(code == 0, error);
        Assert.False(File.Exists(marker));
    }

    private static AsyncServerStreamingCall<BackupChunk> StartBackup(GrpcChannel channel) =>
        new ClusterService.ClusterServiceClient(channel).Backup(new(), cancellationToken: Stop);

    private static async Task<int> CountChunksAsync(AsyncServerStreamingCall<BackupChunk> backup) =>
        await backup.ResponseStream.ReadAllAsync(Stop).CountAsync(Stop);

    private static void FlipByte(ScheddNode node) =>
        FileDamage.Flip(Path.Combine(node.Directory, "store", "hlog.0"), 7_000_000);
}
