namespace Sched.Raft;

/// <summary>Formats a message about how much disk space must be freed.</summary>
internal static class DiskSpaceMessage
{
    /// <param name="bytes">The bytes to be written.</param>
    /// <param name="freeBytes">
    /// The free bytes beyond the disk reserve; negative if free space is below the reserve.
    /// </param>
    public static string Format(long bytes, long freeBytes)
    {
        const long BytesPerMb = 1 << 20;
        return $"It needs {CeilingMb(bytes)} MB, and {Math.Max(freeBytes, 0) / BytesPerMb} MB are available. Free up "
            + $"{CeilingMb(bytes - freeBytes)} MB more.";

        static long CeilingMb(long value) => (value + BytesPerMb - 1) / BytesPerMb;
    }
}
