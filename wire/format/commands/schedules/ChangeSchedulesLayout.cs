using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>namespace | call varint | n x name | change 1 | note | (n x version varint | owner 8)?</c>. The
/// top bit of the change byte is set if there are versions.
/// </summary>
internal static class ChangeSchedulesLayout
{
    private const int HasVersions = 1 << 7;

    public static void Write(IBufferWriter<byte> output, ChangeSchedules command)
    {
        output.WriteString(command.Namespace);
        output.WriteVarint64(command.Call);
        output.WriteVarint((uint)command.Names.Length);
        foreach (var name in command.Names)
        {
            output.WriteBytes(name.Span);
        }

        output.WriteByte((byte)((int)command.Change | (command.Versions.Length == 0 ? 0 : HasVersions)));
        output.WriteString(command.Note);
        if (command.Versions.Length > 0)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(command.Versions.Length, command.Names.Length);
            Array.ForEach(command.Versions, version => output.WriteVarint64(version));
            output.WriteInt64(command.VersionOwner);
        }
    }

    public static ChangeSchedules Read(ref ByteReader input)
    {
        var ns = input.ReadString("namespace");
        var call = input.ReadVarint64("call");
        var names = new ReadOnlyMemory<byte>[input.ReadCount(1, "schedules")];
        for (var i = 0; i < names.Length; i++)
        {
            names[i] = input.ReadBytes("schedule name");
        }

        var head = input.ReadByte("change");
        var change = (ScheduleChange)(head & ~HasVersions);
        if (!Enum.IsDefined(change)) { throw input.Corrupt("change", $"unknown value {head}"); }

        var command = new ChangeSchedules(ns, names, change) { Call = call, Note = input.ReadString("note") };
        if ((head & HasVersions) == 0)
        {
            return command;
        }

        var versions = new long[names.Length];
        for (var i = 0; i < versions.Length; i++)
        {
            versions[i] = input.ReadVarint64("version");
        }

        return command with { Versions = versions, VersionOwner = input.ReadInt64("version owner") };
    }
}
