using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// The <c>CURRENT</c> file. It names the latest checkpoint, which startup loads, and the previous one, from which the
/// log is retained. A checkpoint is committed once this file names it. Older checkpoints are never used, because the
/// log after them may be deleted.
/// </summary>
internal sealed record CurrentCheckpoints(CheckpointId Latest, CheckpointId Previous)
{
    private const string FileHeader = "sched checkpoints 1";

    public static readonly CurrentCheckpoints None = new(CheckpointId.None, CheckpointId.None);

    public static CurrentCheckpoints Read(string path)
    {
        if (!File.Exists(path))
        {
            return None;
        }

        var lines = File.ReadAllLines(path);
        if (lines is [FileHeader, var latest, var previous, var checksum]
            && checksum == ComputeChecksum(latest, previous)
            && TryParseLine(latest, "latest", out var latestId)
            && TryParseLine(previous, "previous", out var previousId))
        {
            return new CurrentCheckpoints(latestId, previousId);
        }

        throw new InvalidDataException($"'{path}' is corrupt. Replace this node.");
    }

    public void Write(string path)
    {
        Invariant.Holds(Previous.Index <= Latest.Index);
        var latest = FormatLine("latest", Latest);
        var previous = FormatLine("previous", Previous);
        var text = $"{FileHeader}\n{latest}\n{previous}\n{ComputeChecksum(latest, previous)}\n";
        CheckedFile.WriteAtomically(path, Encoding.ASCII.GetBytes(text));
    }

    private static string FormatLine(string label, CheckpointId checkpoint)
        => string.Create(CultureInfo.InvariantCulture, $"{label} {checkpoint.Index} {checkpoint.Term}");

    private static string ComputeChecksum(string latest, string previous)
        => Crc32.HashToUInt32(Encoding.ASCII.GetBytes(latest + "\n" + previous))
            .ToString("x8", CultureInfo.InvariantCulture);

    private static bool TryParseLine(string line, string label, out CheckpointId checkpoint)
    {
        checkpoint = CheckpointId.None;
        if (line.Split(' ') is not [var first, var index, var term] || first != label
            || !long.TryParse(index, CultureInfo.InvariantCulture, out var indexNumber)
            || !long.TryParse(term, CultureInfo.InvariantCulture, out var termNumber))
        {
            return false;
        }

        checkpoint = new CheckpointId(indexNumber, termNumber);
        return true;
    }
}
