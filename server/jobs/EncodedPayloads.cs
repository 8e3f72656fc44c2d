using System.Buffers;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>Lets jobs be compared although their payloads are an <see cref="EncodedValue"/>.</summary>
internal static class EncodedPayloads
{
    /// <summary>Returns the job to hash: its payload and those of its follow-ups are only their identities.</summary>
    public static NewJob ToComparable(in NewJob job) => job with { Spec = ToComparable(job.Spec) };

    private static JobSpec ToComparable(JobSpec job) => job with
    {
        Body = ToComparableBody(job.Body),
        OnSuccess = ToComparableFollowUp(job.OnSuccess),
        OnDead = ToComparableFollowUp(job.OnDead),
    };

    private static ReadOnlyMemory<byte> ToComparableBody(ReadOnlyMemory<byte> bytes)
    {
        if (!EncodedValue.MayBeIn(bytes.Span))
        {
            return bytes;
        }

        var (body, output) = (JobBody.Read(bytes), new ArrayBufferWriter<byte>());
        (body with { Payload = body.Payload[..EncodedValue.GetIdentity(body.Payload.Span).Length] }).Write(output);
        return output.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> ToComparableFollowUp(ReadOnlyMemory<byte> bytes)
    {
        if (!EncodedValue.MayBeIn(bytes.Span))
        {
            return bytes;
        }

        var (template, output) = (FollowUpTemplate.Read(bytes), new ArrayBufferWriter<byte>());
        (template with { Job = ToComparable(template.Job) }).Write(output);
        return output.WrittenMemory;
    }
}
