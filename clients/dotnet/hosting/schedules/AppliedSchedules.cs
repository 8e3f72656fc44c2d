using System.Security.Cryptography;
using System.Text;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Hashes of the schedule definitions that the application has already applied, stored in the cluster. They distinguish
/// a schedule that someone deleted from a schedule that has not been created yet.
/// </summary>
/// <param name="marks">
/// One value per definition: the upper 32 bits hash the schedule's name, and the lower 32 bits hash the definition.
/// </param>
/// <param name="build">The ID of this build, which is recorded like a definition with an empty name.</param>
internal sealed class AppliedSchedules(IEnumerable<long> marks, string build)
{
    // The maximum number of definition hashes that the cluster stores.
    private const int CountMax = 1_000;

    private List<long> _marks = [.. marks];

    public IReadOnlyList<long> Marks => _marks;

    /// <summary>
    /// Whether this build was the last to apply its schedules. False reveals a build that was deployed and rolled back
    /// between two claims.
    /// </summary>
    public bool AreOfThisBuild => _marks.Contains(MarkOf("", build));

    public bool Contains(ScheduleRequest schedule) => _marks.Contains(MarkOf(schedule));

    /// <summary>Whether any definition with this name is recorded.</summary>
    public bool ContainsName(string name) => _marks.Select(static mark => (uint)(mark >> 32)).Contains(Hash(name));

    /// <summary>Records the definitions as applied, replacing any earlier definition with the same name.</summary>
    /// <returns>Whether anything changed, in which case the hashes must be saved to the cluster.</returns>
    public bool Add(IEnumerable<ScheduleRequest> schedules)
    {
        long[] added = [.. schedules.Select(MarkOf).Append(MarkOf("", build)).Except(_marks)];
        _marks =
        [
            .. _marks.Where(known => !added.Any(mark => mark >> 32 == known >> 32)).Concat(added).TakeLast(CountMax),
        ];
        return added.Length > 0;
    }

    private static long MarkOf(ScheduleRequest schedule) => MarkOf(schedule.Name, schedule.ToJson());

    private static long MarkOf(string name, string definition) => ((long)Hash(name) << 32) | Hash(definition);

    private static uint Hash(string text) => BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
