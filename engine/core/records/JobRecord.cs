using System.Text;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// A submitted job in the store. It is kept until the run has finished and its payload is no longer retained.
/// </summary>
public readonly record struct JobRecord
{
    public long Seq { get; init; }

    /// <summary>
    /// The client-supplied ID; empty if the ID is derived from the sequence number (<see cref="JobIds"/>).
    /// </summary>
    public ReadOnlyMemory<byte> Id { get; init; }

    public uint NamespaceId { get; init; }
    public uint QueueId { get; init; }

    /// <summary>The original due time, in ms since the cluster epoch.</summary>
    public long DueMs { get; init; }

    /// <summary>Whether the submission gave a delay instead of an absolute time.</summary>
    public bool DueIsDelay { get; init; }

    public long SubmittedMs { get; init; }

    /// <summary>See <see cref="NewJob.ContentHash"/>; 0 if it is stored in the job's name record.</summary>
    public ulong ContentHash { get; init; }

    public JobSpec Spec { get; init; }

    /// <summary>The occurrence that this run belongs to, if a schedule started it.</summary>
    public OccurrenceRef? Occurrence { get; init; }

    /// <summary>
    /// Set if this record is a schedule revision rather than a job: <see cref="Id"/> is the schedule's name, and
    /// <see cref="Spec"/> is the job that it runs.
    /// </summary>
    public ScheduleTemplate? ScheduleTemplate { get; init; }

    /// <summary>
    /// Set if this record is a schedule change: a revision, pause, resume or delete. Only revisions have a template.
    /// </summary>
    public RecordedChange? RecordedChange { get; init; }

    /// <summary>When the job could first run: its due time, or its submission time if that is later.</summary>
    public long FirstDueMs => Math.Max(DueMs, SubmittedMs);

    public bool HasDefaultOptions => Spec.HasOnlyBasicOptions && Occurrence is null;

    /// <summary>The job's initial ticket.</summary>
    internal Ticket InitialTicket =>
        Ticket.Create(Seq, QueueId, FirstDueMs, Spec.Priority, Spec.SizeBytesLog2, TicketKind.Job, HasDefaultOptions)
            .With(DueMs <= SubmittedMs ? DueTimeBase.Now : DueIsDelay ? DueTimeBase.Delay : DueTimeBase.Date);

    /// <summary>Whether this is a job of the namespace whose ID is derived from its sequence number.</summary>
    public bool HasGeneratedIdIn(uint ns) => Id.IsEmpty && RecordedChange is null && NamespaceId == ns;

    /// <summary>The ID that users see: the submitted one, or else one derived from the sequence number.</summary>
    public string FormatId() => Id.IsEmpty ? JobIds.FromSeq(Seq).ToString() : Encoding.UTF8.GetString(Id.Span);

    /// <summary>A small copy with everything that the engine uses. It shares no buffer with this record.</summary>
    internal JobRecord WithoutPayload() =>
        (this with { Spec = Spec.WithoutPayload(), ScheduleTemplate = null }).DeepCopy();

    /// <summary>A deep copy, so that a larger shared buffer is not kept alive.</summary>
    public JobRecord DeepCopy() => this with
    {
        Id = Id.ToArray(),
        Spec = Spec.DeepCopy(),
        Occurrence = Occurrence is { } occurrence
            ? occurrence with { ScheduleName = occurrence.ScheduleName.ToArray() }
            : null,
        ScheduleTemplate = ScheduleTemplate is { } template
            ? template with { Definition = template.Definition.ToArray() }
            : null,
    };
}
