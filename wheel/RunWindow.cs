namespace Sched.Wheel;

/// <summary>Collects the first runs that a search finds, up to a count limit and a payload size limit.</summary>
public ref struct RunWindow(Span<long> seqs, long bytes)
{
    private readonly Span<long> _seqs = seqs;
    private long _bytesLeft = bytes;

    public readonly ReadOnlySpan<long> Seqs => _seqs[..Count];

    public int Count { get; private set; }

    public readonly bool IsFull => Count == _seqs.Length || _bytesLeft <= 0;

    public void Add(in Ticket ticket)
    {
        Invariant.Holds(!IsFull);
        _seqs[Count++] = ticket.Seq;
        _bytesLeft -= 1L << ticket.SizeBytesLog2;
    }
}
