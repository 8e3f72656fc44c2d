using System.Text;
using Google.Protobuf;
using Sched.Engine;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>
/// Hashes of the declarations that an application's builds have applied, which the engine stores with the set. They
/// distinguish a schedule that an operator deleted from a schedule that has not been created yet.
/// </summary>
/// <param name="Hashes">
/// One value per schedule, oldest first: the upper 32 bits hash its name, and the lower 32 bits hash its declaration.
/// The last value hashes the ID of the last build, under an empty name.
/// </param>
internal sealed record AppliedDeclarations(long[] Hashes)
{
    /// <summary>False reveals another build that was deployed and rolled back between two requests.</summary>
    public bool IsLastAppliedBuild(string build) => Hashes.Contains(ComputeBuildHash(build));

    public bool Contains(ScheduleSpec declared) => Hashes.Contains(ComputeHash(declared));

    /// <summary>Whether any declaration with this name was applied.</summary>
    public bool ContainsName(string name) =>
        Hashes.Select(ExtractNameHash).Contains(ExtractNameHash(ComputeHash(name, [])));

    /// <summary>Forgets declarations, so that a retry applies them even if an earlier request had.</summary>
    public AppliedDeclarations WithoutDeclarations(IEnumerable<ScheduleSpec> rejected) =>
        new([.. Hashes.Except(rejected.Select(static declared => ComputeHash(declared)))]);

    /// <summary>The hashes after a build has applied these declarations.</summary>
    /// <param name="build">Empty while no build has applied the whole set.</param>
    public long[] ComputeHashesAfterApply(IEnumerable<ScheduleSpec> accepted, string build)
    {
        long[] added = [.. accepted.Select(static declared => ComputeHash(declared)), ComputeBuildHash(build)];
        return
        [
            .. Hashes.ExceptBy(added.Select(ExtractNameHash), ExtractNameHash).Concat(added)
                .TakeLast(Limits.MaxStateValuesPerScheduleSet),
        ];
    }

    private static int ExtractNameHash(long hash) => (int)(hash >> 32);

    private static long ComputeBuildHash(string build) => ComputeHash("", Encoding.UTF8.GetBytes(build));

    private static long ComputeHash(ScheduleSpec declared)
    {
        var comparable = declared.Clone();
        KeepOnlyIdentities(comparable.Job);
        return ComputeHash(declared.Name, ScheduleRequestConverter.Serialize(comparable));
    }

    private static void KeepOnlyIdentities(V1.JobSpec? job)
    {
        if (job is not null)
        {
            job.Payload = ByteString.CopyFrom(EncodedValue.GetIdentity(job.Payload.Span));
            KeepOnlyIdentities(job.OnSuccess);
            KeepOnlyIdentities(job.OnDead);
        }
    }

    private static long ComputeHash(string name, byte[] content) =>
        unchecked((long)((ContentHash.HashBytes(Encoding.UTF8.GetBytes(name)) << 32)
            | (ContentHash.HashBytes(content) >> 32)));
}
