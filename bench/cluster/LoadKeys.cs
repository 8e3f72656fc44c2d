using Sched.JepsenStyle;

namespace Sched.ClusterBench;

/// <summary>Assigns fairness keys to the jobs of a load. The default value assigns none.</summary>
/// <param name="Count">The number of keys, or 0 for jobs without a key.</param>
/// <param name="AreGrouped">Whether the jobs of a key are adjacent. Otherwise each job has the next key.</param>
internal readonly record struct LoadKeys(int Count, bool AreGrouped)
{
    public static readonly string[] OptionNames = ["--keys", "--key-order"];

    public static LoadKeys From(Arguments options)
    {
        var (count, order) = (options.Number("--keys", 0, 0, 1_000_000), options.Text("--key-order"));
        if (order is not (null or "round-robin" or "grouped"))
        {
            throw new UsageException($"--key-order is '{order}'. Use round-robin or grouped.");
        }

        return order is not null && count == 0
            ? throw new UsageException("--key-order requires keys. Add --keys N.")
            : new LoadKeys(count, order == "grouped");
    }

    /// <summary>The key of a job, or null.</summary>
    /// <param name="number">The job's position in the load.</param>
    /// <param name="groupJobs">How many adjacent jobs share a key if the keys are grouped.</param>
    public string? KeyOf(long number, int groupJobs) =>
        Count == 0 ? null : $"key-{(AreGrouped ? number / groupJobs : number) % Count}";
}
