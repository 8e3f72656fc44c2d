using Sched.Engine;
using Sched.Tests.Model;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// The engine handles commands with any numeric values. An exception would crash every node, and again on each restart,
/// because the command is in the log.
/// </summary>
public sealed class CommandEdgeTests
{
    private const long NowMs = 100_000;
    private const long DayMs = 24 * 3_600_000L;

    // Sequence numbers in the test's initial state. Numbers 1 to 5 are jobs, of which the first four are leased.
    private const long Schedule = 6;
    private const long Backfill = 7;

    private static readonly FencingToken Token = new(2);
    private static readonly JobRef[] Leased = [new(JobIds.FormatFromSeq(2))];
    private static readonly JobRef[] Waiting = [new(JobIds.FormatFromSeq(5))];
    private static readonly RunPolicy Policy = new(2, 10, 20) { MaxAgeMs = 1_000, RunTimeoutMs = 5_000 };
    private static readonly NewJob Run =
        new() { Id = "s"u8.ToArray(), Spec = new JobSpec { Policy = Policy, Key = "eu"u8.ToArray() } };

    private static readonly NewJob Job = new()
    {
        Id = "new"u8.ToArray(),
        DueMs = NowMs,
        Spec = new JobSpec
        {
            Policy = Policy,
            Key = "eu"u8.ToArray(),
            StartDeadlineMs = 60_000,
            Unique = new UniqueRule("u"u8.ToArray(), UniqueScope.WhilePending, UniqueConflict.Reject),
            OnSuccess = "a"u8.ToArray(),
            OnDead = "b"u8.ToArray(),
            Body = "hello"u8.ToArray(),
        },
    };

    private static readonly RunChildren Group =
        new(new LeaseRef(1, 4, Token.Plus(2)), "g", 1, "hash"u8.ToArray(), ChildrenAction.Start) { QuotaBytes = 9_000 };

