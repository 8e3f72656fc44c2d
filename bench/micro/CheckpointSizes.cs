using System.Diagnostics;
using System.Globalization;
using Sched.Engine.Applier;

namespace Sched.Bench;

/// <summary>
/// Measures how long it takes to write, verify and restore checkpoints of very large states built from real log
/// entries. The restored engine must behave like the original.
/// </summary>
internal static class CheckpointSizes
{
    // The memory limit for verifying a checkpoint. Verification normally needs about 1 MB.
    private const long MaxCheckBytes = 100 << 20;

    private static readonly (string Name, long Count, Action<EntryFeeder, long> Build)[] All =
    [
        ("schedules", 5_000_000, LargeStates.AddSchedules),
        ("retries", 30_000_000, LargeStates.AddRetries),
        ("keys", 1_000_000, LargeStates.AddKeys),
        ("done", 1_000_000, LargeStates.AddDone),
        ("queues", 100_000, LargeStates.AddQueues),
        ("jobs", 100_000_000, LargeStates.AddJobs),
    ];

    /// <summary>Arguments: none to run all, or a name and a count, such as "jobs 1000000".</summary>
    public static void Run(string[] arguments)
    {
        Console.WriteLine("| State | Count | Memory | Checkpoint | Apply pause | Write | Verify | Read |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        foreach (var (name, count, build) in All)
        {
            if (arguments is [])
            {
                Measure(name, count, build);
            }
            else if (arguments[0] == name)
            {
                Measure(name, long.Parse(arguments[1], CultureInfo.InvariantCulture), build);
            }
        }
    }

    private static void Measure(string name, long count, Action<EntryFeeder, long> build)
    {
        var path = Path.Combine(Path.GetTempPath(), $"sched-sizes-{Environment.ProcessId}");
        try
        {
            var (cut, written, @checked, read) = (TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero);
            long bytes, memory, index;
            (ulong Before, ulong After) digests;
            using (var host = new EngineHost(new NullStore()))
            {
                var feeder = new EntryFeeder(host);

                // Take one snapshot as a warm-up, so that the measured one does not include JIT compilation.
                host.TakeSnapshot().Dispose();
                build(feeder, count);
                cut = Time(() => host.TakeSnapshot().Dispose());
                using (var file = File.Create(path))
                {
                    written = Time(() => host.WriteSnapshot(file));
                    bytes = file.Length;
                }

                memory = Environment.WorkingSet;
                @checked = Time(() => WithFile(file => host.VerifySnapshot(file)));
                if (Environment.WorkingSet > memory + MaxCheckBytes)
                {
                    throw new InvalidDataException("Checkpoint verification retains the data it reads.");
                }

                index = host.AppliedIndex;
                digests = (DigestOf(host), GoOn(feeder));
            }

            using (var host = new EngineHost(new NullStore()))
            {
                read = Time(() => WithFile(host.RestoreSnapshot));
                MustEqual(digests.Before, DigestOf(host));
                MustEqual(digests.After, GoOn(new EntryFeeder(host, index)));
            }

            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {name} | {count:N0} | {memory / 1e9:0.0} GB | {bytes / 1e9:0.00} GB | {cut.TotalMilliseconds:0} ms "
                + $"| {written.TotalSeconds:0.0} s | {@checked.TotalSeconds:0.0} s | {read.TotalSeconds:0.0} s |"));
        }
        finally
        {
            File.Delete(path);
        }

        void WithFile(Action<Stream> read)
        {
            using var file = File.OpenRead(path);
            read(file);
        }
    }

    // Adds retries, jobs and schedules to exercise the restored state.
    private static ulong GoOn(EntryFeeder feeder)
    {
        LargeStates.AddRetries(feeder, 1_000);
        LargeStates.AddJobs(feeder, 1_000);
        LargeStates.AddSchedules(feeder, 1_000);
        return DigestOf(feeder.Host);
    }

    private static ulong DigestOf(EngineHost host) => host.Read(static engine => engine.Digest);

    private static void MustEqual(ulong expected, ulong digest)
    {
        if (digest != expected)
        {
            throw new InvalidDataException($"The restored state has digest {digest:x16}, not {expected:x16}.");
        }
    }

    private static TimeSpan Time(Action action)
    {
        var begin = Stopwatch.GetTimestamp();
        action();
        return Stopwatch.GetElapsedTime(begin);
    }
}
