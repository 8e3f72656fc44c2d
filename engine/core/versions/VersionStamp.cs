namespace Sched.Engine;

/// <summary>The version that an operation carries. The default value is an operation without a version.</summary>
/// <param name="NameHash">A positive hash of the namespace, the owner, and the unique key or schedule name.</param>
/// <param name="Version">The version.</param>
internal readonly record struct VersionStamp(long NameHash, long Version)
{
    public bool IsNone => Version == 0;
}
