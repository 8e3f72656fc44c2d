using System.Runtime.InteropServices;
using FsCheck;
using FsCheck.Fluent;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Tests.Format;

/// <summary>Generates commands, entries and job bodies, with many extreme values.</summary>
public static class FormatGenerators
{
    private static readonly Gen<bool> Bool = Gen.Elements(true, false);

    private static readonly Gen<long> Long = Gen.OneOf(
        Gen.Choose(0, 300).Select(value => (long)value),
        Gen.Elements(0, 127, 128, 16_383, 16_384, 1L << 40, long.MaxValue, long.MinValue, -1),
        Gen.Choose(int.MinValue, int.MaxValue).Two().Select(pair => ((long)pair.Item1 << 32) ^ pair.Item2));

    private static readonly Gen<int> Int = Gen.OneOf(
        Gen.Choose(0, 300), Gen.Elements(0, int.MaxValue, int.MinValue, -1));

    private static readonly Gen<ulong> ULong = Long.Select(value => (ulong)value);
    private static readonly Gen<uint> UInt = Int.Select(value => (uint)value);
    private static readonly Gen<FencingToken> Token = Long.Select(value => new FencingToken(value));

    internal static Gen<ChangeAuthor> Author =>
        from name in Text from call in Gen.Choose(0, int.MaxValue) select new ChangeAuthor(name, call);

    internal static readonly Gen<string> Text = Gen.OneOf(
        Gen.Elements("", "default", "größe", "日本", "😀", new string('x', 128)),
        Gen.ArrayOf(Gen.Choose(0x20, 0xD7FF).Select(value => (char)value)).Select(chars => new string(chars)));

    private static readonly Gen<AlertKey> AlertKey =
        from space in Text from name in Text from what in Text select new AlertKey(space, name, what);

    private static readonly Gen<ReadOnlyMemory<byte>> Bytes =
        Gen.ArrayOf(Gen.Choose(0, 255).Select(value => (byte)value)).Select(bytes => (ReadOnlyMemory<byte>)bytes);

    private static readonly Gen<RunPolicy> Policy =
        from attempts in Int
        from backoff in Long
        from backoffMax in Long
        from times in Long.Two()
        from delivery in Gen.Elements(Enum.GetValues<Delivery>())
        from delays in Gen.ArrayOf(Long)
        select new RunPolicy(attempts, backoff, backoffMax)
        {
            MaxAgeMs = times.Item1,
            RunTimeoutMs = times.Item2,
            Delivery = delivery,
            Delays = new RetryDelays(delays),
        };

    private static readonly Gen<RunLimit> Limit =
        from inFlight in Int
        from count in Int
        from period in Long
        from burst in Int
        select new RunLimit(inFlight, new Rate(count, period, burst));

    private static readonly Gen<JobRef[]> Jobs = Gen.ArrayOf(Bytes.Select(id => new JobRef(id)));

    private static readonly Gen<long> LongOrZero = Gen.OneOf(Gen.Constant(0L), Long);

    private static readonly Gen<UniqueRule> Unique =
        from key in Bytes
        from scope in Gen.Elements(Enum.GetValues<UniqueScope>())
        from conflict in Gen.Elements(Enum.GetValues<UniqueConflict>())
        from version in LongOrZero
        from owner in LongOrZero
        select new UniqueRule(key, scope, conflict) { Version = version, Owner = owner };

    private static readonly Gen<FollowUp> Followed =
        from seq in Long
        from number in Long
        from kind in Gen.Elements(Enum.GetValues<FollowUpKind>())
        select new FollowUp(seq, number, kind);

    private static readonly Gen<LeaseRef> Lease =
        from session in UInt from seq in Long from token in Token select new LeaseRef(session, seq, token);

    // A target's number has 63 bits.
    private static readonly Gen<WaitTarget[]> Targets =
        Gen.ArrayOf(from seq in Long from isBatch in Bool select new WaitTarget(seq >> 1, isBatch));

    private static readonly Gen<ResumeLimits> LoweredLimits =
        from numbers in Long.Two() select new ResumeLimits(numbers.Item1, numbers.Item2);

    private static readonly Gen<Command> RunChildren =
        from lease in Lease
        from name in Text
        from count in Int
        from hash in Bytes
        from action in Gen.Elements(Enum.GetValues<ChildrenAction>())
        from bytes in Long
        from limits in LoweredLimits
        select (Command)new RunChildren(lease, name, count, hash, action) { QuotaBytes = bytes, ResumeLimits = limits };

