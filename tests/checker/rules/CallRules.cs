using Sched.Engine;
using Sched.Tests.Checker.History;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Compares client responses with the log. Every response must match a log entry that was committed between the request
/// and the response (A3), and these entries must be in the real-time order of the requests (A4). Every read must return
/// a state that existed during the request (A5). No acknowledged job may be lost (P1).
/// </summary>
internal sealed class CallRules(JobTable jobs, Counts counts)
{
    private readonly Dictionary<long, CallStartState> _calls = [];
    private long _revision;
    private long _lastIndex;
    private long _clockMs;

    /// <summary>Records the index and clock of the last applied entry.</summary>
    public void Advance(long index, long clockMs) => (_lastIndex, _clockMs) = (index, clockMs);

    public void Check(CallStarted call)
    {
        _calls.Add(call.Call, new CallStartState(_revision, _lastIndex, call.Content));
        if (call.Submits is { } job)
        {
            jobs[job].Ask(call.DueAt ?? 0);
        }
    }

    public void Check(SubmitCompleted answer)
    {
        var before = End(answer.Call, answer.Revision);
        var job = jobs[answer.Job];
        var index = job.Submits.FindLast(submit =>
            submit.Code == answer.Code && (answer.Revision == 0 || submit.Index == answer.Revision)).Index;
        Rule.Hold("P1", index > 0, $"{answer} stands in no entry.");
        Rule.Hold("A4", before.IsBefore(index), $"{answer} is of {index}, but began after {before}.");
        if (answer.Code is ResultCode.Done or ResultCode.Duplicate)
        {
            job.IsAcknowledged = true;
            if (job.Run is { } run)
            {
                run.Content ??= before.Content;
                var isSame = run.Content == before.Content;
                Rule.Hold("P6", isSame, $"{answer} for {before.Content}, and it is {run.Content}.");
            }
        }
    }

    public void Check(CancelCompleted answer)
    {
        var before = End(answer.Call, revision: 0);
        var index = jobs[answer.Job].Cancels.FindLast(cancel =>
            cancel.Code == answer.Code && (answer.State == RunState.None || cancel.State == answer.State)).Index;
        Rule.Hold("A3", index > 0, $"{answer} stands in no entry.");
        Rule.Hold("A4", before.IsBefore(index), $"{answer} is of {index}, but began after {before}.");
        counts.Cancels += answer.Code == ResultCode.Done ? 1 : 0;
    }

    public void Check(ChangeCompleted answer)
    {
        var before = End(answer.Call, revision: 0);
        var index = jobs[answer.Job].Changes.FindLast(change =>
            change.Code == answer.Code && (answer.State == RunState.None || change.State == answer.State)).Index;
        Rule.Hold("A3", index > 0, $"{answer} stands in no entry.");
        Rule.Hold("A4", before.IsBefore(index), $"{answer} is of {index}, but began after {before}.");
        counts.Changes += answer.Code == ResultCode.Done ? 1 : 0;
    }

    public void Check(JobRead read)
    {
        var before = End(read.Call, read.Revision);
        counts.Reads++;
        CheckRevision(read, read.Revision, before);
        var isSo = jobs[read.Job].Was(read.State, before.Index, _clockMs);
        Rule.Hold(read.State == RunState.None ? "P1" : "A5", isSo, $"{read}, which was not so after {before.Index}.");
    }

    /// <summary>
    /// The list must include every job that was unfinished for the whole request, and only jobs that were unfinished at
    /// some point during it.
    /// </summary>
    public void Check(JobsListed list)
    {
        var before = End(list.Call, list.Revision);
        counts.Lists++;
        CheckRevision(list, list.Revision, before);
        foreach (var (name, state) in list.Jobs)
        {
            var isSo = jobs[name].Was(state, before.Index, _clockMs);
            Rule.Hold("A5", isSo, $"{name} was listed as {state}, which it was not after {before.Index}.");
        }

        var listed = list.Jobs.Select(static each => each.Job).ToHashSet(StringComparer.Ordinal);
        var queue = jobs.QueueOf(list.Queue);
        foreach (var job in jobs.Jobs.Where(job => job.Run?.Queue == queue))
        {
            var wasThere = job.IsLiveSince(before.Index) && job.Run!.InQueueSince <= before.Index;
            var isMissed = wasThere && !listed.Contains(job.Name);
            Rule.Hold("A5", !isMissed, $"{job.Run} has been live since {before.Index} and was not listed.");
        }
    }

    public void Check(QueuesListed listed)
    {
        CheckRevision(listed, listed.Revision, End(listed.Call, listed.Revision));
        counts.Lists++;
    }

    /// <summary>Checks the final state: all jobs, including every acknowledged job, have finished.</summary>
    public void CheckRest()
    {
        foreach (var job in jobs.Jobs)
        {
            var hasEnded = job.Run is { } run ? !run.IsLive : !job.IsAcknowledged || job.IsForgotten;
            Rule.Hold("P1", hasEnded, $"Job {job.Name} was submitted and has no end: {job.Run}.");
        }
    }

    private static void CheckRevision(Event answer, long revision, CallStartState before) => Rule.Hold(
        "A5", revision == 0 || revision >= before.Revision, $"{answer} came after {before.Revision} was known.");

    private CallStartState End(long call, long revision)
    {
        var isOpen = _calls.Remove(call, out var before);
        Rule.Hold("A3", isOpen, $"Call {call} was answered and is not open.");
        _revision = Math.Max(_revision, revision);
        return before;
    }

    /// <summary>
    /// The state when a request started: the highest revision reported to any client, and the index of the last applied
    /// entry.
    /// </summary>
    private readonly record struct CallStartState(long Revision, long Index, string? Content)
    {
        public bool IsBefore(long index) => index > Revision && index > Index;
    }
}
