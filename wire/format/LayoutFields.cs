using System.Buffers;
using System.Runtime.CompilerServices;

namespace Sched.Wire.Format;

/// <summary>
/// A bidirectional serializer, so that a layout lists its fields only once: <c>Name = fields.Serialize(put.Name)</c>
/// writes the field or reads it. The order of the calls defines the format. Reading starts from a blank value, whose
/// fields are ignored. Errors name a field by its expression.
/// </summary>
internal ref struct LayoutFields
{
    private const byte NullBool = 2;
    private const int GuidBytes = 16;

    // Null while reading.
    private readonly IBufferWriter<byte>? _output;
    private ByteReader _input;

    private LayoutFields(IBufferWriter<byte> output) => _output = output;

    private LayoutFields(ByteReader input) => _input = input;

    /// <inheritdoc cref="ByteReader.IsRc1"/>
    public readonly bool IsRc1 => _input.IsRc1;

    public static void Write<T>(IBufferWriter<byte> output, T value, FieldList<T> serialize)
    {
        var fields = new LayoutFields(output);
        serialize(ref fields, value);
    }

    public static T Read<T>(ref ByteReader input, T blank, FieldList<T> serialize)
    {
        var fields = new LayoutFields(input);
        var value = serialize(ref fields, blank);
        input = fields._input;
        return value;
    }

    public bool Serialize(bool value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteBool(value);
        return _output is null ? _input.ReadBool(name) : value;
    }

    public string Serialize(string value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteString(value);
        return _output is null ? _input.ReadString(name) : value;
    }

    public string[] Serialize(string[] value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteStrings(value);
        return _output is null ? _input.ReadStrings(name) : value;
    }

    public ReadOnlyMemory<byte> Serialize(
        ReadOnlyMemory<byte> value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteBytes(value.Span);
        return _output is null ? _input.ReadBytes(name) : value;
    }

    /// <summary>Serializes one byte: 0 for false, 1 for true and 2 for null.</summary>
    public bool? Serialize(bool? value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        var code = SerializeFixed(value is { } flag ? Convert.ToByte(flag) : NullBool, name);
        if (code > NullBool) { throw _input.Corrupt(name, $"expected 0, 1 or 2, found {code}"); }
        return code == NullBool ? null : code == 1;
    }

    /// <summary>Serializes 16 bytes, big-endian.</summary>
    public Guid Serialize(Guid value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.Write<byte>(value.ToByteArray(bigEndian: true));
        return _output is null ? new Guid(_input.ReadBytes(GuidBytes, name).Span, bigEndian: true) : value;
    }

    public byte SerializeFixed(byte value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteByte(value);
        return _output is null ? _input.ReadByte(name) : value;
    }

    public ushort SerializeFixed(ushort value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteUInt16(value);
        return _output is null ? _input.ReadUInt16(name) : value;
    }

    public uint SerializeFixed(uint value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteUInt32(value);
        return _output is null ? _input.ReadUInt32(name) : value;
    }

    public ulong SerializeFixed(ulong value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteUInt64(value);
        return _output is null ? _input.ReadUInt64(name) : value;
    }

    public long SerializeFixed(long value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteInt64(value);
        return _output is null ? _input.ReadInt64(name) : value;
    }

    public int SerializeVarint(int value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteVarint32(value);
        return _output is null ? _input.ReadVarint32(name) : value;
    }

    public long SerializeVarint(long value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        _output?.WriteVarint64(value);
        return _output is null ? _input.ReadVarint64(name) : value;
    }

    public long[] SerializeVarints(long[] value, [CallerArgumentExpression(nameof(value))] string name = "") =>
        SerializeList(value, minItemBytes: 1, 0L, static (ref fields, item) => fields.SerializeVarint(item), name);

    /// <summary>Serializes a one-byte enum. Reading rejects an undefined value.</summary>
    public T SerializeEnum<T>(T value, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : struct, Enum
    {
        var code = SerializeFixed(Unsafe.BitCast<T, byte>(value), name);
        var result = Unsafe.BitCast<byte, T>(code);
        if (_output is null && !Enum.IsDefined(result)) { throw _input.Corrupt(name, $"unknown value {code}"); }
        return result;
    }

    /// <summary>Serializes one byte of flags. Reading rejects bits that are not in use.</summary>
    public int SerializeFlags(int value, int bitsInUse, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        var flags = SerializeFixed((byte)value, name);
        return (flags & ~bitsInUse) == 0 ? flags : throw _input.Corrupt(name, $"{flags} has undefined bits set");
    }

    /// <summary>Serializes whether the value is present, and then its fields.</summary>
    public T? SerializeOptional<T>(
        T? value, T blank, FieldList<T> serialize, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : class => Serialize(value is not null, name) ? serialize(ref this, value ?? blank) : null;

    /// <summary>Serializes a count and the items. The minimum item size exposes a corrupt count.</summary>
    public T[] SerializeList<T>(
        T[] value, int minItemBytes, T blank, FieldList<T> serialize,
        [CallerArgumentExpression(nameof(value))] string name = "")
    {
        if (_output is not null)
        {
            _output.WriteVarint32(value.Length);
            foreach (var item in value)
            {
                serialize(ref this, item);
            }

            return value;
        }

        var items = new T[_input.ReadCount(minItemBytes, name)];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = serialize(ref this, blank);
        }

        return items;
    }

    /// <summary>Serializes a value that has its own methods for writing and reading.</summary>
    public T SerializeWith<T>(T value, Action<IBufferWriter<byte>, T> write, ValueReader<T> read)
    {
        if (_output is null) { return read(ref _input); }
        write(_output, value);
        return value;
    }
}

/// <summary>Serializes a value's fields and returns the resulting value.</summary>
internal delegate T FieldList<T>(ref LayoutFields fields, T value);

internal delegate T ValueReader<out T>(ref ByteReader input);
