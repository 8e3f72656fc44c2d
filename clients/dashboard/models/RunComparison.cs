using System.Text;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>A field's values in the last successful run and in the failed run.</summary>
public sealed record ComparedField(string Name, string Good, string Bad)
{
    public bool IsDifferent => Good != Bad;
}

/// <summary>Compares a failed job with the last successful job before it.</summary>
/// <param name="Bad">The failed job.</param>
/// <param name="Good">
/// The last successful job of the same schedule, or of the same type and queue; null if the history contains none.
/// </param>
public sealed record RunComparison(JobInfo Bad, JobInfo? Good)
{
    /// <summary>Whether the search for a successful run has stopped before the oldest job.</summary>
    public bool IsSearchUnfinished { get; private init; }

    /// <summary>Fields that are expected to differ after a failure, such as attempts and duration.</summary>
    public IReadOnlyList<ComparedField> Ends { get; private init; } = [];

    /// <summary>Single-line fields that may explain the failure.</summary>
    public IReadOnlyList<ComparedField> Causes { get; private init; } = [];

    /// <summary>The definition, payload and output, shown as diffs.</summary>
    public IReadOnlyList<ComparedField> Texts { get; private init; } = [];

    public static async Task<RunComparison> ReadAsync(PageContext view, string id)
    {
        ArgumentNullException.ThrowIfNull(view);
        var bad = await view.Client.GetAsync(id);
        var filter = new JobFilter { States = [JobState.Succeeded], Until = bad.FailedAt ?? bad.FinishedAt };
        filter = bad.Schedule.Length > 0
            ? filter with { Schedule = bad.Schedule }
            : filter with { Type = bad.Type, Queue = bad.Queue };
        var found = await JobList.ReadAsync(view, filter, "", rowsMax: 1);
        if (found.Jobs is not [var last])
        {
            return new RunComparison(bad, null) { IsSearchUnfinished = found.IsUnfinished };
        }

        var good = await view.Client.GetAsync(last.Id);
        return new RunComparison(bad, good)
        {
            Ends =
            [
                Of("Attempts", static job => NumberText.Count(job.Attempts)),
                Of("Took", static job => job is { LeasedAt: { } start, FinishedAt: { } end }
                    ? DurationFormat.Short(end - start)
                    : "unknown"),
            ],
            Causes =
            [
                Of("Worker", static job => job.Worker),
                Of("Worker version", static job => job.WorkerVersion),
                Of("Queue", static job => job.Queue),
            ],
            Texts = await ReadTextsAsync(view, good, bad),
        };

        ComparedField Of(string name, Func<JobInfo, string> textOf) => new(name, textOf(good), textOf(bad));
    }

    /// <summary>Formats the comparison as plain text, for pasting into a bug report.</summary>
    public string ToText(string title, string sentence)
    {
        var text = new StringBuilder($"{title}\n{sentence}\n\n");
        foreach (var (name, good, bad) in Causes.Concat(Ends))
        {
            text.Append(good == bad ? $"{name}: {bad}\n" : $"{name}: {bad}, but {good} when it succeeded\n");
        }

        foreach (var (name, good, bad) in Texts.Where(static each => each.IsDifferent))
        {
            Add($"{name} when it succeeded", LineDiff.Of(good, bad));
            Add($"{name} when it failed", LineDiff.Of(bad, good));
        }

        return text.Append($"\nError:\n{Bad.Error}\n\nJob {Bad.Id}\n").ToString();

        void Add(string name, IReadOnlyList<DiffLine> lines)
        {
            text.Append($"\n{name}:\n");
            foreach (var line in lines)
            {
                var mark = line.Kind switch { LineKind.Only => "!", LineKind.LeftOut => "…", _ => " " };
                text.Append($"{mark} {line.Text}\n");
            }
        }
    }

    private static async Task<IReadOnlyList<ComparedField>> ReadTextsAsync(PageContext view, JobInfo good, JobInfo bad)
    {
        var texts = new List<ComparedField>();
        var changes = bad.Schedule.Length == 0
            ? []
            : await view.Client.Schedules.ListChangesAsync(bad.Schedule).ToListAsync();
        var (before, after) = (DefinitionOf(good, changes), DefinitionOf(bad, changes));
        if (before is not null && after is not null)
        {
            texts.Add(new ComparedField("Definition", TextOf(before), TextOf(after)));
        }

        // Long payloads are deleted once a job succeeds, so fall back to the payload in the schedule definition.
        var (first, second) = (InputOf(good, before), InputOf(bad, after));
        if (first.Length > 0 && second.Length > 0)
        {
            texts.Add(new ComparedField("Payload", first, second));
        }

        if (view.CanChange)
        {
            texts.Add(new ComparedField(
                "Output", await AttemptOutput.ReadAsync(view.Client, good.Id),
                await AttemptOutput.ReadAsync(view.Client, bad.Id)));
        }

        return texts;
    }

    /// <summary>
    /// Returns the schedule definition that was in effect when a run fired, or null if it is unknown.
    /// </summary>
    /// <param name="run">The run.</param>
    /// <param name="changes">All changes of its schedule, the newest first.</param>
    private static ScheduleRequest? DefinitionOf(JobInfo run, List<ScheduleChange> changes) =>
        changes.FindLast(change => change.Before is not null && change.At > run.ScheduledFireTime)?.Before
        ?? changes.Find(static change => change.After is not null)?.After;

    private static string TextOf(ScheduleRequest definition) => string.Join('\n', ScheduleProperties.Of(definition)
        .Where(static fact => fact.Name != "Payload").Select(static fact => $"{fact.Name}: {fact.Text}"));

    private static string InputOf(JobInfo run, ScheduleRequest? definition) =>
        Dashboard.UserText.Readable(
            run.Payload.IsEmpty && definition is not null ? definition.Job.Payload : run.Payload);
}
