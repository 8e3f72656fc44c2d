using System.Text.Json.Serialization;

namespace Sched.Tests.Checker.History;

/// <summary>
/// An observed event. A history is a list of events in the order of true time. It can come from the simulator, or from
/// merged files of several processes.
/// </summary>
/// <param name="At">True time in ticks since the start of the history.</param>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "event")]
[JsonDerivedType(typeof(CallStarted), "call")]
[JsonDerivedType(typeof(SubmitCompleted), "submitted")]
[JsonDerivedType(typeof(CancelCompleted), "cancelled")]
[JsonDerivedType(typeof(ChangeCompleted), "changed")]
[JsonDerivedType(typeof(JobRead), "read")]
[JsonDerivedType(typeof(JobsListed), "jobs")]
[JsonDerivedType(typeof(QueuesListed), "queues")]
[JsonDerivedType(typeof(SessionHeld), "held_leases")]
[JsonDerivedType(typeof(SessionLeft), "left")]
[JsonDerivedType(typeof(HandlerStarted), "start")]
[JsonDerivedType(typeof(HandlerStopped), "stop")]
[JsonDerivedType(typeof(HandlerEnded), "end")]
[JsonDerivedType(typeof(AckAccepted), "ack")]
[JsonDerivedType(typeof(ProcessChanged), "process")]
[JsonDerivedType(typeof(MachinesSlept), "slept")]
[JsonDerivedType(typeof(EntryCommitted), "entry")]
[JsonDerivedType(typeof(StateSeen), "state")]
[JsonDerivedType(typeof(SnapshotCut), "snapshot")]
[JsonDerivedType(typeof(ClocksSet), "clocks")]
[JsonDerivedType(typeof(ClocksCorrected), "clocks-corrected")]
[JsonDerivedType(typeof(Quiesced), "rest")]
internal abstract record Event([property: JsonPropertyOrder(-1)] long At);