    private static readonly Gen<Command> SaveState =
        from lease in Lease
        from numbers in Long.Two()
        from state in Bytes
        from step in Text
        from targets in Targets
        from suspends in Bool
        from withoutProgress in Bool
        from limits in LoweredLimits
        select (Command)new SaveState(lease, numbers.Item1, state, step)
        {
            Suspension = suspends ? new Suspension(targets, numbers.Item2) : null,
            WithoutProgress = withoutProgress,
            ResumeLimits = limits,
        };

    private static readonly Gen<Command> SubmitJobs =
        from space in Text
        from queues in Gen.NonEmptyListOf(Text)
        from hasWaits in Bool
        from jobs in Gen.ArrayOf(hasWaits ? WaitingJobOf(queues.Count) : JobOf(queues.Count))
        from call in Gen.Elements(0, 1, long.MaxValue)
        select (Command)new SubmitJobs(space, [.. queues], jobs) { Call = call };

    private static readonly Gen<AckItem> Item =
        from seq in Long
        from token in Token
        from ack in Gen.Elements(Enum.GetValues<AckType>())
        from detail in Bytes
        from delay in Long
        from session in UInt
        from runMs in Gen.Choose(0, int.MaxValue)
        select new AckItem(seq, token, ack, detail)
        {
            DelayMs = delay,
            Session = session,
            RunMs = runMs,
            Key = ack == AckType.KeyRateLimited ? detail : default,
        };

    private static readonly Gen<Command> AckRuns =
        from session in UInt
        from first in Token
        from count in Gen.Choose(0, Limits.MaxRunsPerGrant)
        from bitmap in Gen.ArrayOf(Gen.Choose(0, 255).Select(value => (byte)value), (count + 7) / 8)
        from items in Gen.ArrayOf(Item)
        from runUs in Long
        select (Command)new AckRuns(session, first, count, bitmap, items) { MeanRunUs = runUs };

    private static readonly Gen<Command> OpenSession =
        from high in ULong
        from low in ULong
        from space in Text
        from queues in Gen.ArrayOf(Text)
        from ttl in Long
        from worker in Text
        from version in Text
        from isInOrder in Bool
        select (Command)new OpenSession(new SessionId(high, low), space, queues, ttl, worker)
        {
            WorkerVersion = version,
            IsInOrder = isInOrder,
        };

    private static readonly Gen<Command> GrantLeases =
        from session in UInt
        from slots in Int
        from jobs in Int
        from bytes in Long
        select (Command)new GrantLeases(session, slots, jobs, bytes);

    private static readonly Gen<Command> Genesis =
        from epoch in Long
        from low in ULong
        from high in ULong
        from id in Gen.ArrayOf(Gen.Choose(0, 255).Select(value => (byte)value), 16)
        from level in Int
        from needsTokens in Gen.Elements(true, false)
        select (Command)new Genesis(epoch, new HashKey(low, high), new Guid(id), level) { NeedsTokens = needsTokens };

    private static readonly Gen<RunRef> Run =
        from seq in Long
        from token in Token
        select new RunRef(seq, token);

    internal static readonly Gen<SchedulePolicy> Rules =
        from overlap in Gen.Elements(Enum.GetValues<ScheduleOverlap>())
        from misfire in Gen.Elements(Enum.GetValues<ScheduleMisfire>())
        from times in Long.Three()
        from more in Long.Two()
        from numbers in Int.Four()
        from catchesUp in Bool
        from hasFixedDelay in Bool
        from calendar in Text
        select new SchedulePolicy
        {
            Overlap = overlap,
            MaxConcurrent = numbers.Item1,
            Misfire = misfire,
            MisfireThresholdMs = times.Item1,
            CatchUpWindowMs = times.Item2,
            MaxMissed = numbers.Item2,
            CatchUpIntervalMs = more.Item1,
            LateAfterMs = more.Item2,
            JitterMs = times.Item3,
            MaxRuns = numbers.Item3,
            PauseAfterFailures = numbers.Item4,
            CatchesUpOnResume = catchesUp,
            FixedDelayMs = hasFixedDelay ? times.Item1 / 2 : 0,
            CalendarName = calendar.Length > 0 ? calendar : null,
            MovesOccurrences = catchesUp != hasFixedDelay,
            FireTimesHash = times.Item2 / 3,
        };

