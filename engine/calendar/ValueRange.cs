using System.Numerics;

namespace Sched.Calendar;

/// <summary>An inclusive range of consecutive values.</summary>
internal readonly record struct ValueRange(int First, int Last)
{
    /// <summary>
    /// The minimum length at which schedule descriptions write a range as "a to b" instead of listing its values.
    /// </summary>
    public const int MinLengthForRangeText = 3;

    public int Length => Last - First + 1;

    /// <summary>The ranges of consecutive set bits, lowest first.</summary>
    public static IEnumerable<ValueRange> FromSetBits(uint bits)
    {
        for (var rest = (ulong)bits; rest != 0;)
        {
            var first = BitOperations.TrailingZeroCount(rest);
            var length = BitOperations.TrailingZeroCount(~(rest >> first));
            yield return new ValueRange(first, first + length - 1);
            rest &= ulong.MaxValue << (first + length);
        }
    }
}
