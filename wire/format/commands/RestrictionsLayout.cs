using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>Binary layout: <c>flags 1 | checked seq varint? | token ID varint?</c>.</summary>
internal static class RestrictionsLayout
{
    /// <summary>Set in a command's tag if the command has restrictions.</summary>
    public const byte TagBit = 1 << 7;

    private const int HasCheckedSeq = 1;
    private const int WithoutCommands = 1 << 1;
    private const int HasToken = 1 << 2;
    private const int FlagsInUse = HasCheckedSeq | WithoutCommands | HasToken;

    public static void Write(IBufferWriter<byte> output, Restrictions restrictions)
    {
        output.WriteByte((byte)((restrictions.MaxAuthorizedSeq is null ? 0 : HasCheckedSeq)
            | (restrictions.LacksCommandRole ? WithoutCommands : 0) | (restrictions.ApiTokenId == 0 ? 0 : HasToken)));
        if (restrictions.MaxAuthorizedSeq is { } seq) { output.WriteVarint64(seq); }
        if (restrictions.ApiTokenId != 0) { output.WriteVarint64(restrictions.ApiTokenId); }
    }

    public static Restrictions Read(ref ByteReader input)
    {
        var flags = input.ReadByte("restrictions");
        if (flags == 0 || (flags & ~FlagsInUse) != 0)
        {
            throw input.Corrupt("restrictions", $"{flags} is empty or has undefined bits set");
        }

        return new Restrictions
        {
            MaxAuthorizedSeq = (flags & HasCheckedSeq) != 0 ? input.ReadVarint64("checked seq") : null,
            LacksCommandRole = (flags & WithoutCommands) != 0,
            ApiTokenId = (flags & HasToken) != 0 ? input.ReadVarint64("token") : 0,
        };
    }
}
