using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Soak;

/// <summary>The first byte of a record. The group's name follows, except at the end of the file.</summary>
internal enum PartitionRecord : byte
{
    End,
    Call,
    WorkerLine,
}

/// <summary>The files of a history. Each is a gzip stream with all records of some of the groups.</summary>
internal static class PartitionFormat
{
    /// <summary>A check holds one file in memory per thread. Of 21 million jobs, each file has 82,000.</summary>
    public const int Partitions = 256;

    public const int BufferBytes = 1 << 16;

    private static readonly Dictionary<string, MethodDescriptor> Methods =
        V1.PublicCalls.All.ToDictionary(static method => method.Name);

    public static string PathOf(string directory, int partition) =>
        Path.Combine(directory, "history", $"{partition:000}.gz");

    public static void WriteCall(BinaryWriter file, Call call)
    {
        file.Write(call.Method);
        WriteMessage(file, call.Request);
        file.Write(call.Start.UtcTicks);
        file.Write(call.End.UtcTicks);
        WriteMessage(file, call.Response);
        file.Write(call.Reply.Rejection ?? "");
    }

    public static Call ReadCall(BinaryReader file)
    {
        var method = Methods[file.ReadString()];
        return new Call(SoakClient.Name, method.Name, ReadMessage(file, method.InputType)!, ReadTime(file))
        {
            End = ReadTime(file),
            Reply = new Reply(
                ReadMessage(file, method.OutputType), file.ReadString() is { Length: > 0 } reason ? reason : null),
        };
    }

    private static void WriteMessage(BinaryWriter file, IMessage? message)
    {
        var bytes = message?.ToByteArray();
        file.Write(bytes?.Length ?? -1);
        file.Write(bytes.AsSpan());
    }

    private static IMessage? ReadMessage(BinaryReader file, MessageDescriptor type) =>
        file.ReadInt32() is >= 0 and var length ? type.Parser.ParseFrom(file.ReadBytes(length)) : null;

    private static DateTimeOffset ReadTime(BinaryReader file) => new(file.ReadInt64(), TimeSpan.Zero);
}
