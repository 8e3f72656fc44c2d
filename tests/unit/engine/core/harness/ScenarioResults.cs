using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Formats the engine's results for scenarios.</summary>
internal static class ScenarioResults
{
    public static string Of(Command[] commands, Result[] results, Effects effects)
    {
        var text = new StringBuilder();
        for (var i = 0; i < commands.Length; i++)
        {
            Write(text, Lines(commands[i], results[i]));
        }

        Write(text, effects.GrantedLeases.SelectMany(Lines));
        Write(text, effects.LeaseNotices.Select(notice =>
            $"tell session {notice.SessionNumber}: run {notice.RunSeq} with token {notice.Token} "
            + $"is {Word(notice.Kind)}"));
        Write(text, effects.ClosedSessions.Select(session => $"session {session} is closed"));
        Write(text, effects.PausedQueues.Select(queue => $"leases of queue {queue} are wanted back"));
        Write(text, effects.FollowUpsToSubmit.Select(Line));
        return text.ToString();
    }

    /// <summary>The output of <c>look</c>: the time and all runs.</summary>
    public static string OfLook(ModelCheckedEngine engine)
    {
        var nextMs = engine.Engine.DueRunQueries.NextDueMs;
        var next = nextMs == long.MaxValue ? "never" : $"{nextMs}";
        var text = new StringBuilder();
        Write(text, [$"clock {engine.Engine.Clock.NowMs}, wheel {engine.Engine.Clock.WheelTimeMs}, next {next}"]);
        Write(text, engine.State.Runs.Keys
            .GroupBy(engine.StateOf)
            .OrderBy(state => state.Key)
            .Select(state => $"{Word(state.Key)}: {Spans([.. state.Order()])}"));
        return text.ToString();
    }

