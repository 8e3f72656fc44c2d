using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Every signal has its own number, and a wait that has timed out returns 0.</summary>
internal static class SignalRules
{
    public static IEnumerable<Finding> OneAnswer(Observations seen) =>
        from sent in seen.History.Calls.Where(static call => call.Request is SignalJobRequest)
            .GroupBy(static call => ((SignalJobRequest)call.Request).Id)
        let job = seen.Find(sent.Key)!
        where !job.StartOvers.Any()
        from message in CheckAnswers(job, [.. sent])
        select new Finding(
            $"The wait of {job.Id} {message}",
            job.Describe().Concat(sent.Select(static call => (call.Start, call.Describe(ValueOf(call))))));

    public static IEnumerable<Finding> NotEarly(Observations seen) =>
        from job in seen.Jobs
        from stage in job.Stages.Index()
        where stage.Item.Sleeps || stage.Item.AwaitsSignal
        let calls = job.CallsOf(stage.Index).Select(static call => call.Stage).ToArray()
        from call in calls
        where call is { Values: [0] }
        let start = calls.Min(static each => each.Start)
        where call.End - start + (2 * seen.History.ClockTolerance) < TimeSpan.FromMilliseconds(stage.Item.Ms)
            && !seen.Clocks.WereWrong(start, call.End)
            && !job.Changes.Exists(change => change.Kind == ChangeKind.Reschedule && change.Start < call.End)
        select new Finding($"The step {Stage.NameOf(stage.Index)} of {job.Id} ended after {call.End - start}.", job);

    private static IEnumerable<string> CheckAnswers(JobHistory job, Call[] sent)
    {
        var index = Array.FindIndex(job.Stages, static stage => stage.AwaitsSignal);
        long[] returned = [.. job.CallsOf(index).SelectMany(static call => call.Stage.Values ?? []).Distinct()];
        long[] accepted = [.. sent.Where(static call => call.Response is not null).Select(ValueOf).Distinct()];
        if (returned.Union(accepted).Count() > 1)
        {
            yield return $"returned [{string.Join(',', returned)}], and accepted [{string.Join(',', accepted)}].";
        }

        foreach (var value in returned.Union(accepted).Where(static value => value != 0))
        {
            // A repeat is recognized for an hour after the job has finished, and a round lasts minutes.
            var calls = Array.FindAll(sent, call => ValueOf(call) == value);
            if (calls.Length == 0 || calls.Any(call => call.Reply.Rejection == Sdk.ErrorReasons.SignalTooLate))
            {
                yield return $"got {value}, which was not sent, or whose sender was told that it was too late.";
            }
        }

        if (job.Final is { WaitsForSignal.Length: > 0 }
            && sent.Any(call => call.Response is not null && call.End < job.FinalRead!.Start))
        {
            yield return "has not ended, although its signal was accepted.";
        }
    }

    private static long ValueOf(Call call) =>
        PaddedNumber.Parse(((SignalJobRequest)call.Request).Value.ToStringUtf8().Trim('"'));
}
