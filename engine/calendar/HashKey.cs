using System.Text;

namespace Sched.Calendar;

/// <summary>
/// The hash input for <c>H</c> in a cron pattern: the schedule's namespace and name. The hash function must never
/// change, so that a schedule fires at the same time on every node and in every version.
/// </summary>
/// <param name="Namespace">The schedule's namespace.</param>
/// <param name="Name">The schedule's name.</param>
public readonly record struct HashKey(string Namespace, string Name)
{
    private const ulong FnvOffsetBasis = 14_695_981_039_346_656_037;
    private const ulong FnvPrime = 1_099_511_628_211;

    /// <summary>Hashes this key and the field name to a value from 0 to <paramref name="count"/> - 1.</summary>
    internal int HashToRange(string field, int count)
    {
        var hash = FnvOffsetBasis;
        Mix(ref hash, Namespace ?? "");
        Mix(ref hash, Name ?? "");
        Mix(ref hash, field);

        // Apply the MurmurHash3 finalizer, because FNV gives short strings similar high bits and the result below
        // depends on those bits.
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
        hash ^= hash >> 33;
        return (int)Math.BigMul(hash, (ulong)count, out _);
    }

    private static void Mix(ref ulong hash, string text)
    {
        foreach (var value in Encoding.UTF8.GetBytes(text))
        {
            hash = (hash ^ value) * FnvPrime;
        }

        hash *= FnvPrime; // A zero byte after each part, so that ("a", "bc") and ("ab", "c") differ.
    }
}
