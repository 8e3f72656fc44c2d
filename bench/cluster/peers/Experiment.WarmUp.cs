namespace Sched.ClusterBench.Peers;

// The warm-up of a new instance, which is also the measurement of its cold start.
internal sealed partial class Experiment
{
    private const int MaxWarmUpSeconds = 40;
    private const int ColdSeconds = 5;

    private readonly List<double> _warmUpRates = [];

    /// <summary>The jobs per second in each second of the warm-up; empty if the stage has no warm-up.</summary>
    public IReadOnlyList<double> WarmUpRates => _warmUpRates;

    /// <summary>Starts the workers and warms up the system, as far as the stage requires.</summary>
    public async Task PrepareAsync(Stage stage)
    {
        if (stage is Stage.Execution or Stage.ColdStart)
        {
            await system.StartWorkersAsync(cancellation);
        }

        if (stage is Stage.Submission)
        {
            await WarmUpAsync(StoreOnly(new Submission(Callers)));
        }
        else if (stage is Stage.Execution && !isSmoke && !profile.IsReference)
        {
            // A data store runs only the spike in this stage, and the spike has its own trial run.
            await WarmUpAsync(new Submission(Callers));
        }
    }

    /// <summary>Reports the first seconds of the warm-up, and how long the rate took to rise.</summary>
    public Measurement[] DescribeColdStart() =>
    [
        new(
            new($"throughput, first {ColdSeconds} s", Metric.Throughput.Unit, IsCharted: true),
            _warmUpRates.Take(ColdSeconds).Average()),
        new(new("time to 90% of the warm rate", "s"), SteadyState.FindWarmRate(_warmUpRates)),
    ];

    private async Task WarmUpAsync(Submission load)
    {
        do
        {
            // Running the jobs of one second can take a slow system several seconds.
            var (rate, elapsed) = await SaturateAsync(load with { MaxSeconds = Math.Min(1, seconds) });
            _warmUpRates.AddRange(Enumerable.Repeat(rate, Math.Max(1, (int)Math.Round(elapsed.TotalSeconds))));
        }
        while (!isSmoke && _warmUpRates.Count < MaxWarmUpSeconds && !SteadyState.HasRateStoppedRising(_warmUpRates));
    }

    // Submits jobs as fast as possible. Unless they are due later, the time includes running them.
    private async Task<(double JobsPerSecond, TimeSpan Elapsed)> SaturateAsync(Submission load)
    {
        var meter = new UsageMeter();
        var jobs = await system.SubmitAsync(load, cancellation);
        var usage = load.DueMs == 0 ? (await DrainAsync(jobs, meter)).Usage : meter.Read();
        return (usage.Throughput(jobs).Value, usage.Elapsed);
    }
}
