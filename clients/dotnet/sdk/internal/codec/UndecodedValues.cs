using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Sched.Sdk.Internal;

/// <summary>
/// Remembers the values in responses that the codec could not decode, so that a copy of their job or schedule is not
/// encoded twice. It compares their memory, because a user's own bytes can look like an encoded value too.
/// </summary>
internal static class UndecodedValues
{
    private static readonly ConditionalWeakTable<byte[], object?> Arrays = [];

    public static ByteString Add(ByteString value)
    {
        var array = value.ToByteArray();
        Arrays.Add(array, null);
        return UnsafeByteOperations.UnsafeWrap(array);
    }

    public static bool Has(ByteString value) => EncodedValue.IsEncoded(value.Span)
        && MemoryMarshal.TryGetArray(value.Memory, out var segment) && Arrays.TryGetValue(segment.Array!, out _);
}
