namespace Sched.Engine;

/// <summary>The store record for jobs that were accepted together. Their sequence numbers are consecutive.</summary>
public readonly record struct BlockRecord
{
    public long FirstSeq { get; init; }
    public uint Namespace { get; init; }
    public uint Queue { get; init; }

    /// <summary>The first job's due time, in ms since the cluster epoch.</summary>
    public long DueMs { get; init; }

    public long SubmittedMs { get; init; }

    /// <summary>The key of the first job's ID. The other jobs' keys are consecutive.</summary>
    public NameKey FirstName { get; init; }

    public JobBlock Jobs { get; init; }

    public int Count => Jobs.Count;

    public BlockRecord Slice(int start, int count) => this with
    {
        FirstSeq = FirstSeq + start,
        FirstName = FirstName.At(FirstName.Position + start),
        Jobs = Jobs.Slice(start, count),
    };

    public JobRecord JobAt(int i) => HeadAt(i) with { Id = Jobs.IdAt(i), Spec = Jobs.SpecAt(i) };

    public NameRecord NameAt(int i) => new()
    {
        Key = FirstName.At(FirstName.Position + i),
        Seq = FirstSeq + i,
        ContentHash = Jobs.HashAt(i),
    };

    /// <summary>Stores a separate job record and name record for each job in the block.</summary>
    public void PutEach(IJobStore store)
    {
        for (var i = 0; i < Count; i++)
        {
            store.Put(JobAt(i));
            store.Put(NameAt(i));
        }
    }

    /// <summary>A job's record without its ID and body.</summary>
    internal JobRecord HeadAt(int i) => new()
    {
        Seq = FirstSeq + i,
        Namespace = Namespace,
        Queue = Queue,
        DueMs = DueMs + Jobs.DueOffsetAt(i),
        DueIsDelay = Jobs.DueIsDelay && Jobs.DueMs + Jobs.DueOffsetAt(i) > 0,
        SubmittedMs = SubmittedMs,
        ContentHash = Jobs.HashAt(i),
        Spec = Jobs.Spec with { ExternalBodyBytes = Jobs.BodyBytesAt(i) - Jobs.Spec.Body.Length },
    };
}
