using Sched.Tests.BlackBox;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <summary>The handler of a simulated worker: it follows the job's script, and records what happens.</summary>
internal sealed class ScriptedHandler
{
    private readonly History _history;
    private readonly Process _process;
    private readonly WorkerProcess _worker;

    public ScriptedHandler(History history, Process process, int slots)
    {
        (_history, _process) = (history, process);
        _worker = history.AddWorker(process.FullName, slots);
        process.AtDeath(() => _worker.HasExited = true);
    }

    public HandlerRun Begin(string id, string queue, long token, int attempt) =>
        _history.AddRun(new HandlerRun(_worker, id, queue, token, attempt, _history.Now()));

    /// <summary>Half of the handlers ignore a request to stop, which produces late acks.</summary>
    public async Task<HandlerOutcome> RunAsync(HandlerRun run, ReadOnlyMemory<byte> payload, CancellationToken stop)
    {
        var (outcome, duration) = Script.Choose(payload.Span, run.Token);
        var time = _process.Clock;
        try
        {
            await Task.Delay(duration, time, _process.Random() % 2 == 0 ? stop : CancellationToken.None);
        }
        catch (OperationCanceledException)
        {
            outcome = HandlerOutcome.Stopped;
        }

        (run.Outcome, run.End) = (outcome, _history.Now());
        return outcome;
    }
}
