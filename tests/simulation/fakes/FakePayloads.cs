using Sched.Engine;
using Sched.Leader;
using Sched.Tests.Model;

namespace Sched.Tests.Simulation.Fakes;

/// <summary>Reads jobs with a delay, and sometimes fails.</summary>
internal sealed class FakePayloads(IJobStore store, VirtualTime time, Random random) : IPayloadReader
{
    public async Task<JobRecord[]> ReadJobsAsync(long[] seqs)
    {
        await SeekAsync();
        var jobs = new JobRecord[seqs.Length];
        store.ReadJobs(seqs, jobs);
        return jobs;
    }

    public async Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys)
    {
        await SeekAsync();
        return Array.ConvertAll(keys, ((InMemoryJobStore)store).ReadValue);
    }

    public async Task<OutcomeRecord> ReadOutcomeAsync(long seq)
    {
        await SeekAsync();
        var ends = new OutcomeRecord[1];
        store.ReadOutcomes([seq], ends);
        return ends[0];
    }

    private async Task SeekAsync()
    {
        await Task.Delay(TimeSpan.FromMicroseconds(random.Next(100, 3_000)), time);
        if (random.Next(100) == 0)
        {
            throw new IOException("The disk is in a bad mood.");
        }
    }
}
