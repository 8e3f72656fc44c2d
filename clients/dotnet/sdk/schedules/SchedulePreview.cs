namespace Sched.Sdk;

/// <summary>When a schedule would fire.</summary>
/// <param name="Description">A sentence for users, such as <c>every day at 02:30, Europe/Berlin</c>.</param>
/// <param name="Next">Up to ten upcoming occurrences.</param>
public sealed record SchedulePreview(string Description, IReadOnlyList<UpcomingOccurrence> Next);