    private static readonly Dictionary<string, Command> Commands = new()
    {
        ["genesis"] = ModelCheckedEngine.Genesis,
        ["queue"] = new PutQueue("default", "q", Policy)
        {
            Limits = new QueueLimits(new RunLimit(9, new Rate(10, 1_000, 5)), new RunLimit(9, new Rate(9, 99, 3))),
            History = new RetentionPolicy(9, 9),
        },
        ["submit"] = new SubmitJobs("default", ["q"], [Job]),
        ["submit with pauses"] = new SubmitJobs(
            "default", ["q"], [Job with
            {
                DueIsDelay = true,
                Spec = Job.Spec with { Policy = Policy with { Delays = new RetryDelays(5) } },
            }]),
        ["set"] = new SubmitJobs(
            "default", ["q"],
            [Job with { Spec = Job.Spec with { Unique = Job.Spec.Unique! with { Version = 5, Owner = 7 } } }]),
        ["cancel by key"] = new CancelByKey("default", "u"u8.ToArray()) { Version = 5, Owner = 7 },
        ["delete schedule"] = new ChangeSchedules("default", ["s"u8.ToArray()], ScheduleChange.Delete)
        {
            Versions = [5],
        },
        ["follow-up"] = new SubmitJobs(
            "default", ["q"], [new NewJob { SourceFollowUp = new FollowUp(2, 1, FollowUpKind.OnDead) }]),
        ["run by hand"] = new SubmitJobs(
            "default", ["q"], [new NewJob { DueIsDelay = true, TriggeredScheduleName = "s"u8.ToArray() }]),
        ["requeue"] = new RequeueJobs("default", Leased, AllowDuplicateRun: true),
        ["delay"] = new RescheduleJobs("default", Leased, 5, DueIsDelay: true, AllowDuplicateRun: true),
        ["due"] = new RescheduleJobs("default", Waiting, 5, DueIsDelay: false, AllowDuplicateRun: true),
        ["time"] = new AdvanceTime(NowMs),
        ["session"] = new OpenSession(new SessionId(5, 5), "default", ["q"], 15_000, "w") { WorkerVersion = "1" },
        ["expiry"] = new ExpireSession(1, [Token]),
        ["grant"] = new GrantLeases(1, 16, 16, 1 << 20),
        ["retry"] = new AckRuns(
            1, new FencingToken(1), 4, new byte[] { 1 },
            [new AckItem(2, Token, AckType.Retry, default) { DelayMs = 1, Session = 1 }]),
        ["snooze"] = new AckRuns(
            1, default, 0, default, [new AckItem(2, Token, AckType.Snooze, default) { DelayMs = 1 }]),
        ["key rate limited"] = new AckRuns(
            1, default, 0, default,
            [new AckItem(2, Token, AckType.KeyRateLimited, default) { DelayMs = 1, Key = "a"u8.ToArray() }]),
        ["queue rate limited"] = new AckRuns(
            1, default, 0, default, [new AckItem(4, Token.Plus(2), AckType.QueueRateLimited, default)]),
        ["override"] = new SetKeyOverride("default", "q", "eu", new KeyOverride(new(9, new Rate(9, 99, 3)), 5))
        {
            Version = 5,
        },
        ["key pause"] = new SetPause("default", "q", "eu", PauseSource.Application, NowMs + 1) { Version = 5 },
        ["cluster resume"] = new SetMaintenancePause(false) { Note = "why" },
        ["queue pause"] = new SetPause("default", "q", "", PauseSource.Operator, NowMs + 1),
        ["suspension"] = new SaveState(new LeaseRef(1, 4, Token.Plus(2)), 1, "row"u8.ToArray(), "load")
        {
            Suspension = new Suspension([new WaitTarget(5, IsBatch: false)], 5_000),
        },
        ["dependent child"] = new SubmitJobs(
            "default", ["q"], [Job with
            {
                Spec = Job.Spec with { After = "a"u8.ToArray() },
                Dependencies = new Dependencies([new WaitTarget(2, IsBatch: false)], WaitKind.WaitOnFailure),
                Child = new ChildRef(Group.Lease, Group.Name, 0),
            }]),
        ["group"] = Group,
        ["caught interruption"] = new RecordCaughtInterruption(Group.Lease, default),
        ["later group"] = Group with { Action = ChildrenAction.RetryLater },
        ["child step"] = new ChildStep(1, GroupStage.Cancelling, 1, [8]),
        ["release"] = new ReleaseRuns(1, [new RunRef(2, Token)]) { Started = [Token] },
        ["new schedule"] = Put(new ScheduleSpec { Name = "new"u8.ToArray(), BackfillAfterMs = 5 }),
        ["schedule"] = Put(new ScheduleSpec { Name = "s"u8.ToArray() }),
        ["occurrences"] = Step(Schedule, NowMs, OccurrenceKind.OnTime, null),
        ["skipped occurrences"] = Step(
            Schedule, NowMs, OccurrenceKind.OnTime, new SkippedOccurrences(NowMs, NowMs, 1, IsAtLeast: false)),
        ["occurrences of a backfill"] = Step(Backfill, NowMs - 100, OccurrenceKind.OnTime, null),
        ["past occurrences"] = Step(
            Backfill, NowMs - 100, OccurrenceKind.CatchUp,
            new SkippedOccurrences(NowMs - 9, NowMs - 8, 1, IsAtLeast: true)),
    };

    public static TheoryData<string> Names => [.. Commands.Keys];

    [Theory, MemberData(nameof(Names))]
    public void No_numeric_value_in_a_command_crashes_the_engine(string name)
    {
        Assert.NotNull(Decoded(Commands[name]));
        foreach (var (field, edge) in CommandEdges.Of(Commands[name]))
        {
            if (Decoded(edge) is { } command)
            {
                var fault = Record.Exception(() => Live(command));
                Assert.True(fault is null, $"{field} breaks the engine: {fault}");
            }
        }
    }

    // Returns null if the command does not survive serialization, in which case it can never appear in the log.
    private static Command? Decoded(Command command)
    {
        try
        {
            var writer = new EntryWriter();
            writer.Begin(1, 0, 1);
            writer.TryAdd(1, "a member", command);
            return EntryReader.Read(writer.Finish().ToArray()).Commands[0];
        }
        catch (Exception rejected) when (rejected is FormatException or ArgumentException)
        {
            return null;
        }
    }

    private static PutSchedules Put(in ScheduleSpec spec) =>
        new("default", ["q"], [spec with { Job = Run with { Id = default, ContentHash = 5 } }]);

