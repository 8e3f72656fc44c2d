using System.Buffers.Binary;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Combines proposed commands into a log entry. A writer and its buffer are reused for one entry after another.
/// </summary>
public sealed class EntryWriter
{
    /// <summary>Largest size of an entry, including header and checksum, unless one command has enlarged it.</summary>
    public const int MaxBytes = EntryLayout.MaxBytes;

    /// <inheritdoc cref="EntryLayout.MaxEnlargedBytes"/>
    public const int MaxEnlargedBytes = EntryLayout.MaxEnlargedBytes;

    private const int BytesAtStart = 4 * 1024;

    private readonly ByteBuffer _buffer = new(BytesAtStart);
    private readonly Dictionary<string, int> _callers = new(StringComparer.Ordinal);
    private bool _isOpen;
    private int _maxBytes;

    /// <summary>Number of bytes so far, without the checksum that <see cref="Finish"/> adds.</summary>
    public int Length => _buffer.Length;

    /// <summary>Number of commands so far.</summary>
    public int Count { get; private set; }

    /// <summary>Starts a new entry. Invalidates the bytes returned by the last <see cref="Finish"/>.</summary>
    /// <param name="term">The term of the leader.</param>
    /// <param name="clockMs">The leader's time.</param>
    /// <param name="level">The cluster's feature level.</param>
    /// <param name="rewinds">
    /// The number of cluster time rewinds so far. See <see cref="EntryHeader.ClockRewindCount"/>.
    /// </param>
    public void Begin(long term, long clockMs, int level, int rewinds = 0)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)level, ushort.MaxValue, nameof(level));
        _buffer.CutTo(0);
        _callers.Clear();
        Count = 0;
        (_isOpen, _maxBytes) = (true, MaxBytes);

        _buffer.WriteByte(EntryLayout.Version);
        _buffer.WriteByte((byte)rewinds);
        _buffer.WriteUInt16((ushort)level);
        _buffer.WriteUInt32(0); // Length and count are known at the end.
        _buffer.WriteInt64(term);
        _buffer.WriteInt64(clockMs);
        _buffer.WriteUInt32(0);
    }

    /// <summary>
    /// Adds a command. Returns false if it does not fit, and throws if it cannot be written. In both cases the entry is
    /// unchanged.
    /// </summary>
    /// <param name="bytesLeft">
    /// The number of bytes that must still be free in the entry after the command is added.
    /// </param>
    /// <param name="mayEnlarge">Whether the entry grows just enough for the command and the free bytes.</param>
    public bool TryAdd(ulong proposalId, string caller, Command command, int bytesLeft = 0, bool mayEnlarge = false)
    {
        ThrowIfClosed();
        var lengthBefore = _buffer.Length;
        var callersBefore = _callers.Count;
        var isAdded = false;
        _buffer.MaxLength = (mayEnlarge ? MaxEnlargedBytes : _maxBytes) - Crc32C.Size - bytesLeft;
        try
        {
            var isRestricted = command.Restrictions != default;
            var layout = CommandLayouts.Of(command);
            _buffer.WriteByte(isRestricted ? (byte)(layout.Tag | RestrictionsLayout.TagBit) : layout.Tag);
            _buffer.WriteUInt64(proposalId);
            WriteCaller(caller);
            layout.Write(_buffer, command);
            if (isRestricted) { RestrictionsLayout.Write(_buffer, command.Restrictions); }
            Count++;
            _maxBytes = Math.Max(_maxBytes, _buffer.Length + Crc32C.Size + bytesLeft);
            return isAdded = true;
        }
        catch (InternalBufferOverflowException)
        {
            return false;
        }
        finally
        {
            _buffer.MaxLength = int.MaxValue;
            if (!isAdded)
            {
                _buffer.CutTo(lengthBefore);
                if (_callers.Count > callersBefore) { _callers.Remove(caller); }
            }
        }
    }

    /// <summary>Replaces the feature level that <see cref="Begin"/> has written.</summary>
    public void SetLevel(int level)
    {
        ThrowIfClosed();
        BinaryPrimitives.WriteUInt16LittleEndian(_buffer.Patch(EntryLayout.LevelAt, sizeof(ushort)), (ushort)level);
    }

    /// <summary>Completes the entry. The bytes are valid until the next <see cref="Begin"/>.</summary>
    public ReadOnlyMemory<byte> Finish()
    {
        ThrowIfClosed();
        _isOpen = false;
        var length = _buffer.Length + Crc32C.Size;
        BinaryPrimitives.WriteUInt32LittleEndian(_buffer.Patch(EntryLayout.LengthAt, sizeof(uint)), (uint)length);
        BinaryPrimitives.WriteUInt32LittleEndian(_buffer.Patch(EntryLayout.CountAt, sizeof(uint)), (uint)Count);
        _buffer.WriteUInt32(Crc32C.Of(_buffer.Written.Span));
        return _buffer.Written;
    }

    private void WriteCaller(string caller)
    {
        if (_callers.TryGetValue(caller, out var position))
        {
            _buffer.WriteVarint32(position);
            return;
        }

        // An index equal to the current caller count signals that a new name follows.
        _buffer.WriteVarint32(_callers.Count);
        _callers.Add(caller, _callers.Count);
        _buffer.WriteString(caller);
    }

    private void ThrowIfClosed()
    {
        if (!_isOpen) { throw new InvalidOperationException("No entry has been started."); }
    }
}
