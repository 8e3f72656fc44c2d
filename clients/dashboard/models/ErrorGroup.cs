using Sched.Sdk;
using Sched.V1;
using JobState = Sched.Sdk.JobState;

namespace Sched.Dashboard;

/// <summary>Jobs with the same error, and how many of them are in each state.</summary>
/// <param name="Error">
/// The error and its job counts. The queue or type field is empty if the jobs span several queues or types.
/// </param>
/// <param name="Where">
/// The job type, queue and keys, such as <c>send-mail in mail (key 'acme')</c> or <c>send-mail in 3 queues</c>.
/// </param>
public sealed record ErrorGroup(JobErrors Error, string Where)
{
    public long Dead => Error.States.GetValueOrDefault(JobState.Dead);

    public long Unknown => Error.States.GetValueOrDefault(JobState.Unknown);

    /// <summary>The number of jobs that missed their start deadline. They cannot be requeued.</summary>
    public long Expired => Error.States.GetValueOrDefault(JobState.Expired);

    /// <summary>The number of jobs that will be retried automatically.</summary>
    public long Again => Error.Count - Dead - Unknown - Expired;

    /// <summary>Whether a requeue is the likely remedy: no job is retrying, and some ran out of attempts.</summary>
    public bool SuggestsRequeue => Again == 0 && Error.FailedPermanently < Dead;

    /// <summary>A summary by state, such as <c>61 retrying, 22 dead, 3 unknown</c>.</summary>
    public string Fate => Error.FailedPermanently == Error.Count ? "All dead, non-retryable"
        : Dead == Error.Count ? "All dead"
        : string.Join(", ", new[] { (Again, "retrying"), (Dead, "dead"), (Unknown, "unknown"), (Expired, "expired") }
            .Where(static part => part.Item1 > 0)
            .Select(static part => $"{NumberText.Count(part.Item1)} {part.Item2}"));

    /// <summary>Groups errors by fingerprint across queues, preserving their order.</summary>
    public static List<ErrorGroup> Join(IEnumerable<V1.ErrorGroup> errors) =>
        [.. errors.GroupBy(static error => error.Fingerprint).Select(static alike => Join([.. alike]))];

    private static ErrorGroup Join(V1.ErrorGroup[] alike)
    {
        var types = alike.Select(static error => error.Type).Distinct().ToArray();
        var queues = alike.Select(static error => error.Queue).Distinct().ToArray();
        var all = new V1.ErrorGroup(alike.MaxBy(static error => error.LastAt.ToDateTimeOffset())!)
        {
            Type = types is [var type] ? type : "",
            Queue = queues is [var queue] ? queue : "",
            Count = alike.Sum(static error => error.Count),
            FailedPermanently = alike.Sum(static error => error.FailedPermanently),
            FirstAt = alike.MinBy(static error => error.FirstAt.ToDateTimeOffset())!.FirstAt,
        };
        all.States.Clear();
        all.States.Add(alike.SelectMany(static error => error.States).GroupBy(static state => state.State)
            .Select(static some => new StateCount { State = some.Key, Count = some.Sum(static state => state.Count) }));
        all.Keys.Clear();
        all.Keys.Add(alike.SelectMany(static error => error.Keys).Distinct());
        var label = (all.Type.Length > 0 ? all.Type : NumberText.Count(types.Length, "type")) + " in "
            + (all.Queue.Length > 0 ? all.Queue : NumberText.Count(queues.Length, "queue"));
        return new ErrorGroup(new JobErrors(all), KeyText.AppendTo(label, all.Keys));
    }
}
