using Google.Protobuf.WellKnownTypes;

namespace Sched.Sdk.Internal;

/// <content>Conversions for job filters, job lists and bulk operations.</content>
internal static partial class Messages
{
    public static V1.JobFilter? ToFilter(JobFilter? filter)
    {
        if (filter is null)
        {
            return null;
        }

        var message = new V1.JobFilter
        {
            Queue = filter.Queue ?? "",
            Type = filter.Type ?? "",
            Key = filter.Key ?? "",
            Schedule = filter.Schedule ?? "",
            States = { filter.States.Select(static state => (V1.JobState)state) },
            Failed = filter.Failed,
            WithoutFailed = filter.WithoutFailed,
            Running = filter.Running,
            Prefetched = filter.Prefetched,
            Blocking = filter.Blocking,
            Since = ToTimestamp(filter.Since),
            Until = ToTimestamp(filter.Until),
            Text = filter.Text ?? "",
            Fingerprint = filter.Fingerprint ?? "",
            Payload = filter.Payload ?? "",
            MaybeDuplicated = filter.MaybeDuplicated,
            IdPrefix = filter.IdPrefix ?? "",
            Batch = filter.Batch ?? "",
            Parent = filter.Parent ?? "",
            DirectChildren = filter.DirectChildren,
            Worker = filter.Worker ?? "",
            IdOrKeyContains = filter.IdOrKeyContains ?? "",
        };
        Copy(filter.Labels, message.Labels);
        return message;
    }

    public static JobPage ToPage(V1.ListJobsResponse response) => new()
    {
        Jobs = [.. response.Jobs.Select(static job => new JobInfo(job))],
        NextPageToken = response.NextPageToken,
        Scanned = response.Scanned,
        CompleteSince = ToTime(response.CompleteSince),
        EvictedUntil = ToTime(response.EvictedUntil),
        Revision = response.Revision,
    };

    public static BulkOperationKind ToKind(V1.BulkOperation change) => change.ChangeCase switch
    {
        V1.BulkOperation.ChangeOneofCase.Cancel => BulkOperationKind.Cancel,
        V1.BulkOperation.ChangeOneofCase.Delete => BulkOperationKind.Delete,
        V1.BulkOperation.ChangeOneofCase.Move => BulkOperationKind.Move,
        V1.BulkOperation.ChangeOneofCase.Undo => BulkOperationKind.Undo,
        V1.BulkOperation.ChangeOneofCase.Discard => BulkOperationKind.Discard,
        V1.BulkOperation.ChangeOneofCase.Erase => BulkOperationKind.Erase,
        _ => BulkOperationKind.Requeue,
    };

    public static JobFilter ToFilter(V1.JobFilter filter) => new()
    {
        Queue = filter.Queue.OrNull(),
        Type = filter.Type.OrNull(),
        Key = filter.Key.OrNull(),
        Schedule = filter.Schedule.OrNull(),
        States = [.. filter.States.Select(static state => (JobState)state)],
        Failed = filter.Failed,
        WithoutFailed = filter.WithoutFailed,
        Running = filter.Running,
        Prefetched = filter.Prefetched,
        Blocking = filter.Blocking,
        Since = ToTime(filter.Since),
        Until = ToTime(filter.Until),
        Text = filter.Text.OrNull(),
        Fingerprint = filter.Fingerprint.OrNull(),
        Payload = filter.Payload.OrNull(),
        MaybeDuplicated = filter.MaybeDuplicated,
        IdPrefix = filter.IdPrefix.OrNull(),
        Batch = filter.Batch.OrNull(),
        Parent = filter.Parent.OrNull(),
        DirectChildren = filter.DirectChildren,
        Worker = filter.Worker.OrNull(),
        IdOrKeyContains = filter.IdOrKeyContains.OrNull(),
        Labels = filter.Labels.AsReadOnly(),
    };

    public static Timestamp? ToTimestamp(DateTimeOffset? time) => time is { } known ? ToTimestamp(known) : null;
}
