using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layouts of the API token and setting commands. CreateToken: <c>name | hash | grants | opened by varint</c>.
/// RevokeTokens: <c>name | token ID varint</c>. PutSetting: <c>name | value | has hash 1 | replaced hash 8?</c>. The
/// "opened by" field is 0 if the token is not a dashboard login, and otherwise CreateToken.OpenedBy + 1.
/// </summary>
internal static class TokenLayouts
{
    public static void Write(IBufferWriter<byte> output, CreateToken command)
    {
        output.WriteString(command.Name);
        output.WriteBytes(command.Hash.Span);
        output.WriteBytes(command.Grants.Span);
        output.WriteVarint64(command.OpenedBy + 1 ?? 0);
    }

    public static void Write(IBufferWriter<byte> output, RevokeTokens command)
    {
        output.WriteString(command.Name);
        output.WriteVarint64(command.Number);
    }

    public static void Write(IBufferWriter<byte> output, PutSetting command)
    {
        output.WriteString(command.Name);
        output.WriteBytes(command.Value.Span);
        output.WriteBool(command.Replaces is not null);
        if (command.Replaces is { } hash) { output.WriteUInt64(hash); }
    }

    public static CreateToken ReadCreate(ref ByteReader input) =>
        new(input.ReadString("name"), input.ReadBytes("hash"), input.ReadBytes("grants"))
        {
            OpenedBy = input.ReadVarint64("opener") is > 0 and var opener ? opener - 1 : null,
        };

    public static PutSetting ReadSetting(ref ByteReader input) =>
        new(input.ReadString("name"), input.ReadBytes("value"))
        {
            Replaces = input.ReadBool("has hash") ? input.ReadUInt64("replaced hash") : null,
        };

    public static RevokeTokens ReadRevoke(ref ByteReader input) =>
        new(input.ReadString("name"), input.ReadVarint64("number"));
}
