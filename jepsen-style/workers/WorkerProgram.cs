using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.JepsenStyle.Workers;

/// <summary>
/// The <c>worker</c> subcommand: a worker in a separate process, so that it can be killed. It records a history and
/// stops when stdin closes, so it never outlives the harness.
/// </summary>
internal static class WorkerProgram
{
    public const string Name = "worker";

    private const int MaxSlots = 1_024;
    private const int MaxHandlerMs = 60_000;

    // The minimum session TTL, so that a killed worker's jobs are retried quickly.
    private const int MinTtlSeconds = 3;
    private const int MaxTtlSeconds = 60;

    public static string[] CommandLine(
        string endpoints, string name, string queue, string history, int slots, TimeSpan handlerTime) =>
    [
        .. CurrentExecutable.Arguments, Name, "--endpoints", endpoints, "--name", name, "--queue", queue, "--history",
        history,
        "--slots", $"{slots}", "--handler-ms", $"{(int)handlerTime.TotalMilliseconds}",
    ];

    public static async Task<bool> RunAsync(ReadOnlyMemory<string> words, CancellationToken cancellation)
    {
        var arguments = Arguments.Parse(
            words.Span, "--endpoints", "--name", "--queue", "--history", "--slots", "--handler-ms", "--ttl-secs",
            "--namespace", "--report");
        var handlerTime = TimeSpan.FromMilliseconds(arguments.Number("--handler-ms", 5, 0, MaxHandlerMs));
        using var history = new HandlerLog(arguments.RequiredText("--history"));
        JobHandler handler = arguments.Text("--report") is { } report
            ? new NonCancellingHandler(arguments.RequiredText("--name"), report, handlerTime, history).HandleAsync
            : (job, stop) => HandleAsync(job, history, handlerTime, stop);
        var worker = new JobWorker(OptionsFrom(arguments, history), handler);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = worker.RunAsync(stop.Token);
        await Task.WhenAny(running, InputEndsAsync());
        await stop.CancelAsync();
        await running;
        return true;
    }

    private static JobWorkerOptions OptionsFrom(Arguments arguments, HandlerLog history)
    {
        var slots = arguments.Number("--slots", 64, 1, MaxSlots);
        return new JobWorkerOptions
        {
            Endpoints = arguments.RequiredText("--endpoints").Split(','),
            Namespace = arguments.Text("--namespace") ?? "default",
            Queues = [arguments.RequiredText("--queue")],
            Name = arguments.RequiredText("--name"),
            Slots = slots,
            Prefetch = slots,
            SessionTtl = TimeSpan.FromSeconds(
                arguments.Number("--ttl-secs", MinTtlSeconds, MinTtlSeconds, MaxTtlSeconds)),
            Observer = history,
            Logger = new LineLogger(Console.Error),
        };
    }

    private static async ValueTask<JobResult> HandleAsync(
        JobContext job, HandlerLog history, TimeSpan handlerTime, CancellationToken stop)
    {
        await Task.Delay(handlerTime, stop);
        history.OnSuccess(job);
        return JobResult.Success();
    }

    private static async Task InputEndsAsync()
    {
        using var input = Console.OpenStandardInput();
        var buffer = new byte[1];
        while (await input.ReadAsync(buffer) > 0)
        {
            // Discard input until EOF.
        }
    }
}
