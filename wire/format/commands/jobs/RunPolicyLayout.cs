using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>max attempts varint | backoff ms varint | max backoff ms varint | max age ms varint | run timeout
/// ms varint | delivery 1 | n x delay ms varint</c>.
/// </summary>
internal static class RunPolicyLayout
{
    public const int MaxBytes = 5 + (4 * 10) + 1 + 1 + (Limits.MaxRetryDelayCount * 10);

    public static void Write(IBufferWriter<byte> output, RunPolicy policy)
    {
        output.WriteVarint32(policy.MaxAttempts);
        output.WriteVarint64(policy.BackoffMs);
        output.WriteVarint64(policy.BackoffMaxMs);
        output.WriteVarint64(policy.MaxAgeMs);
        output.WriteVarint64(policy.RunTimeoutMs);
        output.WriteByte((byte)policy.Delivery);
        output.WriteVarint((uint)policy.Delays.DelaysMs.Length);
        foreach (var ms in policy.Delays.DelaysMs)
        {
            output.WriteVarint64(ms);
        }
    }

    // Arguments are evaluated left to right, so keep them in serialization order.
    public static RunPolicy Read(ref ByteReader input) => new(
        input.ReadVarint32("max attempts"),
        input.ReadVarint64("backoff"),
        input.ReadVarint64("longest backoff"))
    {
        MaxAgeMs = input.ReadVarint64("max age"),
        RunTimeoutMs = input.ReadVarint64("run timeout"),
        Delivery = ReadDelivery(ref input),
        Delays = ReadDelays(ref input),
    };

    private static Delivery ReadDelivery(ref ByteReader input)
    {
        var delivery = (Delivery)input.ReadByte("delivery");
        return Enum.IsDefined(delivery) ? delivery : throw input.Corrupt("delivery", $"unknown value {(byte)delivery}");
    }

    private static RetryDelays ReadDelays(ref ByteReader input)
    {
        var ms = new long[input.ReadCount(1, "delays")];
        for (var i = 0; i < ms.Length; i++)
        {
            ms[i] = input.ReadVarint64("pause");
        }

        return ms.Length == 0 ? default : new RetryDelays(ms);
    }
}