    private static readonly Gen<Command> PutSchedules =
        from space in Text
        from call in Long
        from queue in Text
        from schedules in Gen.ArrayOf(
            from name in Bytes
            from revision in Long
            from job in JobOf(1)
            from rules in Rules
            from definition in Bytes
            from isPaused in Bool
            from afterMs in Gen.OneOf(Gen.Constant<long?>(null), Long.Select(ms => (long?)ms))
            from version in LongOrZero
            select new ScheduleSpec
            {
                Name = name,
                Revision = revision,
                Job = job,
                Rules = rules,
                Definition = definition,
                IsPaused = isPaused,
                BackfillAfterMs = afterMs,
                Version = version,
                VersionOwner = version == 0 ? 0 : revision,
            })
        select (Command)new PutSchedules(space, [queue], schedules) { Call = call };

    private static readonly Gen<ScheduleStep> Step =
        from numbers in Long.Three()
        from skipped in Gen.OneOf(
            Gen.Constant<SkippedOccurrences?>(null),
            from times in Long.Two()
            from count in Int
            from isAtLeast in Bool
            select (SkippedOccurrences?)new SkippedOccurrences(times.Item1, times.Item2, count, isAtLeast))
        from occurrences in Gen.ArrayOf(
            from times in Long.Two()
            from kind in Gen.Elements(Enum.GetValues<OccurrenceKind>())
            from day in Int
            select new PlannedOccurrence(times.Item1, times.Item2, kind) { LocalEpochDay = day })
        from days in Gen.OneOf(Gen.Constant<int[]?>(null), Gen.ArrayOf(Int).Select(static days => (int[]?)days))
        from isLast in Bool
        from job in JobOf(1)
        select new ScheduleStep(numbers.Item1, numbers.Item2, numbers.Item3, skipped, occurrences, isLast)
        {
            Job = occurrences.Length > 0 ? job : default,
            ReplacedFireTimeMs = isLast ? numbers.Item1 : null,
            SkippedDays = days,
            Calendar = numbers.Item2 % 2 == 0 ? null : new CalendarPlan(numbers.Item3)
            {
                SkippedOutcome = isLast ? ScheduleOutcome.None : ScheduleOutcome.SkippedPaused,
                MergedOccurrences = skipped is { } merged ? [merged, default] : [],
            },
        };

    internal static readonly Gen<JobBlock> Block =
        from first in JobOf(1)
        from count in Gen.Choose(1, 40)
        from id in ULong.Two()
        from hashes in Gen.Choose(0, 255).Select(static value => (byte)value).ArrayOf(count * JobBlock.BytesPerHash)
        from lengths in Gen.Choose(0, 300).Select(static length => (ushort)length).ArrayOf(count)
        from hasLater in Bool
        from hasKeys in Bool
        select new JobBlock
        {
            UuidHighBits = id.Item1,
            FirstUuidLowBits = id.Item2 & ~0x3FFUL,
            DueMs = first.DueMs,
            DueIsDelay = first.DueIsDelay,
            SharedSpec = first.Spec with { Policy = null, Key = hasKeys ? default : first.Spec.Key },
            ContentHashes = hashes,
            DueOffsets =
                hasLater ? hashes.AsMemory(0, count * JobBlock.BytesPerDueOffset) : default(ReadOnlyMemory<byte>),
            Lengths = MemoryMarshal.AsBytes(lengths.AsSpan()).ToArray(),
            BodySuffixes = new byte[lengths.Sum(static length => length)],
            KeyLengths = hasKeys ? MemoryMarshal.AsBytes(lengths.AsSpan()).ToArray() : [],
            Keys = Enumerable.Range(0, hasKeys ? lengths.Sum(static length => length) : 0)
                .Select(static i => (byte)i).ToArray(),
        };

