using Sched.Sdk;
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
        _worker = history.AddWorker(new WorkerProcess(process.FullName, slots));
        process.AtDeath(() => _worker.HasExited = true);
    }

    public HandlerRun Begin(string id, string queue, long token, int attempt) =>
        _history.AddRun(new HandlerRun(_worker, id, queue, token, attempt, _history.Now()));

    /// <summary>Half of the handlers ignore a request to stop, which produces late saves and acks.</summary>
    public async Task<HandlerOutcome> RunAsync(HandlerRun run, IScriptedLease lease, CancellationToken stop)
    {
        var step = Script.StepOf(lease.Payload.Span, run.Token);
        var state = ScriptState.Parse(lease.SavedState.Span);
        run.ReceivedSave = state.Token;
        var (time, children) = (_process.Clock, new List<string>());
        HandlerOutcome outcome;
        try
        {
            var duration = TimeSpan.FromMilliseconds(step.Ms);
            await Task.Delay(duration, time, _process.Random() % 2 == 0 ? stop : CancellationToken.None);
            if (step.Saves)
            {
                var sent = _history.Now();
                await lease.SaveAsync(new ScriptState(run.Token, state.Waited).ToBytes());
                run.AcceptedSaveSent = sent;
            }

            foreach (var child in step.Children ?? [])
            {
                children.Add(await SubmitChildAsync(run, lease, $"c{children.Count}", child));
            }

            outcome = children.Count > 0 && !state.Waited
                ? HandlerOutcome.Suspended
                : Enum.Parse<HandlerOutcome>(step.Outcome);
        }
        catch (OperationCanceledException)
        {
            outcome = HandlerOutcome.Stopped;
        }
        catch (SchedException)
        {
            outcome = HandlerOutcome.Retry;
        }

        (run.Outcome, run.End) = (outcome, _history.Now());
        if (outcome == HandlerOutcome.Suspended)
        {
            await lease.SuspendAsync(
                new ScriptState(run.Token, Waited: true).ToBytes(), children, TimeSpan.FromMilliseconds(step.WaitMs));
        }

        return outcome;
    }

    private async Task<string> SubmitChildAsync(HandlerRun run, IScriptedLease lease, string name, ScriptStep step)
    {
        var (id, isDuplicate) = await lease.SubmitChildAsync(name, new Script([step]).ToPayload());
        _history.AddChild(new ChildSubmission(run, name, id, isDuplicate));
        return id;
    }
}
