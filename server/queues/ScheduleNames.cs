using System.Text;
using Sched.Server.Membership;

namespace Sched.Server.Queues;

/// <summary>Resolves schedule names from the store, and caches the most recent result.</summary>
internal sealed class ScheduleNames(Replica node)
{
    private Dictionary<long, string> _cachedNameByRevision = [];

    /// <summary>Finds names by revision number. Schedules deleted in the meantime are omitted.</summary>
    public async Task<IReadOnlyDictionary<long, string>> FindAsync(long[] revisions)
    {
        var found = new Dictionary<long, string>(revisions.Length);
        var unknown = new List<long>();
        foreach (var revision in revisions)
        {
            if (_cachedNameByRevision.TryGetValue(revision, out var name))
            {
                found.Add(revision, name);
            }
            else
            {
                unknown.Add(revision);
            }
        }

        var read = await node.RecordReader.SelectJobsAsync(
            unknown, static record => record.Seq > 0 ? Encoding.UTF8.GetString(record.Id.Span) : "");
        foreach (var (revision, name) in read.Where(static each => each.Value.Length > 0))
        {
            found.Add(revision, name);
        }

        return _cachedNameByRevision = found;
    }
}