    /// <summary>One generator per command. <see cref="CommandLayoutTests"/> checks that none is missing.</summary>
    internal static readonly Gen<Command>[] EachCommand =
    [
        Genesis,
        Gen.Constant((Command)new NewTerm()),
        from name in Text from isLeft in Bool from create in Bool from intervalMs in Long
        from queues in Long from schedules in Long from jobs in Long from bytes in Long from submits in Long
        from overrides in LongOrZero
            select (Command)new PutNamespace(name, isLeft ? null : create)
            {
                ScheduleIntervalMs = intervalMs,
                Limits = new NamespaceLimits(queues, schedules, jobs, bytes, submits, overrides),
            },
        from space in Text from name in Text from policy in Policy from limits in Limit.Two()
        from hours in Int.Two() from agingMs in Long from application in Long from resets in Bool
        from pauseMs in LongOrZero
            select (Command)new PutQueue(space, name, policy)
            {
                Limits = new QueueLimits(limits.Item1, limits.Item2),
                History = new RetentionPolicy(hours.Item1, hours.Item2),
                AgingMs = agingMs,
                Ordering = (KeyOrdering)((uint)hours.Item1 % 3),
                Application = application,
                ResetsDeclared = resets,
                MaxHandlerPauseMs = pauseMs,
            },
        from names in Text.Three() from limit in Limit from weight in Int from version in LongOrZero
            select (Command)new SetKeyOverride(names.Item1, names.Item2, names.Item3, new KeyOverride(limit, weight))
            {
                Version = version,
            },
        from names in Text.Four() from source in Gen.Elements(Enum.GetValues<PauseSource>()) from until in Long
            from version in LongOrZero
            select (Command)new SetPause(names.Item1, names.Item2, names.Item3, source, until)
            {
                Note = names.Item4,
                Version = version,
            },
        SubmitJobs,
        from space in Text from queue in Text from jobs in Block from call in Gen.Elements(0, 1, long.MaxValue)
            select (Command)new SubmitBlock(space, queue, jobs) { Call = call },
        from space in Text from jobs in Jobs from force in Bool
            from isByOwner in Bool
            select (Command)new CancelJobs(space, jobs, force) { IsByOwner = isByOwner },
        Long.Select(to => (Command)new AdvanceTime(to)),
        OpenSession,
        from session in UInt from started in Gen.ArrayOf(Token) from isStartUnknown in Bool
            select (Command)new ExpireSession(session, started) { IsStartUnknown = isStartUnknown },
        GrantLeases,
        from session in UInt from slots in Int from jobs in Int from bytes in Long
            select (Command)new GrantResumableLeases(session, slots, jobs, bytes),
        SaveState,
        from save in SaveState.Select(static each => (SaveState)each)
        from status in Gen.Elements(Enum.GetValues<StepStatus>())
        select (Command)new SaveStep(save.Lease, save.Number, save.Step, status, save.State)
        {
            Suspension = save.Suspension,
            ResumeLimits = save.ResumeLimits,
        },
        from lease in Lease select (Command)new DeferRun(lease),
        from space in Text from seq in Long from name in Text from value in Bytes
            select (Command)new SendSignal(space, seq, name, value),
        from slots in Gen.Choose(0, int.MaxValue) from bytes in Long from capabilities in Gen.Choose(0, 3)
            select (Command)new GrantCapableLeases(7, slots, slots / 2, bytes, (WorkerCapabilities)capabilities),
        RunChildren,
        from numbers in Long.Two()
            from stage in Gen.Elements(Enum.GetValues<GroupStage>())
            from runs in Gen.ArrayOf(Long)
            select (Command)new ChildStep(numbers.Item1, stage, numbers.Item2, runs),
        AckRuns,
        from session in UInt from runs in Gen.ArrayOf(Run) from started in Gen.ArrayOf(Token) from isPrefetched in Bool
            select (Command)new ReleaseRuns(session, runs) { Started = started, IsPrefetched = isPrefetched },
        from space in Text from name in Text from isPaused in Bool
            select (Command)new PauseQueue(space, name, isPaused) { Note = space },
        from space in Text from jobs in Jobs from accepts in Bool from startsOver in Bool
            select (Command)new RequeueJobs(space, jobs, accepts) { StartsOver = startsOver },
        from space in Text from jobs in Jobs from due in Long from isDelay in Bool from accepts in Bool
            from isByOwner in Bool
            select (Command)new RescheduleJobs(space, jobs, due, isDelay, accepts) { IsByOwner = isByOwner },
        from space in Text from key in Bytes from version in Long from owner in Long
            select (Command)new CancelByKey(space, key) { Version = version, Owner = owner },
        from space in Text from jobs in Jobs from queue in Text
            select (Command)new MoveJobs(space, jobs, queue),
        PutSchedules,
        from space in Text from call in Long from names in Gen.ArrayOf(Bytes)
            from change in Gen.Elements(Enum.GetValues<ScheduleChange>())
            from versions in Gen.OneOf(Gen.Constant<long[]>([]), Gen.ArrayOf(Long, names.Length))
            select (Command)new ChangeSchedules(space, names, change)
            {
                Call = call,
                Note = space,
                Versions = versions,
                VersionOwner = versions.Length == 0 ? 0 : ~call,
            },
        Gen.ArrayOf(Step).SelectMany(_ => Int, (steps, zones) => (Command)new PlanOccurrences(steps) { Zones = zones }),
        from version in Text from data in Bytes from length in Gen.Choose(0, int.MaxValue) from start in Int
            from hash in ULong
            select (Command)new InstallTimeZoneData(version, data)
            {
                Part = length % 2 == 0 ? null : new ZonePart(length, start, hash),
            },
        from space in Text from set in Text from build in Text from owner in Long from process in Long
            from remember in Gen.ArrayOf(Long)
            select (Command)new ClaimScheduleSet(space, set, build)
            {
                Owner = owner,
                Process = process,
                IsStopping = process % 2 == 0,
                State = remember,
            },
        from name in Text from hash in Bytes from grants in Bytes from opener in Gen.Choose(-1, 300)
            select (Command)new CreateToken(name, hash, grants) { OpenedBy = opener < 0 ? null : opener },
        from space in Text from name in Text from data in Bytes from day in Int from revision in Gen.Choose(-1, 300)
            select (Command)new PutCalendar(space, name, data) { LastDay = day, Revision = revision },
        from space in Text from name in Text select (Command)new DeleteCalendar(space, name),
        from name in Text from value in Bytes from hash in ULong from hasHash in Bool
            select (Command)new PutSetting(name, value) { Replaces = hasHash ? hash : null },
        from name in Text from number in Long select (Command)new RevokeTokens(name, number),
        from key in AlertKey from since in Long from count in Long from cause in Text from until in Long
            select (Command)new ChangeAlerts(
                [new Alert(key, since, count) { Cause = cause, RetriesEndAtMs = until }], [key, key])
            {
                Notifications = [new NewNotification(cause, new byte[] { 1 })],
            },
        from number in Long select (Command)new AckNotifications([number, 7]),
        from key in AlertKey from isQuiet in Bool select (Command)new SilenceAlert(key, isQuiet),
        Long.Select(to => (Command)new StepTime(to)),
        from ms in Long from number in Int select (Command)new RewindTime(ms, number),
        Long.Select(to => (Command)new ResumeCluster(to)),
        from isPaused in Bool from note in Text select (Command)new SetMaintenancePause(isPaused) { Note = note },
        from session in Gen.Choose(0, int.MaxValue) select (Command)new DrainSession((uint)session),
        from number in Gen.Choose(0, int.MaxValue)
        select (Command)new RecordCaughtInterruption(
            new LeaseRef((uint)number, number, new FencingToken(number)), new byte[number % 9]),
        from space in Text from jobs in Jobs select (Command)new DeleteJobs(space, jobs),
        from space in Text from id in Text from kind in Gen.Elements(Enum.GetValues<BulkKind>()) from queue in Text
            from over in Long from force in Bool from states in UInt from filter in Bytes
            select (Command)new StartBulkOperation(
                space, id,
                new BulkAction(kind, queue, over, force)
                {
                    CancellationId = kind is BulkKind.Undo or BulkKind.Discard ? space : "",
                    Key = kind == BulkKind.Erase ? id : "",
                },
                new BulkScope(queue, (ushort)states, force, over), filter)
            {
                Total = over,
            },
        from change in Long from step in Long from runs in Gen.ArrayOf(Long) from place in Bytes
            select (Command)new BulkStep(change, step, runs, place),
        from space in Text from id in Text select (Command)new StopBulkOperation(space, id),
        from space in Text from name in Bytes from hash in Long
            select (Command)new OpenBatch(space, new NewJob { Id = name, ContentHash = (ulong)hash })
            {
                Run = hash,
                HasCommand = hash % 2 == 0,
            },
        from space in Text from name in Text select (Command)new CloseBatch(space, name),
        from space in Text from name in Text select (Command)new AcceptBatch(space, name),
        from action in Gen.Elements(Enum.GetValues<AuditAction>()) from name in Text
            select (Command)new RecordAuditEvent(action, name),
        from space in Text from name in Text select (Command)new DeleteQueue(space, name),
        from name in Text from tokens in Gen.ArrayOf(Long) from value in Bytes
            select (Command)new DeleteNamespace(name)
            {
                Tokens = tokens,
                Setting = tokens.Length % 2 == 0 ? null : new PutSetting(name, value),
                EndsBatches = tokens.Length % 3 == 0,
            },
    ];

