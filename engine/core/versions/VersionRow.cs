namespace Sched.Engine;

/// <summary>The highest version of one unique key or schedule name.</summary>
internal struct VersionRow : IRow
{
    /// <summary>See <see cref="VersionStamp.Name"/>.</summary>
    public long Name;

    public long Version;

    /// <summary>When the version is forgotten, on <see cref="ApplyContext.SteadyMs"/>.</summary>
    public long ExpiresMs;

    public uint Namespace;

    // Links (as slots) in the list of all rows, which is ordered by expiry. -1 for none.
    public int Previous;
    public int Next;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Name);
        fields.Serialize(ref Version);
        fields.Serialize(ref ExpiresMs);
        fields.Serialize(ref Namespace);
        fields.Serialize(ref Previous);
        fields.Serialize(ref Next);
    }
}
