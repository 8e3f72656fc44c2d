using System.Collections;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.V1;

namespace Sched.Tests.Production;

/// <summary>
/// Everything that the API shows of the cluster's configuration and of the <see cref="SampleObjects"/>. All fields are
/// compared unless they are listed here, so a new field is covered without a change.
/// </summary>
internal sealed class Inventory
{
    // These fields describe the moment of the read, not the object.
    private static readonly HashSet<string> Momentary =
    [
        "revision", "wait_reason", "Queue.workers", "Queue.recent", "Job.last_attempt_at", "Batch.rate",
        "NotificationChannel.waiting",
    ];

    // The last release does not show these fields, so they appear during an upgrade from it.
    private static readonly HashSet<string> NewSinceBaseline = ["skippedDays"];

    private readonly SortedDictionary<string, JsonNode> _objects = new(StringComparer.Ordinal);

    public IEnumerable<string> Names => _objects.Keys;

    /// <param name="connect">Creates a client with a token.</param>
    public static async Task<Inventory> ReadAsync(Tokens tokens, Func<string, Sdk.SchedClient> connect)
    {
        var inventory = new Inventory();
        using var admin = connect(tokens.Admin);
        await inventory.ReadConfigurationAsync(admin);
        foreach (var space in (string[])[SampleObjects.Namespace, Checklist.Operations])
        {
            await inventory.ReadJobsAsync(admin, space);
            await inventory.ReadSchedulesAsync(admin, space);
        }

        using var app = connect(tokens.Shop);
        foreach (var (name, sendAsync) in new SampleObjects(admin, app).Probes())
        {
            await inventory.ProbeAsync(name, sendAsync);
        }

        using var revoked = connect(tokens.Revoked);
        await inventory.ProbeAsync("a revoked token", async () => await revoked.Queues().ListNamespacesAsync(new()));
        return inventory;
    }

    /// <summary>Describes each object that is missing, new or changed since an earlier inventory.</summary>
    public IEnumerable<string> ChangesSince(Inventory earlier) =>
        from name in earlier.Names.Union(Names)
        let before = earlier._objects.GetValueOrDefault(name)
        let after = _objects.GetValueOrDefault(name)
        where before is null || after is null || ChangedFields(before.AsObject(), after.AsObject()).Any()
        select before is null ? $"{name} is new"
            : after is null ? $"{name} is missing"
            : $"{name} has changed: {string.Join(", ", ChangedFields(before.AsObject(), after.AsObject()))}";

    private static IEnumerable<string> ChangedFields(JsonObject before, JsonObject after) =>
        from field in before.Concat(after).Select(static each => each.Key).Distinct()
        where !JsonNode.DeepEquals(before[field], after[field])
            && (before.ContainsKey(field) || !NewSinceBaseline.Contains(field))
        select $"{field} from {before[field]?.ToJsonString() ?? "nothing"} to "
            + (after[field]?.ToJsonString() ?? "nothing");

    private static void ClearMomentary(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            if (Momentary.Contains(field.Name) || Momentary.Contains($"{message.Descriptor.Name}.{field.Name}"))
            {
                field.Accessor.Clear(message);
            }

            var value = field.Accessor.GetValue(message);
            foreach (var inner in (value as IList ?? new[] { value }).OfType<IMessage>())
            {
                ClearMomentary(inner);
            }
        }
    }

    private async Task ReadConfigurationAsync(Sdk.SchedClient admin)
    {
        var access = new AccessService.AccessServiceClient(admin.Invoker);
        Add("dashboard settings", await access.GetDashboardSettingsAsync(new()));
        Add("time zone data", await admin.Cluster().GetTimeZoneDataAsync(new()));
        foreach (var token in (await access.ListTokensAsync(new())).Tokens)
        {
            Add($"token {token.Name}", token);
        }

        foreach (var channel in (await admin.Alerts().ListNotificationChannelsAsync(new())).Channels)
        {
            Add($"channel {channel.Name}", channel);
        }

        // The workload creates namespaces of its own.
        foreach (var space in (await admin.Queues().ListNamespacesAsync(new())).Namespaces
            .Where(static space => !space.Name.StartsWith(BlackBox.DeletionActor.Prefix, StringComparison.Ordinal)))
        {
            Add($"quotas of {space.Name}", space.Limits);
        }
    }

    // A page can be short, or even empty, although more pages follow.
    private async Task ReadJobsAsync(Sdk.SchedClient admin, string space)
    {
        var (jobs, audit) = (admin.JobCalls(), new ListAuditResponse());
        audit.Events.Add(await PagedList.ReadAsync(
            new ListAuditRequest { Namespace = space }, page => admin.Cluster().ListAuditAsync(page),
            static page => page.Events).ToArrayAsync());
        Add($"audit log of {space}", audit);
        await foreach (var queue in PagedList.ReadAsync(
            new ListQueuesRequest { Namespace = space }, page => admin.Queues().ListQueuesAsync(page),
            static page => page.Queues))
        {
            Add($"queue {space}/{queue.Name}", queue);
        }

        await foreach (var batch in PagedList.ReadAsync(
            new ListBatchesRequest { Namespace = space }, page => jobs.ListBatchesAsync(page),
            static page => page.Batches))
        {
            Add($"batch {space}/{batch.Name}", batch);
        }

        await foreach (var job in PagedList.ReadAsync(
            new ListJobsRequest { Namespace = space }, page => jobs.ListJobsAsync(page), static page => page.Jobs))
        {
            Add($"job {space}/{job.Spec.Id}", await jobs.GetJobAsync(new() { Namespace = space, Id = job.Spec.Id }));
        }
    }

    private async Task ReadSchedulesAsync(Sdk.SchedClient admin, string space)
    {
        var schedules = admin.ScheduleCalls();
        foreach (var calendar in (await schedules.ListCalendarsAsync(new() { Namespace = space })).Calendars)
        {
            Add($"calendar {space}/{calendar.Spec.Name}", calendar);
        }

        await foreach (var change in PagedList.ReadAsync(
            new ListScheduleChangesRequest { Namespace = space }, page => schedules.ListScheduleChangesAsync(page),
            static page => page.Changes))
        {
            Add($"change {change.Change} of {space}/{change.Name}", change);
        }

        await foreach (var schedule in PagedList.ReadAsync(
            new ListSchedulesRequest { Namespace = space }, page => schedules.ListSchedulesAsync(page),
            static page => page.Schedules))
        {
            var name = schedule.Spec.Name;
            Add($"schedule {space}/{name}", await schedules.GetScheduleAsync(new() { Namespace = space, Name = name }));
        }
    }

    private async Task ProbeAsync(string name, Func<Task<IMessage>> sendAsync)
    {
        try
        {
            Add($"response to {name}", await sendAsync());
        }
        catch (Sdk.SchedException error) when (!error.IsTransient)
        {
            Add($"response to {name}", new ItemError { Reason = error.Reason });
        }
    }

    private void Add(string name, IMessage message)
    {
        ClearMomentary(message);
        _objects[name] = JsonNode.Parse(JsonFormatter.Default.Format(message))!;
    }
}