    public static Arbitrary<JobBlock> Blocks() => Block.ToArbitrary();

    public static Arbitrary<Command> Commands() => Gen.OneOf(EachCommand).ToArbitrary();

    public static Arbitrary<ProposedEntry> Entries() => (
        from term in Long
        from clock in Long
        from level in Gen.Choose(0, ushort.MaxValue)
        from proposals in Gen.ListOf(Proposal())
        select new ProposedEntry(term, clock, level, [.. proposals])).ToArbitrary();

    public static Arbitrary<JobBody> Bodies() => (
        from type in Text
        from contentType in Text
        from headers in Gen.ArrayOf(Pair())
        from labels in Gen.ArrayOf(Pair())
        from runbook in Text
        from zone in Text
        from payload in Bytes
        select new JobBody(type, contentType, headers, labels, payload) { Runbook = runbook, TimeZone = zone })
        .ToArbitrary();

    private static Gen<NewJob> JobOf(int queues) =>
        from id in Bytes
        from hash in ULong
        from queue in Gen.Choose(0, queues - 1)
        from due in Long
        from isDelay in Bool
        from priority in Gen.Choose(0, Limits.PriorityCount - 1)
        from policy in Policy
        from hasPolicy in Bool
        from key in Bytes
        from deadline in Gen.OneOf(Gen.Constant(0L), Long)
        from unique in Gen.OneOf(Gen.Constant<UniqueRule?>(null), Unique.Select(rule => (UniqueRule?)rule))
        from templates in Bytes.Two()
        from followed in Gen.OneOf(Gen.Constant<FollowUp?>(null), Followed.Select(owed => (FollowUp?)owed))
        from schedule in Bytes
        from body in Bytes
        select new NewJob
        {
            Id = id,
            ContentHash = hash,
            QueueIndex = queue,
            DueMs = due,
            DueIsDelay = isDelay,
            SourceFollowUp = followed,
            TriggeredScheduleName = schedule,
            Spec = new JobSpec
            {
                Priority = (byte)priority,
                Policy = hasPolicy ? policy : null,
                Key = key,
                StartDeadlineMs = deadline,
                Unique = unique,
                OnSuccess = templates.Item1,
                OnDead = templates.Item2,
                Body = body,
            },
        };

