using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Parses one scenario command: a verb, arguments and name=value settings.</summary>
internal static class ScenarioLanguage
{
    private const string Namespace = "default";

    // The ID of the first job of a block.
    private const ulong BlockIdHigh = 0x0197f1b2_3c4d_75b1;
    private const ulong BlockIdLow = 0x8a6b_7c8d_9e00_0000;

    /// <param name="engine">Provides the current state, needed to compute a schedule's next occurrences.</param>
    public static Command Parse(string text, ModelCheckedEngine engine)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var settings = new Settings([.. words.Where(word => word.Contains('=', StringComparison.Ordinal))]);
        string[] names = [.. words.Skip(1).Where(word => !word.Contains('=', StringComparison.Ordinal))];
        return words[0] switch
        {
            "genesis" => ModelCheckedEngine.Genesis,
            "term" => new NewTerm(),
            "namespace" => PutNamespace(names[0], settings),
            "queue" => PutQueue(names[0], settings),
            "pause" or "resume" => new PauseQueue(Namespace, names[0], words[0] == "pause"),
            "delete-queue" => new DeleteQueue(Namespace, names[0]),
            "delete-namespace" => DeleteNamespace(names[0], settings),
            "requeue" => new RequeueJobs(Namespace, Jobs(names[0]), names.Contains("accept")),
            "due" => Reschedule(names[0], settings),
            "move" => new MoveJobs(Namespace, Jobs(names[0]), names[1]) { IsForced = names.Contains("force") },
            "delete" => new DeleteJobs(Namespace, Jobs(names[0])),
            "bulk" => Bulk(names, settings),
            "bulk-step" => new BulkStep(
                Settings.Parse(names[0]), settings.Number("step", 1),
                [.. names.Skip(1).Where(static name => name != "last").Select(Settings.Parse)],
                names.Contains("last") ? default : new byte[] { 1 }),
            "note" => new RecordAuditEvent(Enum.Parse<AuditAction>(names[0], ignoreCase: true), names[1]),
            "bulk-stop" => new StopBulkOperation(Namespace, names[0]),
            "open-batch" => OpenBatch(names[0], settings),
            "close-batch" or "cancel-batch" => CloseBatch(names[0], isCancel: words[0] == "cancel-batch"),
            "accept-batch" => new AcceptBatch(Namespace, names[0]),
            "schedule" => Schedule(names[0], settings),
            "occurrences" => new PlanOccurrences([Step(names, settings, engine)])
            {
                Zones = (int)settings.Number("zones", engine.State.Zones.Count),
            },
            "calendar" => new PutCalendar(settings.Text("namespace") ?? Namespace, names[0], Utf8(names[1])),
            "delete-calendar" => new DeleteCalendar(settings.Text("namespace") ?? Namespace, names[0]),
            "install-zones" => new InstallTimeZoneData(names[0], Utf8(names[0])),
            "claim-set" or "leave-set" => Claim(names, settings, isGoodbye: words[0] == "leave-set"),
            "create-token" => new CreateToken(names[0], SHA256.HashData(Utf8(names[1])), default),
            "log-in" => LogIn(names, settings),
            "put-setting" => new PutSetting(names[0], Utf8(names.ElementAtOrDefault(1) ?? "")),
            "revoke-tokens" => new RevokeTokens(names[0], settings.Number("number", 0)),
            "pause-schedule" => Change(names[0], ScheduleChange.Pause),
            "resume-schedule" => ResumeSchedule(names[0], catchesUp: names.Contains("catch-up")),
            "delete-schedule" => DeleteSchedule(names[0], settings),
            "set" => Submit(names[1], new Settings([.. words, $"unique={names[0]}", "conflict=latest"])),
            "cancel-key" => CancelByKey(names[0], settings),
            "submit" => Submit(names[0], settings),
            "block" => Block(names[0], settings),
            "cancel" => new CancelJobs(Namespace, Jobs(names[0]), names.Contains("force")),
            "step" => new StepTime(settings.Number("to", 0)),
            "set-back" => new RewindTime(
                settings.Number("by", 0), (int)settings.Number("number", engine.State.Rewinds)),
            "advance" => new AdvanceTime(settings.Number("to", long.MaxValue)),
            _ => ParseWorkerCommand(words[0], names, settings),
        };
    }

    private static Command ParseWorkerCommand(string verb, string[] names, Settings settings)
    {
        return verb switch
        {
            "open" => Open(names, settings),
            "grant" => Grant(Session(names), settings),
            "ack" => new AckRuns(Session(names), default, 0, default, [Item(names[1], names[2], settings)])
            {
                MeanRunUs = settings.Number("run", 0) * 1_000,
            },
            "ack-all" => AckAll(names) with { MeanRunUs = settings.Number("run", 0) * 1_000 },
            "release" => new ReleaseRuns(Session(names), [Run(names[1])])
            {
                Started = settings.Tokens("started"),
                IsPrefetched = names.Contains("prefetched"),
            },
            "expire" => new ExpireSession(Session(names), settings.Tokens("started"))
            {
                IsStartUnknown = names.Contains("unheard"),
            },
            _ => throw new FormatException($"Unknown verb '{verb}'."),
        };
    }

    /// <summary>
    /// Parses the caller from <c>by=anna</c>, except in <c>set-back</c> commands, where <c>by</c> is how far to rewind
    /// the clock.
    /// </summary>
    public static string CallerOf(string text) => text.Contains("set-back", StringComparison.Ordinal)
        ? ""
        : new Settings(text.Split(' ')).Text("by") ?? "";

    private static PutQueue PutQueue(string name, Settings settings) =>
        new(Namespace, name, settings.Policy() ?? RunPolicy.Unset)
        {
            Limits = new QueueLimits(settings.Limit(""), settings.Limit("key-")),
            History = new RetentionPolicy((int)settings.Number("keep", 0), (int)settings.Number("keep-failed", 0)),
            Ordering = Enum.Parse<KeyOrdering>(settings.Text("ordering") ?? "none", ignoreCase: true),
            AgingMs = settings.Number("aging", 0),
            Application = settings.Number("application", 0),
            ResetsDeclared = settings.Text("reset") == "yes",
        };

    private static RescheduleJobs Reschedule(string ids, Settings settings) =>
        new(Namespace, Jobs(ids), settings.Number("at", 0), DueIsDelay: false, AllowDuplicateRun: false)
        {
            IsByOwner = settings.Number("owner", 0) != 0,
        };

    private static ClaimScheduleSet Claim(string[] names, Settings settings, bool isGoodbye) =>
        new(Namespace, names[0], names[1])
        {
            Owner = settings.Number("owner", 0),
            Process = settings.Number("process", 0),
            IsStopping = isGoodbye,
        };

    private static CreateToken LogIn(string[] names, Settings settings) =>
        new(names[0], SHA256.HashData(Utf8(names[1])), default) { OpenedBy = settings.Number("with", 0) };

    private static DeleteNamespace DeleteNamespace(string name, Settings settings) =>
        new(name) { Tokens = [.. settings.Tokens("tokens").Select(static token => token.Value)] };

    private static StartBulkOperation Bulk(string[] names, Settings settings) => new(
        Namespace, names[0], new BulkAction(Enum.Parse<BulkKind>(names[1], ignoreCase: true),
            settings.Text("to") ?? "", settings.Number("over", 0), names.Contains("force")),
        new BulkScope(settings.Text("queue") ?? "", 0, names.Contains("failed")), default);

    private static CloseBatch CloseBatch(string name, bool isCancel) => new(Namespace, name)
    {
        Cancel = !isCancel ? null : new StartBulkOperation(
            Namespace, name, new BulkAction(BulkKind.Cancel), new BulkScope("", 0, false), default),
    };

    private static OpenBatch OpenBatch(string name, Settings settings)
    {
        var (success, end) = (Utf8(settings.Text("on-success") ?? ""), Utf8(settings.Text("on-finish") ?? ""));
        var batch = new NewJob { Id = Utf8(name), Spec = new JobSpec { OnSuccess = success, OnDead = end } };
        return new OpenBatch(Namespace, batch with { ContentHash = ContentHash.Compute(batch, "") })
        {
            Run = settings.Number("run", 0),
        };
    }

    private static PutNamespace PutNamespace(string name, Settings settings) =>
        new(name, settings.Text("create") != "no")
        {
            Limits = new NamespaceLimits(
                settings.Number("queues", 0), settings.Number("schedules", 0), settings.Number("jobs", 0),
                settings.Number("bytes", 0), settings.Number("submits", 0)),
        };

    private static SubmitJobs Submit(string queue, Settings settings)
    {
        var id = settings.Text("id");
        var spec = new NewJob
        {
            Id = id is null ? default(ReadOnlyMemory<byte>) : Id(id),
            DueMs = settings.Number("due", settings.Number("delay", 0)),
            DueIsDelay = settings.Text("delay") is not null || settings.Text("schedule") is not null,
            TriggeredScheduleName = Utf8(settings.Text("schedule") ?? ""),
            SourceFollowUp = settings.Follows(),
            BatchName = Utf8(settings.Text("batch") ?? ""),
            Spec = new JobSpec
            {
                Priority = (byte)settings.Number("priority", Limits.DefaultPriority),
                Policy = settings.Policy(),
                Key = Utf8(settings.Text("key") ?? ""),
                StartDeadlineMs = settings.Number("start-within", 0),
                Unique = settings.Unique(),
                OnSuccess = Utf8(settings.Text("on-success") ?? ""),
                OnDead = Utf8(settings.Text("on-dead") ?? ""),
                Body = new byte[settings.Number("bytes", 0)],
            },
        };
        spec = spec with { ContentHash = ContentHash.Compute(spec, queue) };
        var jobs = Enumerable.Repeat(spec, (int)settings.Number("times", 1));
        return new SubmitJobs(settings.Text("namespace") ?? Namespace, [queue], [.. jobs]);
    }

    // Builds a block from the same settings as a submit. Every block uses the same job IDs.
    private static SubmitBlock Block(string queue, Settings settings)
    {
        var jobs = Submit(queue, settings).Jobs;
        return new SubmitBlock(Namespace, queue, new JobBlock
        {
            UuidHighBits = BlockIdHigh,
            FirstUuidLowBits = BlockIdLow,
            DueMs = jobs[0].DueMs,
            DueIsDelay = jobs[0].DueIsDelay,
            SharedSpec = jobs[0].Spec,
            ContentHashes = jobs.SelectMany(static job => BitConverter.GetBytes(job.ContentHash)).ToArray(),
            Lengths = new byte[jobs.Length * JobBlock.BytesPerLength],
            BodySuffixes = default,
        });
    }

    private static PutSchedules Schedule(string name, Settings settings)
    {
        var queue = settings.Text("queue")!;
        var spec = new ScheduleSpec
        {
            Name = Utf8(name),
            Revision = settings.Number("revision", 0),
            Version = settings.Number("version", 0),
            VersionOwner = settings.Number("owner", 0),
            BackfillAfterMs = settings.Text("backfill") is { } afterMs ? Settings.Parse(afterMs) : null,
            Job = new NewJob
            {
                Spec = Submit(queue, settings).Jobs[0].Spec,
            },
            Rules = new SchedulePolicy
            {
                Overlap = Enum.Parse<ScheduleOverlap>(settings.Text("overlap") ?? "skip", ignoreCase: true),
                MaxConcurrent = (int)settings.Number("concurrent", 0),
                LateAfterMs = settings.Number("late-after", 0),
                PauseAfterFailures = (int)settings.Number("pause-after", 0),
                FixedDelayMs = settings.Number("fixed-delay", 0),
                CalendarName = settings.Text("calendar") ?? settings.Text("moves"),
                MovesOccurrences = settings.Text("moves") is not null,
            },
        };
        spec = spec with { Job = spec.Job with { ContentHash = ContentHash.Compute(in spec, queue) } };
        return new PutSchedules(Namespace, [queue], [spec]);
    }

    private static CancelByKey CancelByKey(string key, Settings settings) =>
        new(settings.Text("namespace") ?? Namespace, Utf8(key))
        {
            Version = settings.Number("version", 0),
            Owner = settings.Number("owner", 0),
        };

    private static ChangeSchedules ResumeSchedule(string name, bool catchesUp) =>
        Change(name, catchesUp ? ScheduleChange.ResumeAndCatchUp : ScheduleChange.Resume);

    private static ChangeSchedules DeleteSchedule(string name, Settings settings) =>
        Change(name, ScheduleChange.Delete) with
        {
            Versions = settings.Text("version") is { } version ? [Settings.Parse(version)] : [],
            VersionOwner = settings.Number("owner", 0),
        };

    private static ChangeSchedules Change(string name, ScheduleChange change) =>
        new(Namespace, [Utf8(name)], change);

    // "occurrences s skip=1000/3000/3 late 4000": three occurrences were skipped, and the one at 4000 runs late.
    private static ScheduleStep Step(string[] names, Settings settings, ModelCheckedEngine engine)
    {
        var view = engine.State.Schedules[(Namespace, names[0])];
        var kind = names.Contains("late") ? OccurrenceKind.Late
            : names.Contains("catch-up") ? OccurrenceKind.CatchUp
            : OccurrenceKind.OnTime;
        var skipped = settings.Text("skip")?.Split('/').Select(Settings.Parse).ToArray();
        return new ScheduleStep(
            view.Seq,
            view.Revision,
            settings.Number("after", view.PlannedUntilMs),
            skipped is null ? null : new SkippedOccurrences(skipped[0], skipped[1], (int)skipped[2], IsAtLeast: false),
            [.. names.Where(name => char.IsAsciiDigit(name[0])).Select(name => Occurrence(name, kind))],
            names.Contains("last"))
        {
            Job = view.Spec.Job with { Id = view.Spec.Name },
            Calendar = view.Spec.Rules.CalendarName is not { } calendar ? null : new CalendarPlan(
                settings.Number("calendar", engine.State.Namespaces[Namespace].Calendars[calendar].Revision))
            {
                SkippedOutcome = ScheduleOutcome.SkippedMisfire,
                MergedOccurrences = settings.Text("merged")?.Split('/').Select(Settings.Parse).ToArray() is { } merged
                    ? [new SkippedOccurrences(merged[0], merged[1], (int)merged[2], IsAtLeast: false)]
                    : [],
            },
            ReplacedFireTimeMs = settings.Text("replaces") is { } replaced ? Settings.Parse(replaced) : null,
        };
    }

    // Parses "1000+50" as an occurrence with fire time 1000 that is due 50 ms later.
    private static PlannedOccurrence Occurrence(string text, OccurrenceKind kind)
    {
        var parts = text.Split('+').Select(Settings.Parse).ToArray();
        return new PlannedOccurrence(parts[0], parts.Sum(), kind);
    }

    private static GrantLeases Grant(uint session, Settings settings)
    {
        var slots = (int)settings.Number("slots", 1);
        var window = (int)settings.Number("window", slots);
        return new GrantLeases(session, slots, window, settings.Number("bytes", 1 << 20));
    }

    private static OpenSession Open(string[] names, Settings settings) => new(
        new SessionId(1, (ulong)names[0].Length), settings.Text("namespace") ?? Namespace, names[1..],
        Limits.DefaultSessionTtlMs, names[0]);

    // "ack-all 1 17 256": session 1 reports success for the 256 runs of the block with first token 17.
    private static AckRuns AckAll(string[] names)
    {
        var count = int.Parse(names[2], CultureInfo.InvariantCulture);
        var bits = new byte[(count + 7) / 8];
        for (var bit = 0; bit < count; bit++)
        {
            bits[bit / 8] |= (byte)(1 << (bit % 8));
        }

        return new AckRuns(Session(names), Token(names[1]), count, bits, []);
    }

    private static AckItem Item(string run, string ack, Settings settings)
    {
        var (seq, token) = Run(run);
        var said = Enum.Parse<AckType>(ack, ignoreCase: true);
        return new AckItem(seq, token, said, Utf8(settings.Text("detail") ?? ""))
        {
            DelayMs = settings.Number("delay", 0),
            Session = (uint)settings.Number("session", 0),
            RunMs = (int)settings.Number("run", 0),
        };
    }

    private static JobRef[] Jobs(string id) => [new JobRef(Id(id))];

    // "block/2" stands for the ID of the job at position 2 of the block.
    private static byte[] Id(string text) => text.Split('/') is ["block", var position]
        ? JobIds.FormatUuid(BlockIdHigh, BlockIdLow + (ulong)Settings.Parse(position))
        : Utf8(text);

    // "3@7" is run 3 with token 7.
    private static RunRef Run(string text)
    {
        var parts = text.Split('@');
        return new RunRef(long.Parse(parts[0], CultureInfo.InvariantCulture), Token(parts[1]));
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private static FencingToken Token(string text) => new(long.Parse(text, CultureInfo.InvariantCulture));

    private static uint Session(string[] names) => uint.Parse(names[0], CultureInfo.InvariantCulture);

    private sealed class Settings(string[] words)
    {
        public string? Text(string name) =>
            words.FirstOrDefault(word => word.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];

        public long Number(string name, long otherwise) =>
            Text(name) is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : otherwise;

        public FencingToken[] Tokens(string name) =>
            [.. (Text(name) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Token)];

        // Syntax: "attempts=3 backoff=100 backoff-max=1000" or "delays=100,200", plus max-age=, run-timeout= and
        // once=yes.
        public RunPolicy? Policy()
        {
            var rule = Text("attempts") is null
                ? RunPolicy.Unset
                : new RunPolicy((int)Number("attempts", 5), Number("backoff", 1_000), Number("backoff-max", 3_600_000));
            var policy = rule with
            {
                Delays = Text("delays") is { } delays ? new RetryDelays([.. delays.Split(',').Select(Parse)]) : default,
                MaxAgeMs = Number("max-age", 0),
                RunTimeoutMs = Number("run-timeout", 0),
                Delivery = Text("once") == "yes" ? Delivery.AtMostOnce : Delivery.AtLeastOnce,
            };
            return policy == RunPolicy.Unset ? null : policy;
        }

        // Syntax: "in-flight=2 rate=10/1000 burst=3". Prefix a setting with "key-" for the per-key limit.
        public RunLimit Limit(string prefix)
        {
            var rate = Text(prefix + "rate")?.Split('/').Select(Parse).ToArray();
            return new RunLimit(
                (int)Number(prefix + "in-flight", 0),
                rate is null ? default : new Rate((int)rate[0], rate[1], (int)Number(prefix + "burst", 1)));
        }

        // Syntax: "unique=order-7 conflict=replace scope=whilepending version=3 owner=7".
        public UniqueRule? Unique() => Text("unique") is not { } key ? null : new UniqueRule(
            Utf8(key),
            Enum.Parse<UniqueScope>(Text("scope") ?? "WhileActive", ignoreCase: true),
            Enum.Parse<UniqueConflict>(Text("conflict") ?? "Reject", ignoreCase: true))
        {
            Version = Number("version", 0),
            Owner = Number("owner", 0),
        };

        // "follows=3/1/ondead" is the on-dead job of run 3, whose outcome has cluster-wide sequence number 1.
        public FollowUp? Follows() => Text("follows")?.Split('/') is not { } parts ? null : new FollowUp(
            Parse(parts[0]), Parse(parts[1]), Enum.Parse<FollowUpKind>(parts[2], ignoreCase: true));

        public static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);
    }
}
