namespace Sched.Store;

/// <summary>A reusable buffer into which FASTER reads one value.</summary>
internal sealed class Slot
{
    private const int NotFound = -1;

    // Large enough for most values. Grows as needed and never shrinks.
    private byte[] _buffer = new byte[256];
    private int _valueLength = NotFound;

    public bool IsFound => _valueLength != NotFound;

    public ReadOnlySpan<byte> Value => _buffer.AsSpan(0, _valueLength);

    public void Clear() => _valueLength = NotFound;

    public void SetValue(ReadOnlySpan<byte> value)
    {
        if (_buffer.Length < value.Length)
        {
            _buffer = new byte[value.Length];
        }

        value.CopyTo(_buffer);
        _valueLength = value.Length;
    }
}
