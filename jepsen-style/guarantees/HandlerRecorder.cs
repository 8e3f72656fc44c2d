using System.Globalization;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>Adds a worker to a history, and then the lines that its driver prints about its handlers.</summary>
internal sealed class HandlerRecorder(History history, WorkerProcess worker)
{
    private readonly Dictionary<long, HandlerRun> _runs = [];
    private readonly WorkerProcess _worker = history.AddWorker(worker);

    public void Record(string line)
    {
        switch (line.Split(' '))
        {
            case ["start", var token, var at, var attempt, var queue, var id]:
                _runs[NumberOf(token)] = history.AddRun(
                    new HandlerRun(_worker, id, queue, NumberOf(token), (int)NumberOf(attempt), TimeOf(at)));
                break;
            case ["state", var token, var received]:
                _runs[NumberOf(token)].ReceivedSave = NumberOf(received);
                break;
            case ["saved", var token, var sent]:
                _runs[NumberOf(token)].AcceptedSaveSent = TimeOf(sent);
                break;
            case ["stage", var token, var at]:
                _runs[NumberOf(token)].Stages.Add(new StageRun(TimeOf(at)));
                break;
            case ["ran", var token]:
                StageOf(token).HasRun = true;
                break;
            case ["returned", var token, var at, .. var values]:
                (StageOf(token).Values, StageOf(token).End) = (Array.ConvertAll(values, NumberOf), TimeOf(at));
                break;
            case ["child-failed", var token]:
                StageOf(token).HasFailedChild = true;
                break;
            case ["stage-rejected", var token, var reason]:
                StageOf(token).Rejection = reason;
                break;
            case ["end", var token, var at, var outcome]:
                var run = _runs[NumberOf(token)];
                (run.End, run.Outcome) = (TimeOf(at), Enum.Parse<HandlerOutcome>(outcome));
                break;
            case ["accepted", var token, var at]:
                _runs[NumberOf(token)].SuccessAccepted = TimeOf(at);
                break;
            case ["rejected", var token, var reason]:
                _runs.GetValueOrDefault(NumberOf(token))?.AckRejection = reason;
                break;
        }
    }

    private StageRun StageOf(string token) => _runs[NumberOf(token)].Stages[^1];

    private static DateTimeOffset TimeOf(string unixMs) =>
        DateTimeOffset.UnixEpoch.AddMilliseconds(double.Parse(unixMs, CultureInfo.InvariantCulture));

    private static long NumberOf(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
