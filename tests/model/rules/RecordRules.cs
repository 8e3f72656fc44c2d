using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for the records that a log entry writes to the store: one job record per submitted job, a name record if the
/// job has a client ID, and one outcome record per finished run.
/// </summary>
internal sealed class RecordRules(ModelState state, IJobStore store)
{
    private readonly List<ModelRun> _submitted = [];
    private readonly List<NumberedEnd> _ends = [];
    private readonly List<(ModelSchedule Schedule, long Revision, ScheduleSpec Spec)> _revised = [];

    public void Submitted(ModelRun run) => _submitted.Add(run);

    public void Revised(ModelSchedule schedule) => _revised.Add((schedule, schedule.Revision, schedule.Spec));

    /// <summary>Assigns sequence numbers to a command's outcomes, in the order that the engine chose.</summary>
    public void NumberOutcomes()
    {
        if (state.Finished.Count == 0)
        {
            return;
        }

        var firstInCluster = state.LastOutcome + 1;
        state.LastOutcome += state.Finished.Count;

        // The exact numbers are read at the end of the entry. Until then, this orders the outcomes among its commands.
        state.Finished.ForEach(run => run.NumberInCluster = state.LastOutcome);
        foreach (var queue in state.Finished.GroupBy(run => run.Queue))
        {
            var firstInQueue = queue.Key.LastOutcome + 1;
            queue.Key.LastOutcome += queue.Count();
            _ends.AddRange(queue.Select(run => new NumberedEnd(
                run, run.State, firstInCluster, state.LastOutcome, firstInQueue, queue.Key.LastOutcome)));
        }

        state.Finished.Clear();
    }

    public void CheckEntry(EngineFacts facts, EffectsReader effects)
    {
        foreach (var run in _submitted)
        {
            CheckJob(run);
        }

        // Check only the last outcome of each run, because the store shows only that one. A run that was requeued after
        // finishing has no visible outcome.
        var numbers = new HashSet<long>();
        foreach (var end in Enumerable.Reverse(_ends).DistinctBy(static end => end.Run))
        {
            if (!end.Run.IsLive)
            {
                CheckEnd(end, numbers);
                CheckKept(end, facts);
            }
        }

        foreach (var (schedule, revision, spec) in _revised)
        {
            CheckRevision(schedule, revision, in spec);
        }

        CheckAttempts();
        CheckOwed(effects);
        _revised.Clear();
        _submitted.Clear();
        _ends.Clear();
    }

    private void CheckAttempts()
    {
        foreach (var attempts in state.ChangedAttempts.GroupBy(attempt => attempt.Token))
        {
            var (expected, found) = (attempts.Last(), new AttemptRecord[1]);
            store.ReadAttempts([expected.Token], found);
            var matchesModel = found[0].ErrorMessage.Span.SequenceEqual(expected.ErrorMessage.Span)
                && found[0] with { ErrorMessage = default } == expected with { ErrorMessage = default };
            if (!matchesModel)
            {
                throw new ModelMismatchException($"{expected} was written as {found[0]}.");
            }
        }

        state.ChangedAttempts.Clear();
    }

    private void CheckOwed(EffectsReader effects)
    {
        var last = new List<FollowUp>();
        foreach (var (run, kind) in state.NewlyOwed)
        {
            if (ModelState.IsStillOwed(run, kind))
            {
                last.Add(new FollowUp(run.Seq, run.NumberInCluster, kind));
                state.Owed[(run.Seq, kind)] = run.NumberInCluster;
            }
        }

        last.AddRange(state.NewlyOwedByBatches);
        effects.ExpectFollowUps(state.NewlyOwed.Count + state.NewlyOwedByBatches.Count, last);
        state.NewlyOwed.Clear();
        state.NewlyOwedByBatches.Clear();
    }

    private void CheckJob(ModelRun run)
    {
        var job = new JobRecord[1];
        store.ReadJobs([run.Seq], job);
        var space = state.Namespaces[run.FirstQueue.Namespace];
        space.Number ??= job[0].NamespaceId;
        run.FirstQueue.Number ??= job[0].QueueId;
        var isAsSubmitted = job[0].Seq == run.Seq
            && Text(job[0].Id) == (run.HasClientId ? run.Id : "")
            && job[0].NamespaceId == space.Number
            && job[0].QueueId == run.FirstQueue.Number
            && job[0].Spec.StartDeadlineMs == run.Spec.Spec.StartDeadlineMs
            && Text(job[0].Spec.Unique?.Key ?? default) == Text(run.Spec.Spec.Unique?.Key ?? default)
            && job[0].Spec.Unique?.Scope == run.Spec.Spec.Unique?.Scope
            && job[0].Spec.OnSuccess.Span.SequenceEqual(run.Spec.Spec.OnSuccess.Span)
            && job[0].Spec.OnDead.Span.SequenceEqual(run.Spec.Spec.OnDead.Span)
            && job[0].Spec.After.Span.SequenceEqual(run.Spec.Spec.After.Span)
            && job[0].DueMs == run.DueMs
            && job[0].SubmittedMs == run.SubmittedMs
            && job[0].Spec.Priority == run.Priority
            && job[0].Spec.Policy == run.Spec.Spec.Policy
            && job[0].Spec.Key.Span.SequenceEqual(run.Spec.Spec.Key.Span)
            && job[0].Spec.Body.Span.SequenceEqual(run.Spec.Spec.Body.Span)
            && job[0].ScheduleTemplate is null
            && job[0].Occurrence?.ScheduleId == run.Schedule?.Seq
            && (run.Schedule is null || job[0].Occurrence?.FireTimeMs == run.FireTimeMs)
            && Text(job[0].Occurrence?.ScheduleName ?? default) == (run.Schedule?.Name ?? "");
        if (!isAsSubmitted)
        {
            throw new ModelMismatchException($"{run} was written as {job[0]}.");
        }

        if (run.HasClientId && space.RunsById[run.Id] == run)
        {
            CheckName(run, space.Number.Value);
        }
    }

