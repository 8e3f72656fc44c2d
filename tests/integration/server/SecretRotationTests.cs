using System.Security.Cryptography;
using System.Text;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Encrypted settings survive a rotation of the cluster secret, or an alert says which they need.</summary>
[Trait("Category", "Scheduled")]
public sealed class SecretRotationTests
{
    private const string Unreadable = "SETTING_UNREADABLE";
    private const string Url = "https://sched.example";
    private const string Smtp = "mail.example:587";

    private readonly string _old = ScheddCluster.NewSecret();
    private readonly string _new = ScheddCluster.NewSecret();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Settings_are_encrypted_with_the_new_secret_after_a_rotation_without_pauses()
    {
        using var cluster = await StartAsync(1);

        await RotateAsync(cluster, cluster[0], [_old, _new], [_new, _old], [_new]);

        Assert.True(await HasSettingsAsync(cluster[0]));
        await Eventually.HoldsAsync(
            async () => await NeedsAsync(cluster, _new) && !await NeedsAsync(cluster, _old),
            "a backup needs only the new secret");
        Assert.False(cluster[0].Process.HasLogged(LogEvent.AlertRaised, Unreadable));
    }

    [Fact]
    public async Task Settings_survive_a_rotation_and_a_restart_without_a_leader()
    {
        using var cluster = await StartAsync(3);
        await cluster.LeadAsync("n2");
        Assert.True(await HasSettingsAsync(cluster[0]));
        cluster[1].Process.Kill();
        cluster[2].Process.Kill();

        await RotateAsync(cluster, cluster[0], [_old, _new], [_new, _old], [_new]);
        cluster[0].Process.Kill();
        Array.ForEach(cluster.Nodes, node => Start(cluster, node));

        await cluster.LeadAsync("n1");
        Assert.True(await HasSettingsAsync(cluster[0]));
    }

    [Fact]
    public async Task A_wrong_secret_on_the_leader_alone_is_not_used_for_the_settings()
    {
        using var cluster = await StartAsync(3);
        var (leader, own) = (cluster[0], cluster.PathOf("own-secret"));
        ScheddCluster.WritePrivate(own, _old);
        leader.Start([.. cluster.Members, "--secret-file", own]);
        await cluster.LeadAsync("n1");

        ScheddCluster.WritePrivate(own, _new, _old);
        await leader.Process.LogsAsync(LogEvent.KeysReloaded);

        await Eventually.NeverHoldsAsync(() => NeedsAsync(cluster, _new), TimeSpan.FromSeconds(3));
        leader.Process.Kill();
        await cluster.LeadAsync("n2");
        Assert.True(await HasSettingsAsync(cluster[1]));
    }

    [Fact]
    public async Task A_restore_and_an_alert_name_the_missing_secret_until_it_is_added()
    {
        using var cluster = await StartAsync(1);
        var (node, backup) = (cluster[0], await BackUpAsync(cluster));
        node.Process.Kill();
        Directory.Delete(node.Directory, recursive: true);
        ScheddCluster.WritePrivate(cluster.PathOf("secret"), _new);

        MessageAssert.HasLine(await RestoreAsync(backup, node.Directory), FingerprintOf(_old), "ops", "SMTP");
        Start(cluster, node);
        await node.Process.LogsAsync(LogEvent.AlertRaised, Unreadable);
        var alert = Assert.Single((await node.Api.ListAlertsAsync()).Alerts, static it => it.Kind == Unreadable);
        Assert.Equal(V1.AlertSeverity.Critical, alert.Severity);
        MessageAssert.Has(alert.Message, FingerprintOf(_old), "ops", "SMTP", "dashboard");

        await RotateAsync(cluster, node, [_new, _old]);
        await node.Process.LogsAsync(LogEvent.AlertResolved, Unreadable);

        // The cluster is still paused. A node that has never had the old secret can now read the settings.
        node.Process.Kill();
        File.Delete(Path.Combine(node.Directory, "keyring.json"));
        ScheddCluster.WritePrivate(cluster.PathOf("secret"), _new);
        Start(cluster, node);
        Assert.True(await HasSettingsAsync(await cluster.LeaderAsync()));
    }

    private async Task<ScheddCluster> StartAsync(int size)
    {
        var cluster = new ScheddCluster(size);
        try
        {
            ScheddCluster.WritePrivate(cluster.PathOf("secret"), _old);
            Array.ForEach(cluster.Nodes, node => Start(cluster, node, "--bootstrap"));
            var invoker = (await cluster.LeaderAsync()).Invoker;
            var alerts = new AlertService.AlertServiceClient(invoker);
            await alerts.PutNotificationChannelAsync(
                new() { Channel = new() { Name = "ops", Queue = "ops", Namespaces = { "default" } } },
                cancellationToken: Stop);
            await alerts.PutSmtpServerAsync(
                new() { Server = new() { Address = Smtp, From = "sched@shop.example" } }, cancellationToken: Stop);
            await new AccessService.AccessServiceClient(invoker).PutDashboardSettingsAsync(
                new() { Settings = new() { Url = Url } }, cancellationToken: Stop);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    private static void Start(ScheddCluster cluster, ScheddNode node, params string[] more) =>
        node.Start([.. cluster.Members, "--secret-file", cluster.PathOf("secret"), .. more]);

    private static async Task RotateAsync(ScheddCluster cluster, ScheddNode node, params string[][] steps)
    {
        foreach (var (step, lines) in steps.Index())
        {
            ScheddCluster.WritePrivate(cluster.PathOf("secret"), lines);
            await node.Process.WaitForOutputAsync(
                log => LogEvent.KeysReloaded.MessagesIn(log).Length > step, $"{LogEvent.KeysReloaded}");
        }
    }

    private static async Task<bool> HasSettingsAsync(ScheddNode node)
    {
        // This is rejected if the SMTP server cannot be decrypted.
        var alerts = new AlertService.AlertServiceClient(node.Invoker);
        await alerts.PutNotificationChannelAsync(
            new() { Channel = new() { Name = "mail", Email = "ops@shop.example" } }, cancellationToken: Stop);
        await alerts.DeleteNotificationChannelAsync(new() { Name = "mail" }, cancellationToken: Stop);
        var list = await alerts.ListNotificationChannelsAsync(new(), cancellationToken: Stop);
        var dashboard = await new AccessService.AccessServiceClient(node.Invoker)
            .GetDashboardSettingsAsync(new(), cancellationToken: Stop);
        return list.Channels is [{ Queue: "ops" }] && dashboard.Url == Url;
    }

    // Whether a backup that is taken now needs the secret.
    private static async Task<bool> NeedsAsync(ScheddCluster cluster, string secret) => MessageData.Has(
        await RestoreAsync(await BackUpAsync(cluster), cluster.PathOf($"{Guid.NewGuid()}")), FingerprintOf(secret));

    private static async Task<string> BackUpAsync(ScheddCluster cluster)
    {
        var endpoint = $"http://{cluster.Nodes[^1].Address}";
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [endpoint] });
        await using var file = File.Create(cluster.PathOf("backup"));
        await client.Admin.BackupAsync(file, Stop);
        return file.Name;
    }

    private static async Task<string> RestoreAsync(string backup, string directory)
    {
        var (code, text) = await ScheddProcess.RunAsync("restore", backup, "--data-dir", directory);
        Assert.True(code == 0, text);
        return text;
    }

    private static string FingerprintOf(string secret) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes($"{secret}\n")))[..8];
}
