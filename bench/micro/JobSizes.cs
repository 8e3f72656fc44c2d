using System.Diagnostics;
using System.Globalization;
using System.Text;
using Sched.Engine;

namespace Sched.Bench;

/// <summary>
/// Measures memory and disk usage per job or schedule: adds a million of one kind to an engine with the real store and
/// divides the growth by the count. The jobs have no payload.
/// </summary>
internal static class JobSizes
{
    private const string Queue = "sizes";
    private const int JobsPerSubmit = 1_000;
    private const int Jobs = 1_000_000;
    private const int Schedules = 200_000;
    public const int BusyQueues = 10_000;
    private const int BusyHours = 24;
    private const long HourMs = 3_600_000;
    private const int WarmUp = 10_000;
    private const long DayMs = 24 * 3_600_000;

    private static readonly (string Name, int Count, Action<EntryFeeder, int> Add)[] Kinds =
    [
        ("waiting job with a server-assigned ID", Jobs, static (feeder, count) =>
            AddWaiting(feeder, count, static () => new NewJob())),
        ("waiting job", Jobs, static (feeder, count) => AddWaiting(feeder, count, NewJob)),
        ("waiting job with one of 1,000 keys", Jobs, static (feeder, count) => AddWaiting(
            feeder, count, static () => NewJob() with { Spec = NewJob().Spec with { Key = NewSharedKey() } })),
        ("waiting job with a distinct key", Jobs, static (feeder, count) =>
            AddWaiting(feeder, count, static () => NewJob() with { Spec = NewJob().Spec with { Key = NewId() } })),
        ("running job", Jobs, AddRunning),
        ("succeeded job", Jobs, static (feeder, count) => AddEnded(feeder, count, AckType.Success)),
        ("dead job", Jobs, static (feeder, count) => AddEnded(feeder, count, AckType.Fail)),
        ("schedule and its last run", Schedules, AddSchedules),
        ("busy queue with a day of stats and 24 finished jobs", BusyQueues, AddBusyQueues),
    ];

    /// <summary>
    /// With no arguments, measures every kind of item. Otherwise the argument is the zero-based index of one kind, or
    /// 'stats' to measure only the statistics.
    /// </summary>
    public static async Task RunAsync(string[] arguments)
    {
        if (arguments is ["stats"])
        {
            StatsSizes.Measure();
            return;
        }

        if (arguments is [var number])
        {
            Measure(int.Parse(number, CultureInfo.InvariantCulture));
            return;
        }

        Console.WriteLine("| Item | Memory | Store log | Checkpoint |");
        Console.WriteLine("|---|---|---|---|");
        for (var i = 0; i < Kinds.Length; i++)
        {
            // Measure each kind in its own process, because freed memory is not always returned to the OS.
            using var child = Process.Start(Environment.ProcessPath!, ["sizes", $"{i}"]);
            await child.WaitForExitAsync();
        }

        StatsSizes.Measure();
    }

    private static void Measure(int number)
    {
        var (name, count, add) = Kinds[number];
        using (var first = new StoredEngine())
        {
            // Warm up, because JIT compilation also uses memory.
            add(first.Feeder, WarmUp);
        }

        using var engine = new StoredEngine(count);
        engine.FillStoreMemory();
        var before = SizesOf(engine);
        add(engine.Feeder, count);
        var after = SizesOf(engine);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {Each(after.Memory - before.Memory)} B | {Each(after.Log - before.Log)} B "
            + $"| {Each(after.Checkpoint - before.Checkpoint)} B |"));

        long Each(long bytes) => (bytes + (count / 2)) / count;
    }

    private static (long Memory, long Log, long Checkpoint) SizesOf(StoredEngine engine)
    {
        using var cut = engine.Host.TakeSnapshot();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        return (Environment.WorkingSet, engine.BytesWritten, cut.SizeBytes);
    }

    // Creates a job with an ID, because the SDK always assigns one.
    private static NewJob NewJob() => new() { Id = NewId() };

    private static byte[] NewId() => Encoding.UTF8.GetBytes(Guid.NewGuid().ToString());

    private static byte[] NewSharedKey() => Encoding.UTF8.GetBytes($"key-{Random.Shared.Next(1_000)}");

    private static void AddWaiting(EntryFeeder feeder, int count, Func<NewJob> newJob)
    {
        var random = new Random(1);
        for (var left = count; left > 0; left -= JobsPerSubmit)
        {
            Submit(feeder, left, () => newJob() with { DueMs = DayMs + random.NextInt64(30 * DayMs) });
        }
    }

    // Adds leased jobs. They are spread over several workers, because a single worker cannot hold that many leases.
    private static void AddRunning(EntryFeeder feeder, int count)
    {
        for (var left = count; left > 0; left -= JobsPerSubmit)
        {
            Submit(feeder, left, NewJob);
            var worker = new QueueWorker(feeder, Queue);
            while (worker.TryTake())
            {
            }
        }
    }

    private static void AddEnded(EntryFeeder feeder, int count, AckType ackType)
    {
        var worker = new QueueWorker(feeder, Queue);
        for (var left = count; left > 0; left -= JobsPerSubmit)
        {
            Submit(feeder, left, NewJob);
            worker.WorkOff(_ => ackType);
        }
    }

    // Adds queues that each run one job per hour for a day.
    public static void AddBusyQueues(EntryFeeder feeder, int count)
    {
        var workers = Enumerable.Range(0, count)
            .Select(static number => $"{Queue}-{number}")
            .Chunk(Limits.MaxQueuesPerSession)
            .Select(queues => (Queues: queues, Worker: new QueueWorker(feeder, queues)))
            .ToArray();
        for (var hour = 1; hour <= BusyHours; hour++)
        {
            foreach (var (queues, worker) in workers)
            {
                feeder.Do(
                    new SubmitJobs(
                        JobEngine.DefaultNamespace, queues,
                        [.. queues.Select(static (_, i) => NewJob() with { QueueIndex = i })]),
                    hour * HourMs);
                worker.WorkOff(static _ => AckType.Success, hour * HourMs);
            }
        }
    }

    // Adds schedules that have each had one successful run.
    private static void AddSchedules(EntryFeeder feeder, int count)
    {
        LargeStates.AddSchedules(feeder, count);
        new QueueWorker(feeder, LargeStates.QueueOfSchedules).WorkOff(static _ => AckType.Success);
    }

    private static void Submit(EntryFeeder feeder, int left, Func<NewJob> newJob) =>
        feeder.Do(new SubmitJobs(
            JobEngine.DefaultNamespace, [Queue],
            [.. Enumerable.Range(0, Math.Min(JobsPerSubmit, left)).Select(_ => newJob())]));
}
