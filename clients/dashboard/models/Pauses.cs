using Sched.V1;

namespace Sched.Dashboard;

/// <summary>Describes the pauses of a queue or a fairness key.</summary>
public static class Pauses
{
    /// <summary>Whether an operator has paused, so that the main button resumes.</summary>
    public static bool HasOperator(IEnumerable<Pause> pauses) =>
        pauses.Any(static pause => pause.Source == PauseSource.Operator);

    /// <summary>A key's own pauses, without those of its queue.</summary>
    public static IReadOnlyList<Pause> OfKey(KeySettings key) =>
        [.. key.Pauses.Where(static pause => pause.Key.Length > 0)];

    /// <summary>The pauses in one sentence: <c>Paused by an application until 09:51: “Unpaid”</c>.</summary>
    public static string Summary(IReadOnlyList<Pause> pauses, Clock clock)
    {
        var who = pauses is [{ Source: PauseSource.Operator, Until: null }]
            ? ""
            : $" {string.Join(", and ", pauses.Select(pause => PauseDescriber.Of(pause, clock.Format)))}";
        return pauses is [{ Note.Length: > 0 } only] ? $"Paused{who}: “{only.Note}”" : $"Paused{who}.";
    }
}
