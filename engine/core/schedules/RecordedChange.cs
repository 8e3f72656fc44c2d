namespace Sched.Engine;

/// <summary>The part of a record that describes who changed a schedule, and how.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Author">Who requested it.</param>
/// <param name="PreviousRevision">The previous revision; 0 if the schedule did not exist.</param>
/// <param name="WasPaused">Whether the schedule was paused before.</param>
public sealed record RecordedChange(ScheduleChangeKind Kind, ChangeAuthor Author, long PreviousRevision, bool WasPaused)
{
    /// <summary>The note of the pause that the change begins or ends: <see cref="ChangeSchedules.Note"/>.</summary>
    public string PauseNote { get; init; } = "";
}

/// <summary>Who requested a change.</summary>
/// <param name="Name">A display name; empty if the engine itself changed the schedule.</param>
/// <param name="RequestId">
/// The client's request ID; 0 for none. After a lost response, it lets the retrying client recognize its own change.
/// </param>
public readonly record struct ChangeAuthor(string Name, long RequestId = 0);

public enum ScheduleChangeKind : byte
{
    /// <summary>The schedule was created or got a new definition.</summary>
    Put = 1,

    Pause = 2,
    Resume = 3,
    Delete = 4,
}
