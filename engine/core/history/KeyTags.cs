namespace Sched.Engine;

/// <summary>
/// A key tag is 22 bits of the hash of a fairness key in one queue. A search for a key reads only the jobs with its
/// tag, and so skips all but one in four million of the others.
/// </summary>
public static class KeyTags
{
    /// <summary>The tag of a run without a key.</summary>
    public const int None = 0;

    /// <summary>Takes the high bits, because a collision of hashes changes the low bits.</summary>
    public static int FromHash(long keyHash) => keyHash == 0 ? None : Math.Max(1, (int)(keyHash >> 41));
}
