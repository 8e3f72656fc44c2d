using System.Globalization;
using Sched.Engine;

namespace Sched.Bench;

/// <summary>
/// Measures the latency of <c>AdvanceTime</c> entries in an engine with many jobs, advancing time whenever work is due.
/// Reports percentiles and the maximum, which a mean would hide.
/// </summary>
internal static class AdvanceLatency
{
    private const int JobsPerSubmit = 1_000;
    private const int Queues = 16;
    private const long MinuteMs = 60_000;

    /// <summary>
    /// The arguments are the number of jobs, the number of minutes over which their due times are spread, and how many
    /// of the jobs are due at the same instant.
    /// </summary>
    public static void Run(string[] arguments)
    {
        var jobs = NumberAt(arguments, 0, 10_000_000);
        var minutes = NumberAt(arguments, 1, 60);
        var spike = NumberAt(arguments, 2, jobs / 10);
        using var engine = new JobEngine(new NullStore());
        var apply = new Applier(engine);
        apply.Do(0, new Genesis(0, default, Guid.Empty, FeatureLevels.MaxSupported));
        var firstMs = 3 * 24 * 60 * MinuteMs;
        Submit(apply, jobs - spike, random => firstMs + random.NextInt64(minutes * MinuteMs));
        Submit(apply, spike, _ => firstMs + (minutes / 2 * MinuteMs));
        GC.Collect();

        var (own, wall) = (new Latencies("thread CPU time"), new Latencies("wall clock"));
        while (engine.DueRunQueries.NextDueMs != long.MaxValue)
        {
            var clockMs = Math.Max(engine.Clock.NowMs, engine.DueRunQueries.NextDueMs);
            var begin = ThreadTime.Nanoseconds();
            var elapsed = apply.Do(clockMs, new AdvanceTime(clockMs));
            own.Add(ThreadTime.Nanoseconds() - begin);
            wall.Add(elapsed);
        }

        Write($"{jobs:N0} jobs over {minutes:N0} min, {spike:N0} of them due in the same minute, in {Queues} queues");
        Write($"{own.Count:N0} entries with AdvanceTime, in us:");
        Console.WriteLine(own);
        Console.WriteLine(wall);
    }

    private static void Submit(Applier apply, long count, Func<Random, long> dueMs)
    {
        var random = new Random(1);
        string[] queues = [.. Enumerable.Range(0, Queues).Select(number => $"q{number}")];
        for (var done = 0L; done < count; done += JobsPerSubmit)
        {
            var jobs = Enumerable.Range(0, (int)Math.Min(JobsPerSubmit, count - done))
                .Select(i => new NewJob { DueMs = dueMs(random), QueueIndex = i % Queues });
            apply.Do(0, new SubmitJobs(JobEngine.DefaultNamespace, queues, [.. jobs]));
        }
    }

    private static long NumberAt(string[] arguments, int place, long otherwise) =>
        place < arguments.Length ? long.Parse(arguments[place], CultureInfo.InvariantCulture) : otherwise;

    private static void Write(FormattableString text) =>
        Console.WriteLine(text.ToString(CultureInfo.InvariantCulture));
}
