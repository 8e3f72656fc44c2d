namespace Sched.Engine;

/// <summary>Explains why a schedule run is dead although it has attempts left.</summary>
internal static class DroppedRetry
{
    private static ReadOnlySpan<byte> Reason =>
        "Not retried, because the retry would have kept the schedule's next run from starting. To always retry, "u8
        + "set the job's attempts or backoff."u8;

    /// <summary>Adds the reason as the error's last line. A long error is cut to make room for it.</summary>
    public static byte[] AddReason(ReadOnlySpan<byte> error)
    {
        var length = Math.Min(error.Length, Limits.MaxErrorBytes - Reason.Length - 1);
        while (length > 0 && length < error.Length && IsUtf8Continuation(error[length]))
        {
            length--;
        }

        return length == 0 ? [.. Reason] : [.. error[..length], (byte)'\n', .. Reason];
    }

    private static bool IsUtf8Continuation(byte value) => (value & 0xC0) == 0x80;
}
