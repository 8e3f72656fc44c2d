namespace Sched.Engine;

/// <summary>An estimate of what a namespace occupies on every node.</summary>
/// <param name="Name">The namespace.</param>
/// <param name="LiveJobCount">The number of its live jobs.</param>
/// <param name="DiskBytes">Its records in the store.</param>
/// <param name="MemoryBytes">Its tickets and rows.</param>
public readonly record struct NamespaceAccount(string Name, long LiveJobCount, long DiskBytes, long MemoryBytes)
{
    /// <summary>The part of <see cref="DiskBytes"/> that is results of more than 4 KiB.</summary>
    public long LargeResultBytes { get; init; }
}
