namespace Sched.Engine;

/// <summary>The highest version of one unique key or schedule name.</summary>
internal struct VersionRow : IRow
{
    /// <summary>See <see cref="VersionStamp.NameHash"/>.</summary>
    public long NameHash;

    public long Version;

    /// <summary>When the version is forgotten, on <see cref="ApplyContext.SteadyMs"/>.</summary>
    public long ExpiresMs;

    public uint NamespaceId;

    // Links (as slots) in the list of all rows, which is ordered by expiry. -1 for none.
    public int PreviousSlot;
    public int NextSlot;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref NameHash);
        fields.Serialize(ref Version);
        fields.Serialize(ref ExpiresMs);
        fields.Serialize(ref NamespaceId);
        fields.Serialize(ref PreviousSlot);
        fields.Serialize(ref NextSlot);
    }
}
