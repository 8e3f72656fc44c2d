using System.Numerics;

namespace Sched.Engine;

/// <summary>
/// Packs a run time into 16 bits: a 5-bit exponent and an 11-bit mantissa. Values are exact up to 2,047 ms, and larger
/// values are rounded up by at most 0.1%. The encoding preserves order.
/// </summary>
internal static class PackedDuration
{
    private const int MantissaBits = 11;

    public static uint FromMs(int ms)
    {
        var shift = Math.Max(0, BitOperations.Log2((uint)ms) + 1 - MantissaBits);
        var mantissa = (uint)((ms + (1L << shift) - 1) >> shift);

        // If rounding up overflowed the mantissa, increase the shift.
        return mantissa >> MantissaBits == 0
            ? ((uint)shift << MantissaBits) | mantissa
            : ((uint)(shift + 1) << MantissaBits) | (mantissa >> 1);
    }

    public static int ToMs(uint bits) => (int)Math.Min(
        (bits & ((1L << MantissaBits) - 1)) << (int)(bits >> MantissaBits), int.MaxValue);
}