    private void CheckRevision(ModelSchedule schedule, long revision, in ScheduleSpec spec)
    {
        var found = new JobRecord[1];
        store.ReadJobs([revision], found);
        var record = found[0];
        var isAsPut = record.Seq == revision
            && Text(record.Id) == schedule.Name
            && record.ScheduleTemplate is { } template
            && template.Policy == spec.Rules
            && template.Definition.Span.SequenceEqual(spec.Definition.Span)
            && record.Spec.Body.Span.SequenceEqual(spec.Job.Spec.Body.Span);
        if (!isAsPut)
        {
            throw new ModelMismatchException($"{schedule} was written as {record}.");
        }
    }

    private void CheckName(ModelRun run, uint namespaceNumber)
    {
        var name = new NameRecord[1];
        var key = ModelIds.KeyOf(state.HashKey, namespaceNumber, run.Id);
        store.ReadNames([key], name);
        var isAsSubmitted = name[0].JobSeq == run.Seq
            && name[0].ContentHash == run.Spec.ContentHash
            && Text(name[0].FullJobId) == ModelIds.KeptText(run.Id);
        if (!isAsSubmitted)
        {
            throw new ModelMismatchException($"The name of {run}, '{run.Id}', was written as {name[0]}.");
        }
    }

    private void CheckEnd(NumberedEnd end, HashSet<long> numbers)
    {
        var run = end.Run;
        var found = new OutcomeRecord[1];
        store.ReadOutcomes([run.Seq], found);
        var outcome = found[0];
        run.NumberInQueue = outcome.QueueOutcomeSeq;
        run.NumberInCluster = outcome.ClusterOutcomeSeq;

        // Learn the new queue's internal number from the first record that contains it.
        run.Queue.Number ??= outcome.QueueId;
        var isNumbered = outcome.ClusterOutcomeSeq >= end.FirstInCluster
            && outcome.ClusterOutcomeSeq <= end.LastInCluster
            && (state.FeatureLevel >= 3 && end.State is RunState.Dead or RunState.Unknown
                ? outcome.QueueOutcomeSeq == long.MaxValue
                : outcome.QueueOutcomeSeq >= end.FirstInQueue && outcome.QueueOutcomeSeq <= end.LastInQueue)
            && numbers.Add(outcome.ClusterOutcomeSeq);
        var matchesModel = outcome.Seq == run.Seq
            && outcome.State == end.State
            && outcome.QueueId == run.Queue.Number
            && outcome.FencingToken == run.Token
            && outcome.AckType == run.AckType
            && outcome.AttemptCount == run.Attempts
            && outcome.LeasedMs == run.LeasedMs
            && outcome.Session == run.Holder
            && outcome.DurationMs == run.RunMs
            && outcome.AttemptOutcome == run.End
            && outcome.LastAttemptToken == run.History.LastOrDefault().Token
            && outcome.FinishedMs == run.FinishedMs
            && outcome.ExpiresMs == (run.IsBlocking ? long.MaxValue : ModelState.ExpiresMs(run))
            && outcome.RetentionHours == (run.IsBlocking ? ushort.MaxValue : run.KeptHours)
            && outcome.IsDeleted == run.IsDeleted
            && outcome.HasChildren == run.HasChildren
            && outcome.ReplacedBySeq == run.ReplacedBy
            && outcome.MayHaveRunTwice == run.MayHaveRunTwice
            && outcome.ResultOrError.Span.SequenceEqual(run.Detail.Span);
        if (!isNumbered || !matchesModel)
        {
            throw new ModelMismatchException($"{run}, {end}, was written as {outcome}.");
        }
    }

    // A run's record must exist for at least an hour after it finishes.
    private static void CheckKept(NumberedEnd end, EngineFacts facts)
    {
        if (facts.HasDeadPayload(end.Run.Seq) != end.Run.KeepsPayload)
        {
            throw new ModelMismatchException(
                $"The payload of {end.Run} must {(end.Run.KeepsPayload ? "" : "not ")}be kept.");
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private sealed record NumberedEnd(
        ModelRun Run, RunState State, long FirstInCluster, long LastInCluster, long FirstInQueue, long LastInQueue);
}
