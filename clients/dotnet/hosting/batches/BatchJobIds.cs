using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Creates the default IDs of the jobs that one writer adds to a batch. A writer that starts again repeats its IDs, in
/// any order. Thread-safe.
/// </summary>
/// <param name="writer">The ID of the job whose handler adds the jobs, or empty.</param>
internal sealed class BatchJobIds(string writer = "")
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, int> _occurrences = [];
    private readonly SortedSet<(ulong Hash, int Occurrence)> _returnedIds = [];
    private readonly ConditionalWeakTable<StepExecution, BatchJobIds> _steps = [];

    public static string Format((ulong Hash, int Occurrence) id) =>
        FormattableString.Invariant($"{id.Hash:x16}-{id.Occurrence}");

    /// <summary>
    /// Returns the IDs of a step. Each step is a writer of its own, because it can start again without the steps before
    /// it.
    /// </summary>
    public BatchJobIds ForStep(StepExecution step) =>
        _steps.GetValue(step, each => new BatchJobIds($"{writer}\0{each.Name}"));

    /// <summary>Returns the hash of a job's content, and a number that tells equal jobs apart.</summary>
    public (ulong Hash, int Occurrence) CreateId(JobRequest job)
    {
        var hash = BinaryPrimitives.ReadUInt64BigEndian(
            SHA256.HashData([.. Encoding.UTF8.GetBytes(writer), .. GetContent(job)]));
        lock (_lock)
        {
            var returned = _returnedIds.Count == 0
                ? default
                : _returnedIds.GetViewBetween((hash, 1), (hash, int.MaxValue)).Min;
            return _returnedIds.Remove(returned)
                ? returned
                : (hash, _occurrences[hash] = _occurrences.GetValueOrDefault(hash) + 1);
        }
    }

    /// <summary>Takes back the IDs of a failed call, so that its retry uses them again.</summary>
    public void Return(IEnumerable<(ulong Hash, int Occurrence)> ids)
    {
        lock (_lock)
        {
            _returnedIds.UnionWith(ids);
        }
    }

    // The due time and the headers are left out, because they often differ when the writer starts again.
    private static byte[] GetContent(JobRequest? job)
    {
        if (job is null)
        {
            return [0];
        }

        var head = Encoding.UTF8.GetBytes(FormattableString.Invariant(
            $"\0{job.Type}\0{job.Queue}\0{job.Key}\0{job.Delay}\0{job.Priority}\0{job.Payload.Length}\0"));
        return [.. head, .. job.Payload.Span, .. GetContent(job.OnSuccess), .. GetContent(job.OnDead)];
    }
}
