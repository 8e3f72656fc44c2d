using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Rules for signals: the first for a name wins, unless the wait for it has ended before.</summary>
internal sealed class SignalRules(ModelState state)
{
    private const long AnswerMs = 3_600_000;

    private readonly ReturnTransitions _moves = new(state);

    public void Check(SendSignal signal, Result result)
    {
        var run = state.Runs[signal.Seq];
        var isRepeat = state.SteadyMs < run.AtEnd.SteadyMs + AnswerMs
            && signal.Value.Span.SequenceEqual(run.AtEnd.Saved?.Signals.GetValueOrDefault(signal.Name));
        var afterTheEnd = isRepeat ? ResultCode.Duplicate : ResultCode.AlreadyFinished;

        // The engine chooses when it purges a dead run whose retention has ended.
        var canRun = run.IsLive || (run.KeepsPayload && (state.Exists(run) || result.Code != afterTheEnd));
        var code = !state.Namespaces.ContainsKey(signal.Namespace) ? ResultCode.NamespaceNotFound
            : canRun ? RejectionOf(signal, run)
            : afterTheEnd;
        Expect.Code(result, code);
        if (code != ResultCode.Done)
        {
            return;
        }

        var isAwaited = IsAwaited(run, signal.Name);
        state.Waits.AddSavedState(run.Path);
        run.Saved!.Signals[signal.Name] = signal.Value.ToArray();
        if (isAwaited)
        {
            state.Waits.End(run.Suspension, state.SteadyMs);
            _moves.Wake(run, waitMs: 0);
        }
    }

    private static bool IsAwaited(ModelRun run, string name) => run.Suspension is { HasEnded: false, Targets: [] }
        && run.Saved!.WaitingStep == name && run.Saved.Signals.GetValueOrDefault(name) is [];

    private ResultCode RejectionOf(SendSignal signal, ModelRun run)
    {
        var space = state.Namespaces[signal.Namespace];
        return run.Saved?.Signals.GetValueOrDefault(signal.Name) switch
        {
            _ when IsAwaited(run, signal.Name) => ResultCode.Done,
            [] => ResultCode.SignalTimedOut,
            { } first => signal.Value.Span.SequenceEqual(first) ? ResultCode.Duplicate : ResultCode.AlreadySignalled,
            _ when space.UsageOf(state).Bytes + signal.Value.Length > space.Limits.PayloadBytes =>
                ResultCode.PayloadQuota,
            _ => ResultCode.Done,
        };
    }
}
