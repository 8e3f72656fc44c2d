using Sched.JepsenStyle;

namespace Sched.ClusterBench.Peers;

/// <summary>
/// Runs workloads on one instance of a system. Every workload compares the job counts reported by the server or the
/// handlers with the number of submitted jobs, and throws <see cref="InvalidOperationException"/> if they differ.
/// </summary>
/// <param name="seconds">The duration of a time-limited measurement.</param>
/// <param name="isSmoke">True for a smoke test, which skips the warm-ups and uses smaller loads.</param>
internal sealed partial class Experiment(
    ISystemUnderTest system, SystemProfile profile, double seconds, bool isSmoke, CancellationToken cancellation)
{
    private const int Callers = 64;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    private static long TomorrowMs => Now.AddDays(1).ToUnixTimeMilliseconds();

    /// <summary>Measures how fast the system stores jobs that are due in a day.</summary>
    public async Task<Measurement[]> SubmitAsync(Submission load)
    {
        load = StoreOnly(load);
        if (!isSmoke)
        {
            // The stage's warm-up has not run the code that only this request shape uses.
            await system.SubmitAsync(load with { MaxSeconds = seconds / 2 }, cancellation);
        }

        var before = await system.CountUnfinishedAsync(cancellation);
        var meter = new UsageMeter();
        var jobs = await system.SubmitAsync(load, cancellation);
        var usage = meter.Read();
        Verify("stored jobs", before + jobs, await system.CountUnfinishedAsync(cancellation));
        return [usage.Throughput(jobs), usage.Cpu(jobs)];
    }

    /// <summary>Measures the time from a single caller's submit call to its response.</summary>
    public async Task<Measurement[]> TimeSubmitsAsync()
    {
        var load = StoreOnly(new Submission(Callers: 1));
        await system.TimeSubmitsAsync(load with { MaxSeconds = seconds / 2 }, cancellation);
        var before = await system.CountUnfinishedAsync(cancellation);
        var submits = await system.TimeSubmitsAsync(load, cancellation);
        Verify("stored jobs", before + submits.Count, await system.CountUnfinishedAsync(cancellation));
        return [new(new("p50 submit latency", "ms"), submits.P50Ms)];
    }

    /// <summary>Measures the time from the planned submit time to the handler's start, at a fixed rate.</summary>
    public async Task<Measurement[]> SteadyAsync(int jobsPerSecond)
    {
        var (planned, limit) = ((int)(jobsPerSecond * seconds), seconds + 1);
        var load = new Submission(Callers) { JobsPerSecond = jobsPerSecond, MaxJobs = planned, MaxSeconds = limit };
        var meter = new UsageMeter();
        var jobs = await system.SubmitAsync(load, cancellation);
        var (usage, starts) = await DrainAsync(jobs, meter);

        // If the system could not keep up with the rate, report overload instead of a latency. With a growing backlog,
        // the latency would depend only on the length of the run.
        var isOverloaded = usage.Elapsed.TotalSeconds > limit;
        var (p50Ms, p99Ms) =
            isOverloaded ? (double.PositiveInfinity, double.PositiveInfinity) : (starts!.P50Ms, starts.P99Ms);
        return
        [
            new(new("p99 start latency", "ms", IsCharted: true), p99Ms),
            new(new("p50 start latency", "ms"), p50Ms),
            usage.Cpu(jobs),
        ];
    }

    /// <summary>
    /// Submits many jobs with the same due time, and measures the time from then until the server has recorded all of
    /// them as finished.
    /// </summary>
    public async Task<Measurement[]> SpikeAsync()
    {
        // A trial at a tenth of the size warms up the code and estimates the submission time.
        var size = isSmoke ? Math.Min(4_000, profile.SpikeJobs / 10) : profile.SpikeJobs;
        var lead = TimeSpan.FromSeconds(0.5);
        if (!isSmoke)
        {
            lead += 12 * (await TrySpikeAsync(size / 10, lead)).SubmitTime;
        }

        while (true)
        {
            var (stats, submitTime) = await TrySpikeAsync(size, lead);
            if (stats is not null)
            {
                return stats;
            }

            lead = 1.5 * submitTime;
        }
    }

    /// <summary>Measures the start latency of schedules that all fire in the same second of each minute.</summary>
    public async Task<Measurement[]> SchedulesAsync(int count, int minutes)
    {
        var first = await PutSchedulesAsync(count);
        var (p99Ms, cpuUs) = (new double[minutes], new double[minutes]);
        for (var minute = 0; minute < minutes; minute++)
        {
            await WaitUntilAsync(first.AddMinutes(minute));
            var meter = new UsageMeter();
            await system.ConsumeAsync(count, cancellation);
            cpuUs[minute] = meter.Read().Cpu(count).Value;
            var starts = (await system.TakeStartsAsync(window: null, cancellation))!;
            Verify("handler starts", count, starts.Count);

            // Handlers measure latency from the due time in the payload, which is always the first fire time, so
            // subtract the minutes that have elapsed since then.
            p99Ms[minute] = starts.P99Ms - TimeSpan.FromMinutes(minute).TotalMilliseconds;
        }

        Measurement[] second = minutes > 2 ? [new(new("p99 start latency, second minute", "ms"), p99Ms[1])] : [];
        Measurement[] later = minutes > 1
            ? [new(new("p99 start latency, later minutes", "ms", IsCharted: true), p99Ms[1..].Average())]
            : [];
        return
        [
            new(new("p99 start latency, first minute", "ms", IsCharted: true), p99Ms[0]),
            .. second,
            .. later,
            new(Metric.Cpu, cpuUs.Average()),
        ];
    }

    /// <summary>Measures the time from the leader's death to the next acknowledged submission.</summary>
    public async Task<Measurement[]> FailoverAsync()
    {
        var load = new Submission(Callers: 1) { DueMs = TomorrowMs };
        var jobs = await system.SubmitAsync(load with { MaxSeconds = seconds / 2 }, cancellation);
        await system.KillLeaderAsync(cancellation);
        var killed = Now;
        jobs += await system.SubmitAsync(load with { MaxJobs = 1 }, cancellation);
        var outage = Now - killed;
        Verify("stored jobs", jobs, await system.CountUnfinishedAsync(cancellation));
        return [new(new("time to next acknowledged job", "ms"), outage.TotalMilliseconds)];
    }

    private static void Verify(string what, long expected, long actual)
    {
        if (actual != expected || actual == 0)
        {
            throw new InvalidOperationException($"Expected {expected:N0} {what}, but found {actual:N0}.");
        }
    }

    // Turns a load into a time-limited load of jobs that are due in a day.
    private Submission StoreOnly(Submission load)
    {
        load = load with { DueMs = TomorrowMs, MaxSeconds = seconds };

        // The clients of plain data stores do not coalesce requests. For a fair comparison, mimic Sched's SDK, which
        // combines the jobs of 64 callers into about two requests.
        return profile.IsReference && load is { MayCoalesce: true, BatchSize: 1, Callers: > 1 }
            ? load with { Callers = 2, BatchSize = load.Callers / 2 }
            : load;
    }

    // Runs one spike. Returns null stats if the jobs became due before all of them had been submitted.
    private async Task<(Measurement[]? Stats, TimeSpan SubmitTime)> TrySpikeAsync(int size, TimeSpan lead)
    {
        // Round up to a whole second, because Hangfire truncates due times and would start early.
        var start = Now;
        var due = DateTimeOffset.FromUnixTimeSeconds((start + lead).ToUnixTimeSeconds() + 1);
        var load = new Submission(Callers: 4, BatchSize: Math.Clamp(size / 4, 1, 1_000));
        var jobs = await system.SubmitAsync(
            load with { MaxJobs = size, DueMs = due.ToUnixTimeMilliseconds() }, cancellation);
        var stored = await system.CountUnfinishedAsync(cancellation);
        var submitTime = Now - start;
        if (!profile.IsReference)
        {
            await WaitUntilAsync(due);
        }

        var (usage, _) = await DrainAsync(jobs, new UsageMeter());
        if (!profile.IsReference && start + submitTime >= due)
        {
            return (null, submitTime);
        }

        Verify("stored jobs", jobs, stored);
        Measurement[] sizes = [new(new("size", "jobs"), jobs), new(new("drain time", "s"), usage.Elapsed.TotalSeconds)];
        return ([usage.Throughput(jobs), .. sizes, usage.Cpu(jobs)], submitTime);
    }

    // Creates the schedules and returns their first fire time, which is a whole second chosen to be well after the last
    // schedule is created.
    private async Task<DateTimeOffset> PutSchedulesAsync(int count)
    {
        var (maxLead, sampleTime) = (TimeSpan.FromSeconds(55), TimeSpan.Zero);

        // Measure how long it takes to create a tenth of the schedules, to estimate the time for all of them. The first
        // pass only warms up the JIT.
        for (var pass = 0; pass < 2; pass++)
        {
            var start = Now;
            await system.PutSchedulesAsync(count / 10, start + maxLead - TimeSpan.FromSeconds(pass), cancellation);
            sampleTime = Now - start;
        }

        var lead = TimeSpan.FromSeconds(Math.Min(maxLead.TotalSeconds, 3 + (15 * sampleTime.TotalSeconds)));
        var first = DateTimeOffset.FromUnixTimeSeconds((Now + lead).ToUnixTimeSeconds());
        await system.PutSchedulesAsync(count, first, cancellation);
        return Now < first
            ? first
            : throw new InvalidOperationException($"Creating {count:N0} schedules took over {lead.TotalSeconds:F0} s.");
    }

    private async Task<(Usage Usage, StartStats? Starts)> DrainAsync(
        int jobs, UsageMeter meter, DueWindow? window = null)
    {
        await system.ConsumeAsync(jobs, cancellation);
        while (await system.CountUnfinishedAsync(cancellation) > 0)
        {
            await Task.Delay(PollInterval, cancellation);
        }

        var usage = meter.Read();
        var starts = await system.TakeStartsAsync(window, cancellation);
        Verify("handler starts", jobs, starts?.Count ?? jobs);
        return (usage, starts);
    }

    private Task WaitUntilAsync(DateTimeOffset time) =>
        WallClock.UntilAsync(time.ToUnixTimeMilliseconds() * WallClock.UsPerMs, cancellation);

    /// <summary>Measures elapsed time and the CPU time of all benchmark processes since its creation.</summary>
    private sealed class UsageMeter
    {
        private readonly long _start = TimeProvider.System.GetTimestamp();
        private readonly TimeSpan _cpu = CpuTime.Read();

        public Usage Read() => new(TimeProvider.System.GetElapsedTime(_start), CpuTime.Read() - _cpu);
    }

    private sealed record Usage(TimeSpan Elapsed, TimeSpan CpuTime)
    {
        public Measurement Throughput(int jobs) => new(Metric.Throughput, jobs / Elapsed.TotalSeconds);

        public Measurement Cpu(int jobs) => new(Metric.Cpu, CpuTime.TotalMicroseconds / jobs);
    }
}