    private static PlanOccurrences Step(long schedule, long afterMs, OccurrenceKind kind, SkippedOccurrences? skipped)
    {
        var firstMs = kind == OccurrenceKind.OnTime ? NowMs + 1 : NowMs - 1;
        PlannedOccurrence[] occurrences = [new(firstMs, firstMs, kind), new(firstMs + 1, firstMs + 1, kind)];
        return new PlanOccurrences(
            [new(schedule, schedule, afterMs, skipped, occurrences, IsLast: false) { Job = Run }]);
    }

    // Applies the command to a new engine, then keeps the engine running up to and beyond the maximum cluster time to
    // expose delayed failures.
    private static void Live(Command command)
    {
        var store = new InMemoryJobStore();
        using var engine = new JobEngine(store);
        var effects = new Effects();
        Apply(NowMs, command is Genesis ? command : ModelCheckedEngine.Genesis);
        Apply(NowMs, ModelCheckedEngine.Genesis,
            new OpenSession(new SessionId(1, 1), "default", ["q"], 15_000, "worker"));
        var job = new NewJob
        {
            Spec = new JobSpec
            {
                Policy = new RunPolicy(1, 10, 10),
                Key = "eu"u8.ToArray(),
                OnDead = "b"u8.ToArray(),
            },
        };
        Apply(NowMs, new SubmitJobs("default", ["q"], [job, job, job, new NewJob(), new NewJob { DueMs = 180_000 }]));
        var past = new ScheduleSpec { Name = "b"u8.ToArray(), BackfillAfterMs = NowMs - 100 };
        Apply(NowMs, new PutSchedules("default", ["q"], [new ScheduleSpec { Name = "s"u8.ToArray() }, past]));
        Apply(NowMs, new GrantLeases(1, 4, 4, 1 << 20));
        if (command is RequeueJobs or RescheduleJobs or SubmitJobs)
        {
            Apply(NowMs, new AckRuns(1, default, 0, default, [new AckItem(2, Token, AckType.Fail, default)]));
        }

        Apply(NowMs, [.. CreatePrerequisites(command), command]);
        var all = Enumerable.Range(1, 16).Select(seq => new JobRef(JobIds.FormatFromSeq(seq))).ToArray();
        foreach (var clockMs in new[] { NowMs + DayMs, long.MaxValue })
        {
            Apply(clockMs, new AdvanceTime(clockMs), new AdvanceTime(clockMs), new GrantLeases(1, 99, 99, 1 << 30));
            foreach (var block in effects.GrantedLeases.ToArray())
            {
                var acks = block.Runs.Select((run, i) => new AckItem(
                    run.Seq, block.FirstToken.Plus(i), i % 2 == 0 ? AckType.Retry : AckType.Fail, default));
                Apply(clockMs, new AckRuns(1, default, 0, default, [.. acks]));
            }

            Apply(clockMs, new RequeueJobs("default", all, AllowDuplicateRun: true));
            Apply(clockMs, new SubmitJobs("default", ["q"], [job, new NewJob { DueIsDelay = true }]));
            Apply(clockMs, new CancelJobs("default", all[..3], Force: true));
        }

        CheckRecords(store);
        SnapshotBytes.Of(engine).Restore(store).Dispose();

        void Apply(long clockMs, params Command[] commands) => engine.Apply(
            new EntryHeader(
                engine.LastAppliedIndex + 1, 1, clockMs, 1), commands, new Result[commands.Length], effects);
    }

    // A child needs its group, and a step also needs a cancelled parent.
    private static Command[] CreatePrerequisites(Command command) => command switch
    {
        SubmitJobs { Jobs: [{ Child: not null }] } => [Group],
        ChildStep =>
        [
            Group, new SubmitJobs("default", ["q"], [Job with { Child = new ChildRef(Group.Lease, Group.Name, 0) }]),
            new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(Group.Lease.Seq))], Force: true),
        ],
        _ => [],
    };

    // Every record must be serializable, because a real store writes records while the entry is applied.
    private static void CheckRecords(InMemoryJobStore store)
    {
        var jobs = new JobRecord[16];
        store.ReadJobs([.. Enumerable.Range(1, jobs.Length).Select(static seq => (long)seq)], jobs);
        foreach (var job in jobs.Where(static job => job.Seq != 0))
        {
            var value = new byte[JobRecordLayout.LengthMax(in job)];
            var length = JobRecordLayout.Write(in job, value);
            Assert.True(JobRecordLayout.TryRead(RecordKey.OfJob(job.Seq), value.AsSpan(0, length), out _));
        }
    }
}