    private static Gen<NewJob> WaitingJobOf(int queues) =>
        from job in JobOf(queues)
        from after in Bytes
        from targets in Targets
        from kind in Gen.Elements(Enum.GetValues<WaitKind>())
        from lease in Lease
        from name in Text
        from index in Int
        from hasCommand in Bool
        from parts in Gen.Choose(0, 3)
        select job with
        {
            Spec = job.Spec with { After = after },
            Dependencies = (parts & 1) == 0 ? null : new Dependencies(targets, kind),
            Child = (parts & 2) == 0 ? null : new ChildRef(lease, name, index) { HasCommand = hasCommand },
        };

    private static Gen<Proposal> Proposal() =>
        from id in ULong
        from caller in Gen.Elements("", "anna", "bert", "größe")
        from command in Gen.OneOf(EachCommand)
        from seq in Long
        from flags in Gen.Choose(0, 7)
        select new Proposal(id, caller, command with
        {
            Restrictions = new()
            {
                MaxAuthorizedSeq = (flags & 1) == 0 ? null : seq,
                LacksCommandRole = (flags & 2) != 0,
                ApiTokenId = (flags & 4) == 0 ? 0 : seq,
            },
        });

    private static Gen<KeyValuePair<string, string>> Pair() =>
        Text.SelectMany(_ => Text, (name, value) => new KeyValuePair<string, string>(name, value));
}
