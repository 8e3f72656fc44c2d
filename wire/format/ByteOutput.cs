using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Sched.Wire.Format;

/// <summary>
/// Writes single values: little-endian with explicit sizes, and varints (seven bits per byte, lowest first) for numbers
/// that are mostly small. <see cref="ByteReader"/> reads them.
/// </summary>
internal static class ByteOutput
{
    /// <summary>
    /// A UTF-8 encoding that throws on a lone surrogate, because substituting a replacement character could make two
    /// different names equal.
    /// </summary>
    internal static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private const int MaxVarintBytes = 10;

    extension(IBufferWriter<byte> output)
    {
        public void WriteByte(byte value)
        {
            output.GetSpan(1)[0] = value;
            output.Advance(1);
        }

        public void WriteBool(bool value) => output.WriteByte(value ? (byte)1 : (byte)0);

        public void WriteUInt16(ushort value)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(output.GetSpan(sizeof(ushort)), value);
            output.Advance(sizeof(ushort));
        }

        public void WriteUInt32(uint value)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(sizeof(uint)), value);
            output.Advance(sizeof(uint));
        }

        public void WriteUInt64(ulong value)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(output.GetSpan(sizeof(ulong)), value);
            output.Advance(sizeof(ulong));
        }

        public void WriteInt64(long value) => output.WriteUInt64((ulong)value);

        public void WriteVarint(ulong value)
        {
            var span = output.GetSpan(MaxVarintBytes);
            var length = 0;
            while (value >= 0x80)
            {
                span[length++] = (byte)(value | 0x80);
                value >>= 7;
            }

            span[length++] = (byte)value;
            output.Advance(length);
        }

        /// <summary>Writes a 64-bit varint. Negative numbers are allowed, but take ten bytes.</summary>
        public void WriteVarint64(long value) => output.WriteVarint((ulong)value);

        /// <summary>Writes a 32-bit varint. Negative numbers are allowed, but take five bytes.</summary>
        public void WriteVarint32(int value) => output.WriteVarint((uint)value);

        /// <summary>Writes length-prefixed bytes.</summary>
        public void WriteBytes(ReadOnlySpan<byte> value)
        {
            output.WriteVarint((uint)value.Length);
            output.Write(value);
        }

        /// <summary>Writes a string as UTF-8, prefixed with its length in bytes.</summary>
        public void WriteString(string value)
        {
            var length = Utf8.GetByteCount(value);
            output.WriteVarint((uint)length);
            Utf8.GetBytes(value, output.GetSpan(length));
            output.Advance(length);
        }

        public void WriteStrings(string[] values)
        {
            output.WriteVarint((uint)values.Length);
            foreach (var value in values)
            {
                output.WriteString(value);
            }
        }
    }
}