    /// <summary>The output of <c>schedule</c>: its state and its recent runs.</summary>
    public static string OfSchedule(ModelCheckedEngine engine, string name)
    {
        var view = engine.Engine.Schedules.Find(engine.State.Schedules[("default", name)].Seq)!;
        var text = new StringBuilder();
        var armed = view.UpcomingOccurrences.Count == 0
            ? "nothing"
            : string.Join(" and ", view.UpcomingOccurrences.Select(next => next.DueMs));
        var late = view.LateSinceMs is { } sinceMs ? $", late since {sinceMs}" : "";
        Write(text, [
            $"known to {view.PlannedUntilMs}, next {armed}, {view.LiveRunSeqs.Count} running, "
            + $"{view.WaitingOccurrenceCount} waiting{late}"]);
        Write(text, engine.Engine.SchedulePlanning.ListUnplanned(int.MaxValue)
            .Where(needed => needed.ScheduleSeq == view.Seq && view.HasFixedDelay)
            .Select(static needed => $"needs a plan; the last run finished at {needed.LastRunFinishedAtMs}"));
        Write(text, engine.Engine.SchedulePlanning.ListUnplanned(int.MaxValue)
            .Where(needed => needed.ScheduleSeq == view.Seq)
            .SelectMany(static needed => needed.FiredRanges)
            .Select(static range => $"passes over {range.FromMs} to {range.ToMs}"));
        Write(text, view.RecentRuns.Reverse().Select(line =>
            $"{(line.Count == 1
                ? $"{line.FirstFireTimeMs}"
                : $"{line.FirstFireTimeMs} to {line.LastFireTimeMs}, {line.Count} occurrences")}: "
            + $"{Word(line.Outcome)}{(line.RunSeq == 0 ? "" : $" as run {line.RunSeq}")}"
            + $"{(line.FinalRunState == RunState.None
                ? ""
                : $", {Word(line.FinalRunState)} after {line.RunDurationMs} ms")}"));
        return text.ToString();
    }

    /// <summary>The output of <c>changes</c>: the changes of a schedule, the newest first.</summary>
    public static string OfChanges(ModelCheckedEngine engine, string name)
    {
        var text = new StringBuilder();
        foreach (var seq in engine.Engine.Schedules.ListChangeSeqs(1, Encoding.UTF8.GetBytes(name)))
        {
            var record = engine.RecordOf(seq);
            var change = record.RecordedChange!;
            var author = change.Author.Name.Length == 0 ? "itself" : change.Author.Name;
            Write(text, [
                $"{seq} at {record.SubmittedMs}: {Word(change.Kind)} by {author}, "
                + $"{(change.PreviousRevision == 0 ? "new" : $"was {change.PreviousRevision}")}"
                + $"{(change.WasPaused ? ", paused" : "")}"]);
        }

        return text.Length == 0 ? "  none\n" : text.ToString();
    }

    /// <summary>The output of <c>audit</c>: the audit events, newest first.</summary>
    public static string OfAudit(JobEngine engine)
    {
        var text = new StringBuilder();
        Write(text, engine.Cluster.ListAuditEvents("", long.MaxValue, int.MaxValue).Select(static row =>
            $"{row.OccurredAtMs} {row.Caller}: {Word(row.Action)} {row.Namespace} {string.Join(", ", row.ObjectNames)}"
            + (row.ChangedJobCount > 0 ? $" ({row.ChangedJobCount} jobs)" : "")
            + $"{Settings(", was", row.OldSettings)}{Settings(", now", row.NewSettings)}"));
        return text.ToString();
    }

    /// <summary>The output of <c>batch</c>: its stage, and its jobs by outcome.</summary>
    public static string OfBatch(JobEngine engine, string name) => engine.Batches.Find(1, name) is not { } batch
        ? "  none\n"
        : $"  {Word(batch.Stage)}{(batch.HasFailed ? ", failed" : "")}: {batch.JobCount} jobs" + string.Concat(
            batch.FinishedCountsByState.Select(
                static (count, state) => count == 0 ? "" : $", {count} {Word((RunState)state)}")) + "\n";

    /// <summary>The output of <c>bulk</c>: the state of a bulk operation, and its changed and rejected jobs.</summary>
    public static string OfBulkOperation(JobEngine engine, string id) =>
        engine.BulkOperations.RetainedOperations.SingleOrDefault(bulk => bulk.StartCommand.Id == id) is not { } found
            ? "  none\n"
            : $"  {Word(found.State)}: {found.ChangedJobCount} changed"
                + $"{string.Concat(found.Rejections.Select(static each => $", {each.Count} {Word(each.Code)}"))}\n";

    /// <summary>The output of <c>owed</c>: the follow-ups that a leader must submit.</summary>
    public static string OfOwed(JobEngine engine)
    {
        var text = new StringBuilder();
        Write(text, engine.History.ListPendingFollowUps(100).Select(Line));
        return text.Length == 0 ? "  none\n" : text.ToString();
    }

    private static string Line(FollowUp owed) =>
        $"owed: {Word(owed.Kind)} of run {owed.ParentSeq}, end {owed.OutcomeNumber}";

    private static string Settings(string word, AuditSetting[] settings) => settings.Length == 0
        ? ""
        : $"{word} {string.Join(", ", settings.Select(static setting => $"{setting.Name} {setting.Value}"))}";

    private static IEnumerable<string> Lines(Command command, Result result)
    {
        if (result.Items.Length > 0)
        {
            return Folded(result.Items);
        }

        var number = command switch
        {
            StepTime or RewindTime => $", clock at {result.ReturnValue}",
            AdvanceTime => $", wheel at {result.ReturnValue}",
            OpenSession => $", session {result.ReturnValue}",
            GrantLeases => $", {result.ReturnValue} granted",
            ClaimScheduleSet => result.ReturnValue == 1 ? ", it decides" : ", it does not decide",
            CreateToken => $", token {result.ReturnValue}",
            RevokeTokens => $", {result.ReturnValue} revoked",
            ExpireSession when result.Code == ResultCode.Partial => $", {result.ReturnValue} still held",
            _ => "",
        };
        return [$"{Word(result.Code)}{number}", .. Folded(result.RejectedAcks)];
    }

    // Merges equal results of adjacent runs: "done, runs 1-1000 ready".
    private static IEnumerable<string> Folded(IEnumerable<ItemResult> answers) =>
        Fold(answers.ToList(), result => result.RunSeq, result => result with { RunSeq = 0, Token = default }, Line);

    private static IEnumerable<string> Lines(LeaseBlock block) =>
        Fold(block.Runs, run => run.Seq, run => run with { Seq = 0 }, (first, last) =>
        {
            var at = Array.IndexOf(block.Runs, first);
            var count = (int)(last.Seq - first.Seq);
            var token = block.FirstToken.Value + at;
            return $"session {block.Session} gets {Span("run", first.Seq, last.Seq)}: "
                + $"{Span("token", token, token + count)}, attempt {first.Attempt}, ready since {first.ReadyAtMs}";
        });

    private static IEnumerable<string> Fold<T>(
        IReadOnlyList<T> items, Func<T, long> seq, Func<T, object> likeness, Func<T, T, string> line)
    {
        for (var first = 0; first < items.Count;)
        {
            var last = first;
            while (last + 1 < items.Count
                && seq(items[last + 1]) == seq(items[last]) + 1
                && likeness(items[last + 1]).Equals(likeness(items[last])))
            {
                last++;
            }

            yield return line(items[first], items[last]);
            first = last + 1;
        }
    }

    private static string Line(ItemResult first, ItemResult last)
    {
        var state = first.State == RunState.None ? "" : $" {Word(first.State)}";
        var isCancelling = first.IsCancelling ? ", cancelling" : "";
        var run = first.RunSeq == 0 ? "" : $", {Span("run", first.RunSeq, last.RunSeq)}{state}{isCancelling}";
        return $"{Word(first.Code)}{run}";
    }

    private static void Write(StringBuilder text, IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            text.Append("  ").Append(line).Append('\n');
        }
    }

    private static string Span(string what, long first, long last) =>
        first == last ? $"{what} {first}" : $"{what}s {first}-{last}";

    // "AlreadyAcked" becomes "already acked".
    private static string Word<T>(T value)
        where T : struct, Enum =>
        string.Concat($"{value}".Select(letter => char.IsUpper(letter) ? $" {letter}" : $"{letter}"))
            .Trim()
            .ToLowerInvariant();

    // Collapses consecutive numbers into ranges: "1-300, 302".
    private static string Spans(long[] seqs)
    {
        var spans = new List<(long First, long Last)>();
        foreach (var seq in seqs)
        {
            if (spans.Count > 0 && spans[^1].Last == seq - 1)
            {
                spans[^1] = (spans[^1].First, seq);
            }
            else
            {
                spans.Add((seq, seq));
            }
        }

        return string.Join(
            ", ", spans.Select(span => span.First == span.Last ? $"{span.First}" : $"{span.First}-{span.Last}"));
    }
}
