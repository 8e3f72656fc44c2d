using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.Production;

/// <summary>Configures a new cluster as docs/operate/production-checklist.md requires.</summary>
internal static class Checklist
{
    /// <summary>The webhook channel.</summary>
    public const string Channel = "pager";

    /// <summary>The namespace of the backup schedule.</summary>
    public const string Operations = "operations";

    /// <summary>Gives a namespace quotas that no test reaches.</summary>
    public static Task PutQuotasAsync(Sdk.SchedClient admin, string name) => admin.PutNamespaceAsync(
        name, new() { Queues = 100, Schedules = 10_000, Jobs = 10_000_000, Bytes = 10L << 30, Submits = 100_000 });

    /// <param name="root">A client of the first node's admin socket.</param>
    public static async Task<Tokens> ApplyAsync(Sdk.SchedClient root, NotificationReceiver receiver)
    {
        foreach (var name in (string[])["default", SampleObjects.Namespace, WorkloadRunner.Namespace, Operations])
        {
            await PutQuotasAsync(root, name);
        }

        await receiver.SubscribeAsync(root, Channel);
        await root.Alerts().PutNotificationChannelAsync(
            new() { Channel = new() { Name = "outside", Heartbeat = receiver.Url } });
        await PutSingleSignOnAsync(root);
        await PutBackupScheduleAsync(root);
        return await Tokens.CreateAsync(root);
    }

    // Nobody logs in, so the provider is never contacted. Its client secret is stored encrypted, like the channels.
    private static async Task PutSingleSignOnAsync(Sdk.SchedClient root)
    {
        var provider = new OidcProvider
        {
            IssuerUrl = "https://login.example.org",
            ClientId = "sched",
            ClientSecret = "client-secret",
            Claim = "groups",
            Rules = { new LoginRule { Value = "admins", Grants = { new RoleBinding { Role = Role.Admin } } } },
        };
        await new AccessService.AccessServiceClient(root.Invoker).PutDashboardSettingsAsync(
            new() { Settings = new() { Url = "https://sched.example.org", Oidc = provider } });
    }

    // The first occurrence is half a day away, so that the schedule does not change during a test.
    private static Task PutBackupScheduleAsync(Sdk.SchedClient root) => root.PutAsync(Operations, new PutSchedule
    {
        Schedule = new()
        {
            Name = "backup-of-sched",
            Times = new() { Cron = { $"0 {TimeProvider.System.GetUtcNow().AddHours(12).Hour} * * *" } },
            Job = new() { Type = "backup", Queue = "backups" },
            Policy = new() { LateAfter = Duration.FromTimeSpan(TimeSpan.FromHours(2)) },
        },
    });
}
