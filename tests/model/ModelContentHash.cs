using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// An independent implementation of the content hash. It hashes these fields in order, little-endian: due time, delay
/// flag, priority, policy flag and three policy values, the hashes of queue, key and body, and the hash of any rarely
/// used options.
/// </summary>
public static class ModelContentHash
{
    private const int Version = 1;

    public static ulong Of(NewJob job, string queue)
    {
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes))
        {
            writer.Write(job.DueMs);
            writer.Write(job.DueIsDelay);
            writer.Write(job.Spec.Priority);
            writer.Write(job.Spec.Policy is not null);
            writer.Write(job.Spec.Policy?.MaxAttempts ?? 0);
            writer.Write(job.Spec.Policy?.BackoffMs ?? 0L);
            writer.Write(job.Spec.Policy?.BackoffMaxMs ?? 0L);
            writer.Write(Hash(Encoding.UTF8.GetBytes(queue)));
            writer.Write(Hash(job.Spec.Key.ToArray()));
            writer.Write(Hash(job.Spec.Body.ToArray()));
            if (RareOf(job) is { } rare)
            {
                writer.Write(Hash(rare));
            }
        }

        return (Hash(bytes.ToArray()) / 16 * 16) + Version;
    }

    // Serializes the rarely used options: ages and deadlines, hashes of the unique key and the follow-up jobs, three
    // enums, the retry delays, and the key's negated version.
    private static byte[]? RareOf(NewJob job)
    {
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes))
        {
            writer.Write(job.Spec.Policy?.MaxAgeMs ?? 0L);
            writer.Write(job.Spec.Policy?.RunTimeoutMs ?? 0L);
            writer.Write(job.Spec.StartDeadlineMs);
            writer.Write(Hash(job.Spec.Unique?.Key.ToArray() ?? []));
            writer.Write(Hash(job.Spec.OnSuccess.ToArray()));
            writer.Write(Hash(job.Spec.OnDead.ToArray()));
            writer.Write((byte)(job.Spec.Policy?.Delivery ?? 0));
            writer.Write((byte)(job.Spec.Unique?.Scope ?? 0));
            writer.Write((byte)(job.Spec.Unique?.OnConflict ?? 0));
            Array.ForEach([.. (job.Spec.Policy?.Delays ?? default).DelaysMs], writer.Write);
            if (job.Spec.Unique is { Version: not 0 } versioned)
            {
                writer.Write(-versioned.Version);
            }
        }

        var empty = BitConverter.GetBytes(Hash([]));
        byte[] nothing = [.. new byte[24], .. empty, .. empty, .. empty, 0, 0, 0];
        var rare = bytes.ToArray();
        return rare.SequenceEqual(nothing) ? null : rare;
    }

    // The hash key is the string "SchedContentHash", read as two big-endian words.
    private static ulong Hash(byte[] bytes)
    {
        var name = "SchedContentHash"u8.ToArray();
        Array.Reverse(name, 0, 8);
        Array.Reverse(name, 8, 8);
        return ModelHash.Of(BitConverter.ToUInt64(name, 0), BitConverter.ToUInt64(name, 8), bytes).First;
    }
}
