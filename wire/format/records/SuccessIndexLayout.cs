namespace Sched.Wire.Format;

/// <summary>The IDs of the success records for a group of consecutive runs, oldest first.</summary>
public readonly record struct SuccessIndex
{
    public const int MaxRecords = 4;

    private readonly long[]? _ids;

    public SuccessIndex(params long[] ids) => _ids = ids;

    public int Count => _ids?.Length ?? 0;

    public ReadOnlySpan<long> Ids => _ids;

    public SuccessIndex With(long id) => new([.. Ids, id]);
}

/// <summary>Layout of a <see cref="SuccessIndex"/>: <c>checksum 4 | version 1 | n x record ID 8</c>.</summary>
public static class SuccessIndexLayout
{
    public const byte Version = 1;
    public const int MaxLength = RecordChecksum.Bytes + 1 + (SuccessIndex.MaxRecords * sizeof(long));

    public static int Write(RecordKey key, in SuccessIndex place, Span<byte> value)
    {
        var writer = new RecordWriter(value, Version);
        foreach (var id in place.Ids)
        {
            writer.Int64(id);
        }

        return writer.Seal(key);
    }

    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out SuccessIndex place)
    {
        var parser = new RecordParser(key, value, Version);
        var ids = new long[parser.BytesLeft / sizeof(long)];
        for (var i = 0; i < ids.Length; i++)
        {
            ids[i] = parser.Int64();
        }

        place = new SuccessIndex(ids);
        return !parser.IsBroken && parser.BytesLeft == 0;
    }
}
