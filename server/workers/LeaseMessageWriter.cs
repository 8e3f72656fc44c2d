using Sched.Calendar;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;
using LeaseBlock = Sched.V1.LeaseBlock;

namespace Sched.Server.Workers;

/// <summary>
/// Encodes leases for a worker's stream manually, because the generated protobuf classes would allocate about a
/// kilobyte per lease.
/// </summary>
internal static class LeaseMessageWriter
{
    /// <summary>Writes a <see cref="ServerMessage"/> that contains the block.</summary>
    public static void Write(
        ProtobufOutput output, DeliveredBlock block, long epochUnixMs, ZoneData zones, bool mayUseColumns = false,
        bool mayUseKeyColumn = false, long streamTimeMs = 0)
    {
        var message = output.Begin(ServerMessage.LeasesFieldNumber);
        output.WriteFixed(LeaseBlock.FirstTokenFieldNumber, (ulong)block.FirstToken.Value);
        output.Write(LeaseBlock.QueueFieldNumber, block.QueueName);
        output.Write(LeaseBlock.NamespaceFieldNumber, block.NamespaceName);
        output.Write(LeaseBlock.StreamTimeMsFieldNumber, streamTimeMs);
        if (mayUseColumns && LeaseColumnsWriter.TryWrite(output, block, epochUnixMs, mayUseKeyColumn))
        {
            output.End(message);
            return;
        }

        foreach (var run in block.Runs)
        {
            var lease = output.Begin(LeaseBlock.LeasesFieldNumber);
            Write(output, run, block, epochUnixMs, zones);
            output.End(lease);
        }

        output.End(message);
    }

    private static void Write(
        ProtobufOutput output, DeliveredRun delivered, DeliveredBlock block, long epochUnixMs, ZoneData zones)
    {
        var (job, run) = (delivered.Job, delivered.Lease.Run);
        output.Write(Lease.JobSeqFieldNumber, run.Seq);
        output.Write(Lease.FencingTokenFieldNumber, block.FirstToken.IsNone ? delivered.Lease.Token.Value : 0);
        output.Write(Lease.AttemptFieldNumber, run.Attempt);
        if (job.Id.IsEmpty)
        {
            output.Write(Lease.IdFieldNumber, job.FormatId());
        }
        else
        {
            output.Write(Lease.IdFieldNumber, job.Id.Span);
        }

        if (JobBody.TryReadPlain(job.Spec.Body.Span, out var type, out var contentType, out var payload))
        {
            output.Write(Lease.TypeFieldNumber, type);
            output.Write(Lease.ContentTypeFieldNumber, contentType);
            output.Write(Lease.PayloadFieldNumber, payload);
        }
        else
        {
            var body = JobBody.Read(job.Spec.Body);
            output.Write(Lease.TypeFieldNumber, body.Type);
            output.Write(Lease.ContentTypeFieldNumber, body.ContentType);
            Write(output, Lease.HeadersFieldNumber, body.Headers);
            Write(output, Lease.LabelsFieldNumber, body.Labels);
            output.Write(Lease.PayloadFieldNumber, body.Payload.Span);
            WritePredecessorResult(output, body.PredecessorResult);
            WriteTimeZone(output, body.TimeZone, epochUnixMs + job.Occurrence?.FireTimeMs, zones);
        }

        output.Write(Lease.DueMsFieldNumber, epochUnixMs + job.DueMs);
        output.Write(Lease.LeasedMsFieldNumber, epochUnixMs + run.LeasedAtMs);
        if (job.Id.IsEmpty)
        {
            output.Write(
                Lease.ExecutionIdFieldNumber, JobMapper.GetExecutionId(block.NamespaceName, in job, epochUnixMs));
        }
        else
        {
            // Same as GetExecutionId, but without allocating a string.
            var executionId = output.Begin(Lease.ExecutionIdFieldNumber);
            output.Append(block.NamespaceName);
            output.Append("/"u8);
            output.Append(job.Id.Span);
            output.End(executionId);
        }

        output.Write(Lease.PriorityFieldNumber, job.Spec.Priority);
        output.Write(Lease.KeyFieldNumber, job.Spec.Key.Span);
        output.Write(Lease.CancellingFieldNumber, run.IsCancelling ? 1 : 0);
        output.Write(Lease.IsolateFieldNumber, run.MustRunAlone ? 1 : 0);
        output.Write(Lease.BatchFieldNumber, delivered.BatchName);
        WriteSavedState(output, delivered);
        if (delivered.Lease.RunTimeoutMs != RunPolicy.NoTimeoutMs)
        {
            output.Write(Lease.RunTimeoutMsFieldNumber, delivered.Lease.RunTimeoutMs);
            output.Write(Lease.RemainingMsFieldNumber, delivered.LeaseRemainingMs);
        }

        if (job.Occurrence is { } occurrence)
        {
            output.Write(Lease.ScheduleFieldNumber, occurrence.ScheduleName.Span);
            output.Write(Lease.ScheduledFireTimeMsFieldNumber, epochUnixMs + occurrence.FireTimeMs);
        }
    }

    private static void WriteSavedState(ProtobufOutput output, DeliveredRun delivered)
    {
        if (delivered.SavedState is { } saved)
        {
            output.Write(Lease.SavedStateFieldNumber, saved.State.Span);
            output.Write(Lease.StepFieldNumber, saved.Step);
            output.Write(Lease.WaitTimedOutFieldNumber, delivered.HasWaitTimedOut ? 1 : 0);
            output.Write(Lease.SaveNumberFieldNumber, delivered.SaveNumber);
            output.Write(Lease.HasSavedFieldNumber, 1);
        }
    }

    private static void WritePredecessorResult(ProtobufOutput output, ReadOnlyMemory<byte> stored)
    {
        if (!stored.IsEmpty)
        {
            var (result, isTruncated) = StoredResult.Decode(stored);
            output.Write(Lease.ParentResultFieldNumber, result.Span);
            output.Write(Lease.ParentResultTruncatedFieldNumber, isTruncated ? 1 : 0);
        }
    }

    private static void WriteTimeZone(ProtobufOutput output, string zone, long? fireTimeUnixMs, ZoneData zones)
    {
        if (zone.Length > 0 && fireTimeUnixMs is { } ms)
        {
            output.Write(Lease.TimeZoneFieldNumber, zone);
            output.Write(
                Lease.UtcOffsetMinutesFieldNumber,
                zones.OffsetMinutesAt(zone, DateTimeOffset.FromUnixTimeMilliseconds(ms)));
        }
    }

    private static void Write(ProtobufOutput output, int field, KeyValuePair<string, string>[] pairs)
    {
        const int nameField = 1;
        const int valueField = 2;
        foreach (var (name, value) in pairs)
        {
            var entry = output.Begin(field);
            output.Write(nameField, name);
            output.Write(valueField, value);
            output.End(entry);
        }
    }
}
