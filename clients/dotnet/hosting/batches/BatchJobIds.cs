using System.Security.Cryptography;
using System.Text;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Creates the default IDs of the jobs that one writer adds to a batch. An ID is the content's hash, followed by a
/// counter that tells equal jobs apart, so a writer that starts again repeats its IDs, in any order. Thread-safe.
/// </summary>
/// <param name="writer">The ID of the job whose handler adds the jobs, or empty.</param>
internal sealed class BatchJobIds(string writer = "")
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _occurrences = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Queue<string>> _returnedIds = new(StringComparer.Ordinal);

    public string CreateId(JobRequest job)
    {
        var head = Encoding.UTF8.GetBytes($"{writer}\0{job.Type}\0{job.Queue}\0{job.Key}\0");
        var hash = Convert.ToHexStringLower(SHA256.HashData([.. head, .. job.Payload.Span]), 0, 8);
        lock (_lock)
        {
            return _returnedIds.TryGetValue(hash, out var returned) && returned.TryDequeue(out var id)
                ? id
                : $"{hash}-{_occurrences[hash] = _occurrences.GetValueOrDefault(hash) + 1}";
        }
    }

    /// <summary>Takes back the IDs of a failed call, so that its retry uses them again.</summary>
    public void Return(IEnumerable<string> ids)
    {
        lock (_lock)
        {
            foreach (var id in ids)
            {
                var hash = id[..id.IndexOf('-', StringComparison.Ordinal)];
                _returnedIds.TryAdd(hash, []);
                _returnedIds[hash].Enqueue(id);
            }
        }
    }
}
