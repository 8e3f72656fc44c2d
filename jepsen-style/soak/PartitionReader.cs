using System.IO.Compression;
using Sched.JepsenStyle.Guarantees;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Soak;

/// <summary>Reads one file of a history.</summary>
internal static class PartitionReader
{
    /// <summary>Returns the complete history of each group in the file.</summary>
    /// <exception cref="EndOfStreamException">The file is truncated.</exception>
    public static IEnumerable<History> Read(string path)
    {
        var calls = new List<(string Group, Call Call)>();
        var lines = new List<(string Group, WorkerLine Line)>();
        using var file = new BinaryReader(new BufferedStream(
            new GZipStream(File.OpenRead(path), CompressionMode.Decompress), PartitionFormat.BufferBytes));
        while ((PartitionRecord)file.ReadByte() is not PartitionRecord.End and var kind)
        {
            var name = file.ReadString();
            if (kind == PartitionRecord.Call)
            {
                calls.Add((name, PartitionFormat.ReadCall(file)));
            }
            else
            {
                lines.Add((name, new WorkerLine(file.ReadString(), file.ReadInt32(), file.ReadString())));
            }
        }

        var callsByGroup = calls.ToLookup(static each => each.Group, static each => each.Call);
        var linesByGroup = lines.ToLookup(static each => each.Group, static each => each.Line);
        return callsByGroup.Select(static each => each.Key).Union(linesByGroup.Select(static each => each.Key))
            .Select(name => HistoryOf(callsByGroup[name], linesByGroup[name]));
    }

    private static History HistoryOf(IEnumerable<Call> calls, IEnumerable<WorkerLine> lines)
    {
        var history = SoakClient.NewHistory();
        history.Calls.AddRange(calls.OrderBy(static call => call.Start));
        foreach (var printed in lines.GroupBy(static line => new { line.Worker, line.Slots }))
        {
            var recorder = new HandlerRecorder(history, new WorkerProcess(printed.Key.Worker, printed.Key.Slots));

            // Lines that had to wait for their group's name can be out of order.
            foreach (var line in printed.OrderBy(static each => each.IsStart ? 0 : 1))
            {
                recorder.Record(line.Text);
            }
        }

        return history;
    }

    private sealed record WorkerLine(string Worker, int Slots, string Text)
    {
        public bool IsStart => Text.StartsWith("start ", StringComparison.Ordinal);
    }
}
