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

    /// <summary>The result of a successful handler: its fencing token, as a JSON string.</summary>
    public static byte[] ResultOf(HandlerRun run, ReadOnlyMemory<byte> payload) => System.Text.Encoding.UTF8.GetBytes(
        $"\"{PaddedNumber.Format(run.Token, Script.Parse(payload.Span).ResultPadding)}\"");

    public HandlerRun Begin(string id, string queue, long token, int attempt) =>
        _history.AddRun(new HandlerRun(_worker, id, queue, token, attempt, _history.Now()));

    public async Task<HandlerOutcome> RunAsync(HandlerRun run, IScriptedLease lease, CancellationToken stop)
    {
        var script = Script.Parse(lease.Payload.Span);
        HandlerOutcome outcome;
        try
        {
            outcome = script.Behaviors.Any(static each => each.Saves)
                ? await RunWithCursorAsync(run, lease, script.BehaviorOf(run.Token), stop)
                : await RunStagesAsync(run, lease, script, stop);
        }
        catch (OperationCanceledException error)
        {
            outcome = error is JobSuspendedException ? HandlerOutcome.Suspended : HandlerOutcome.Stopped;
        }
        catch (SchedException error) when (IsRejection(error) && run.Stages is [.., var stage])
        {
            (stage.Rejection, outcome) = (error.Reason, HandlerOutcome.Fail);
        }
        catch (SchedException)
        {
            outcome = HandlerOutcome.Retry;
        }

        (run.Outcome, run.End) = (outcome, _history.Now());
        return outcome;
    }

    private static bool IsRejection(SchedException error) =>
        !error.IsTransient && error.Reason != ErrorReasons.LeaseLost;

    private static async Task<string?> SleepAsync(IScriptedLease lease, string name, TimeSpan duration)
    {
        await lease.SleepAsync(name, duration);
        return null;
    }

    private async Task<HandlerOutcome> RunWithCursorAsync(
        HandlerRun run, IScriptedLease lease, Behavior behavior, CancellationToken stop)
    {
        var outcome = Enum.Parse<HandlerOutcome>(behavior.Outcome);
        try
        {
            await lease.StepAsync("cursor", async () =>
            {
                run.ReceivedSave = PaddedNumber.Parse(lease.Cursor);
                await WaitAsync(behavior.Ms, stop);
                if (behavior.Saves)
                {
                    var sent = _history.Now();
                    await lease.SaveCursorAsync($"{run.Token}");
                    run.AcceptedSaveSent = sent;
                }

                return outcome == HandlerOutcome.Success ? "" : throw new TimeoutException();
            });
        }
        catch (TimeoutException) when (outcome != HandlerOutcome.Success)
        {
            // The step stays unfinished, so that the next attempt receives its cursor.
        }

        return outcome;
    }

    private async Task<HandlerOutcome> RunStagesAsync(
        HandlerRun run, IScriptedLease lease, Script script, CancellationToken stop)
    {
        var behavior = script.BehaviorOf(run.Token);
        await WaitAsync(behavior.Ms, stop);
        foreach (var (index, stage) in (script.Stages ?? []).SkipLast(behavior.Skips).Index())
        {
            var (name, call) = (Stage.NameOf(index), new StageRun(_history.Now()));
            run.Stages.Add(call);
            var time = TimeSpan.FromMilliseconds(stage.Ms);
            var values = stage.Children is not null ? await lease.RunChildrenAsync(name, stage, behavior.Catches)
                : stage.AwaitsSignal ? [await lease.WaitForSignalAsync(name, time)]
                : stage.Sleeps ? [await SleepAsync(lease, name, time)]
                : [await lease.StepAsync(name, () => RunStepAsync(run, lease, stage, stop))];
            if (values is null)
            {
                call.HasFailedChild = true;
                return HandlerOutcome.Fail;
            }

            (call.Values, call.End) = (Array.ConvertAll(values, PaddedNumber.Parse), _history.Now());
        }

        return Enum.Parse<HandlerOutcome>(behavior.Outcome);
    }

    private async Task<string> RunStepAsync(HandlerRun run, IScriptedLease lease, Stage step, CancellationToken stop)
    {
        run.Stages[^1].HasRun = true;
        await (step.Targets is { } jobs
            ? lease.WaitForAsync(jobs, TimeSpan.FromMilliseconds(step.Ms))
            : WaitAsync(step.Ms, stop));
        return PaddedNumber.Format(run.Token, step.ValuePadding);
    }

    // Half of the handlers ignore a request to stop, which produces late saves and acks.
    private Task WaitAsync(int ms, CancellationToken stop)
    {
        var time = _process.Clock;
        return Task.Delay(TimeSpan.FromMilliseconds(ms), time, _process.Random() % 2 == 0 ? stop : default);
    }
}
