using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>A fault that the test injected.</summary>
/// <param name="ClockError">How wrong a majority of the nodes' clocks was; zero for other faults.</param>
internal sealed record InjectedFault(string Description, DateTimeOffset From, DateTimeOffset To, TimeSpan ClockError);

/// <summary>
/// Everything that an application saw, in true time, and the faults that were injected. Recording is thread-safe.
/// </summary>
internal sealed class History(Func<DateTimeOffset> clock)
{
    // Guards the lists and _last.
    private readonly Lock _lock = new();
    private DateTimeOffset _last;

    /// <summary>How far cluster time may be from true time while the clocks count as correct.</summary>
    public required TimeSpan ClockTolerance { get; init; }

    /// <summary>The length of a day for schedules with a calendar. The simulator shortens it.</summary>
    public TimeSpan CalendarDay { get; init; } = TimeSpan.FromDays(1);

    public List<Call> Calls { get; } = [];

    public List<Transaction> Transactions { get; } = [];

    public List<WorkerProcess> Workers { get; } = [];

    public List<HandlerRun> Runs { get; } = [];

    public List<InjectedFault> Faults { get; } = [];

    /// <summary>The current time. It increases with every call, so that it also orders simultaneous events.</summary>
    public DateTimeOffset Now()
    {
        lock (_lock)
        {
            return _last = clock() is var now && now > _last ? now : _last.AddTicks(1);
        }
    }

    /// <summary>Makes a call and records it.</summary>
    public async Task<Call> CallAsync(string client, string method, IMessage request, Func<Task<Reply>> send)
    {
        var call = Add(Calls, new Call(client, method, request, Now()));
        call.Reply = await send();
        call.End = call.Reply.IsDefinite ? Now() : call.End;
        return call;
    }

    public Transaction Begin(string client, OutboxStep[] steps, bool commits) =>
        Add(Transactions, new Transaction(client, steps, commits, Now()));

    public WorkerProcess AddWorker(WorkerProcess worker) => Add(Workers, worker);

    public HandlerRun AddRun(HandlerRun run) => Add(Runs, run);

    /// <summary>Records a fault that starts now.</summary>
    public void AddFault(string description, TimeSpan duration, TimeSpan clockError = default) =>
        Add(Faults, new InjectedFault(description, Now(), Now() + duration, clockError));

    /// <summary>When a handler of a surviving worker last ended; the maximum value while one is running.</summary>
    public DateTimeOffset LastHandlerEnd()
    {
        lock (_lock)
        {
            return Runs.Where(static run => !run.Worker.HasExited).Select(static run => run.End)
                .DefaultIfEmpty().Max();
        }
    }

    /// <summary>The IDs of all jobs that the application has submitted, run or read.</summary>
    public string[] JobIds()
    {
        lock (_lock)
        {
            return [.. new Observations(this).Jobs.Select(static job => job.Id)];
        }
    }

    private T Add<T>(List<T> list, T item)
    {
        lock (_lock)
        {
            list.Add(item);
            return item;
        }
    }
}
