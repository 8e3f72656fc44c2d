using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>The part of a history that concerns one schedule name.</summary>
internal sealed class ScheduleHistory(string name)
{
    private readonly SortedDictionary<long, ScheduleChange> _changes = [];

    public string Name => name;

    /// <summary>The puts, pauses, resumes, deletes and reverts.</summary>
    public List<Call> Calls { get; } = [];

    /// <summary>The last GetSchedule call with a definite reply.</summary>
    public Call? FinalRead { get; set; }

    public Schedule? Final => (Schedule?)FinalRead?.Response;

    /// <summary>Every change that a listing returned, oldest first.</summary>
    public IEnumerable<ScheduleChange> Changes => _changes.Values;

    /// <summary>The schedule's jobs, including triggered ones.</summary>
    public List<JobHistory> Jobs { get; } = [];

    /// <summary>The jobs that occurrences started.</summary>
    public IEnumerable<JobHistory> Occurrences =>
        Jobs.Where(job => !job.Id.StartsWith($"{name}/trigger-", StringComparison.Ordinal));

    /// <summary>The number that the workload gave to the definition that this job belongs to.</summary>
    public static string DefinitionOf(JobSpec? job) => job?.Labels.GetValueOrDefault(Labels.Definition) ?? "";

    public static DateTimeOffset FireTimeOf(JobHistory job) => job.Final!.ScheduledFireTime.ToDateTimeOffset();

    public void Add(ScheduleChange change) => _changes.TryAdd(Convert.ToInt64(change.Change, 16), change);

    public IEnumerable<Call> PutsWith(params Overlap[] policies) => Calls.Where(call =>
        call.Request is PutSchedulesRequest { Schedules: [{ Schedule.Policy: { } policy }] }
        && policies.Contains(policy.Overlap));

    public long TotalOf(params OccurrenceOutcome[] outcomes) =>
        Final!.Totals.Where(total => outcomes.Contains(total.Outcome)).Sum(static total => total.Count);

    /// <summary>The changes, with their times.</summary>
    public IEnumerable<(DateTimeOffset At, string Text)> Describe() => Changes.Select(change => (
        change.At.ToDateTimeOffset(),
        $"{name}: {change.Kind} {DefinitionOf(change.After?.Job)} {change.After?.Times} {change.After?.Policy}"));
}
