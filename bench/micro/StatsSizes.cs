using Sched.Engine;

namespace Sched.Bench;

/// <summary>Measures the memory used by queue and schedule stats in a large cluster. The limit is 100 MB.</summary>
internal static class StatsSizes
{
    private const int Schedules = 100_000;
    private const long MaxBytes = 100_000_000;

    public static void Measure()
    {
        using var engine = new StoredEngine(Schedules);
        JobSizes.AddBusyQueues(engine.Feeder, JobSizes.BusyQueues);
        LargeStates.AddSchedules(engine.Feeder, Schedules);
        new QueueWorker(engine.Feeder, LargeStates.QueueOfSchedules).WorkOff(static _ => AckType.Success);
        var bytes = engine.Host.Read(static state => state.Memory.StatsBytes);
        Console.WriteLine();
        Console.WriteLine(
            $"The stats of {JobSizes.BusyQueues:N0} busy queues and {Schedules:N0} schedules take "
            + $"{bytes / 1e6:0} MB.");
        if (bytes > MaxBytes)
        {
            throw new InvalidOperationException($"The stats exceed the limit of {MaxBytes / 1e6:0} MB.");
        }
    }
}
