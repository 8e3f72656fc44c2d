using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Each constant in <see cref="Limits"/> has a boundary test: the limit is accepted and limit + 1 is not. The server
/// enforces limits on request values, and the engine enforces the rest.
/// </summary>
public sealed partial class LimitTests
{
    private const long DayMs = 24 * 3_600_000L;
    private const long RunTimeoutMs = 60_000;

    private static readonly Dictionary<string, Func<long, bool>> EngineRows = new()
    {
        [nameof(Limits.MaxWorkUnitsPerEntry)] = n => InGroup(cluster =>
        {
            for (var left = n; left > 0; left -= 1_000)
            {
                cluster.Submit((int)Math.Min(left, 1_000), new NewJob { DueMs = 5 });
            }

            cluster.ClockMs = 5;
            return cluster.Apply(new AdvanceTime(5)).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxReadBytesPerEntry)] = n => InGroup(cluster =>
        {
            const int Chunk = RecordPrefetcher.RecordsPerChunk;
            cluster.Submit(Chunk - 1, new NewJob { Spec = new JobSpec { Body = new byte[n / Chunk] } });
            cluster.Submit(2, new NewJob { Spec = new JobSpec { Body = new byte[(n / Chunk) + (n % Chunk)] } });
            JobRef[] jobs = [.. Enumerable.Range(1, Chunk + 1).Select(seq => new JobRef(JobIds.FormatFromSeq(seq)))];
            return !cluster.Apply(new CancelJobs("default", jobs, Force: false)).IsCutShort;
        }),
        [nameof(Limits.MaxRunsPerGrant)] = n => InGroup(cluster =>
        {
            cluster.Submit((int)n);
            return cluster.Grant() == n;
        }),
        [nameof(Limits.MaxBytesPerGrant)] = n => InGroup(cluster =>
        {
            cluster.Submit(1, new NewJob { Spec = new JobSpec { Body = new byte[n / 2] } });
            cluster.Submit(1, new NewJob { Spec = new JobSpec { Body = new byte[n - (n / 2)] } });
            return cluster.Grant() == 2;
        }),
        [nameof(Limits.MaxLeasesPerSession)] = n => InGroup(cluster =>
        {
            cluster.Submit((int)n);
            while (cluster.Grant() > 0) { }
            return cluster.Engine.Sessions.Find(1)!.LeasedCount == n;
        }),
        [nameof(Limits.MaxQueuesPerSession)] = n => InGroup(cluster => Opens(
            cluster, [.. Enumerable.Range(1, (int)n).Select(static i => $"q{i}")])),
        [nameof(Limits.MaxSessions)] = n => InGroup(cluster =>
        {
            // Only namespaces without sessions can take the last sessions.
            return Enumerable.Range(2, (int)n - 1).All(i => Opens(cluster, "q") || ResultCode.Done == cluster.Apply(
                new PutNamespace($"{i}", true),
                Open(new SessionId(3, (ulong)i), "q") with { Namespace = $"{i}" }).Code);
        }),
        [nameof(Limits.MaxQueues)] = n => InGroup(cluster =>
        {
            cluster.FillQueues((int)n - 1);
            return cluster.Apply(new PutNamespace("new", true), new PutQueue("new", "q", RunPolicy.Default)).Code
                == ResultCode.Done;
        }),
        [nameof(Limits.MaxNamespaces)] = n => InGroup(cluster =>
        {
            var spaces = Enumerable.Range(2, (int)n - 1).Select(static i => new PutNamespace($"{i}", false));
            return cluster.Apply([.. spaces]).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxPayloadBytesPerNamespace)] = n => InGroup(cluster =>
        {
            var limits = new NamespaceLimits(PayloadBytes: n);
            return cluster.Apply(new PutNamespace("new", null) { Limits = limits }).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxScheduleIntervalFloorMs)] = n => InGroup(cluster =>
            cluster.Apply(new PutNamespace("new", null) { ScheduleIntervalMs = n }).Code == ResultCode.Done),
        [nameof(Limits.MaxSkippedDaysPerPlanStep)] = n =>
            InGroup(cluster => cluster.SkipDays((int)n) == ResultCode.Done),
        [nameof(Limits.MaxSchedules)] = n => InGroup(cluster =>
        {
            cluster.FillSchedules((int)n - 1);
            var put = new PutSchedules("default", ["q"], [new ScheduleSpec { Name = "last"u8.ToArray() }]);
            return cluster.Apply(put).Items[0].Code == ResultCode.Done;
        }),
        [nameof(Limits.ScheduleChangeRetentionMs)] = n => InGroup(cluster =>
        {
            cluster.PutSchedule("s");
            cluster.ClockMs += n - 1;
            cluster.Apply(new AdvanceTime(cluster.ClockMs));
            return cluster.ListScheduleChanges().Count == 1;
        }),
        [nameof(Limits.KeyVersionRetentionMs)] = n => InGroup(cluster =>
        {
            var cancel = new CancelByKey("default", "k"u8.ToArray()) { Version = 1 };
            cluster.Apply(cancel);
            cluster.ClockMs += n - 1;
            return cluster.Apply(cancel).Code == ResultCode.Superseded;
        }),
        [nameof(Limits.QuotaBytesPerVersion)] = n => InGroup(cluster => ResultCode.PayloadQuota == cluster.Apply(
            new PutNamespace("default", null) { Limits = new NamespaceLimits(PayloadBytes: n - 1) },
            new CancelByKey("default", "k"u8.ToArray()) { Version = 1 }).Code),
        [nameof(Limits.VersionQuotaPerJob)] = n => InGroup(cluster =>
        {
            cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(Jobs: 1) });
            return Enumerable.Range(0, (int)n).All(i => ResultCode.Done == cluster.Apply(
                new CancelByKey("default", System.Text.Encoding.UTF8.GetBytes($"k{i}")) { Version = 1 }).Code);
        }),
        [nameof(Limits.DefaultVersionQuota)] = n => n <= NamespaceLimits.Default.MaxRetainedKeyVersions,
        [nameof(Limits.MaxChangesPerSchedule)] = n => InGroup(cluster =>
        {
            for (var i = 1; i <= n; i++)
            {
                cluster.PutSchedule("s", definition: (ulong)i);
            }

            return cluster.ListScheduleChanges().Count == n;
        }),
        [nameof(Limits.MaxScheduleChangesPerCluster)] = n => InGroup(cluster =>
        {
            cluster.PutSchedule("s");
            cluster.FillChanges((int)n - 1);
            cluster.PutSchedule("t");
            return cluster.ListScheduleChanges().Count == 2;
        }),
        [nameof(Limits.MaxLiveJobs)] = n => InGroup(cluster =>
        {
            cluster.LiveJobs = n - 1;
            return cluster.Submit(1).Items[0].Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxFollowUpBytes)] = n => InGroup(cluster => cluster.Submit(1, new NewJob
        {
            Spec = new JobSpec { OnSuccess = new byte[n - 1], OnDead = new byte[1] },
        }).Items[0].Code == ResultCode.Done),
        [nameof(Limits.MaxLiveBatchesPerNamespace)] = n =>
            InGroup(cluster => Enumerable.Range(1, (int)n).All(i => cluster.Apply(
            new OpenBatch("default", new NewJob { Id = BitConverter.GetBytes(i) })).Code == ResultCode.Done)),
        [nameof(Limits.MaxRetainedBatchesPerNamespace)] = n => InGroup(cluster => cluster.FinishBatches((int)n)),
        [nameof(Limits.BatchQuotaPerJob)] = n => InGroup(cluster =>
        {
            cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(Jobs: 1) });
            return cluster.FinishBatches((int)n);
        }),
        [nameof(Limits.QuotaBytesPerBatch)] = n => InGroup(cluster =>
        {
            var limits = new NamespaceLimits(PayloadBytes: (20 * n) - 1);
            cluster.Apply(new PutNamespace("default", null) { Limits = limits });
            return !cluster.FinishBatches(20);
        }),
        [nameof(Limits.MaxJobsPerBatch)] = n => InGroup(cluster =>
        {
            cluster.OpenBatch("b", members: n - 1);
            return cluster.Submit(1, new NewJob { BatchName = "b"u8.ToArray() }).Items[0].Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxPoliciesPerNamespace)] = n => InGroup(cluster =>
        {
            cluster.Policies = (int)n - 1;
            return cluster.Submit(1,
                new NewJob { Spec = new JobSpec { Policy = new RunPolicy(1, 1, 1) } }).Items[0].Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxDueMs)] = n => InGroup(
            cluster => cluster.Submit(1, new NewJob { DueMs = n }).Items[0].Code == ResultCode.Done),
        [nameof(Limits.MaxLiveRunsPerSchedule)] = n => InGroup(
            cluster => cluster.Occur(ScheduleOverlap.AllowAll, (int)n, OccurrenceKind.OnTime).LiveRunSeqs.Count == n),
        [nameof(Limits.MaxWaitingOccurrences)] = n => InGroup(
            cluster => cluster.Occur(ScheduleOverlap.BufferAll, (int)n + 1, OccurrenceKind.OnTime)
                .WaitingOccurrenceCount == n),
        [nameof(Limits.MaxWaitingMissedOccurrences)] = n => InGroup(
            cluster => cluster.Occur(ScheduleOverlap.Skip, (int)n + 1, OccurrenceKind.CatchUp)
                .WaitingOccurrenceCount == n),
        [nameof(Limits.MaxFiredRangesPerSchedule)] = n => InGroup(cluster => cluster.CountPassed((int)n) == n),
        [nameof(Limits.MaxUncountedReleases)] = n => InGroup(cluster =>
        {
            cluster.Submit(1);
            for (var i = 0; i < n; i++)
            {
                cluster.Grant();
                cluster.Apply(new ReleaseRuns(1, [new RunRef(1, cluster.Effects.GrantedLeases[0].FirstToken)]));
            }

            return cluster.Engine.Runs.Find(1)!.Value.State == RunState.Ready;
        }),
        [nameof(Limits.MaxRunsPerFairnessTurn)] = n => InGroup(cluster =>
        {
            cluster.MeanRunUs = 1;
            cluster.Submit(20, new NewJob { Spec = new JobSpec { Key = "a"u8.ToArray() } });
            cluster.Submit(20, new NewJob { Spec = new JobSpec { Key = "b"u8.ToArray() } });
            cluster.Grant((int)n);
            return cluster.Effects.GrantedLeases[0].Runs.All(static run => run.Seq <= 20);
        }),
        [nameof(Limits.FairnessTimeSliceMs)] = n => InGroup(cluster =>
        {
            cluster.MeanRunUs = n * 500;
            cluster.Submit(2, new NewJob { Spec = new JobSpec { Key = "a"u8.ToArray() } });
            cluster.Submit(2, new NewJob { Spec = new JobSpec { Key = "b"u8.ToArray() } });
            cluster.Grant(2);
            return cluster.Effects.GrantedLeases[0].Runs[1].Seq == 2;
        }),
        [nameof(Limits.MaxPriorityAgingMs)] = n => InGroup(cluster =>
        {
            return cluster.Apply(new PutQueue("default", "q", RunPolicy.Unset) { AgingMs = n }).Code == ResultCode.Done;
        }),
        [nameof(Limits.LeaseDeadlineFactor)] = n => InGroup(
            cluster => HoldsLeaseAt(cluster, (n * RunTimeoutMs) - 1, isNewTerm: false)),
        [nameof(Limits.MaxLeaseGraceMs)] = n => InGroup(
            cluster => HoldsLeaseAt(cluster, (2 * RunTimeoutMs) + n - 1, isNewTerm: true)),
        [nameof(Limits.MaxClosedSessions)] = n => InGroup(cluster =>
        {
            foreach (var ended in Enumerable.Range(1, (int)n).Chunk(1_000))
            {
                cluster.Apply([.. ended.SelectMany(static number => new Command[]
                {
                    new ExpireSession((uint)number, []), Open(new SessionId(2, (ulong)number), "q"),
                })]);
            }

            return cluster.Engine.Sessions.TryFindNumber(new SessionId(1, 1), out _);
        }),
        [nameof(Limits.MaxCalendars)] = n => InGroup(cluster => Enumerable.Range(0, (int)n).All(i =>
            cluster.Apply(new PutNamespace($"{i}", false), new PutCalendar($"{i}", "c", default)).Code
                == ResultCode.Done)),
        [nameof(Limits.MaxCalendarsPerNamespace)] = n => InGroup(cluster => Enumerable.Range(0, (int)n).All(i =>
            cluster.Apply(new PutCalendar("default", $"{i}", default)).Code == ResultCode.Done)),
        [nameof(Limits.MaxCalendarBytes)] = n => InGroup(cluster =>
            cluster.Apply(new PutCalendar("default", "c", new byte[n])).Code == ResultCode.Done),
        [nameof(Limits.MaxScheduleSetsPerNamespace)] = n => InGroup(cluster => Enumerable.Range(0, (int)n).All(i =>
            cluster.Apply(new ClaimScheduleSet("default", $"{i}", "old")).Code == ResultCode.Done)),
        [nameof(Limits.MaxBuildsPerScheduleSet)] = n => InGroup(cluster => StaysOlder(cluster, "set", () =>
        {
            cluster.ClockMs++;
            for (var i = 2; i < n; i++)
            {
                cluster.Apply(new ClaimScheduleSet("default", "set", $"{i}"));
            }
        })),
        [nameof(Limits.MaxProcessesPerAppBuild)] = n => InGroup(cluster => StaysOlder(cluster, "set", () =>
        {
            // Start and stop n - 1 more processes of the new build. Process 0 keeps running, so the new build must
            // still own the schedule set unless the limit made the engine forget process 0.
            ClaimScheduleSet[] others = [.. Enumerable.Range(1, (int)n - 1)
                .Select(static i => new ClaimScheduleSet("default", "set", "new") { Process = i })];
            Array.ForEach(others, claim => cluster.Apply(claim));
            Array.ForEach(others, claim => cluster.Apply(claim with { IsStopping = true }));
        })),
        [nameof(Limits.MaxStateValuesPerScheduleSet)] = n => InGroup(cluster => cluster.Apply(
            new ClaimScheduleSet("default", "set", "new") { State = new long[n] }).Code == ResultCode.Done),
        [nameof(Limits.AppBuildClaimTimeoutMs)] = n => InGroup(
            cluster => StaysOlder(cluster, "set", () => cluster.ClockMs += n)),
        [nameof(Limits.MaxApiTokens)] = n => InGroup(cluster => cluster.Apply(
            [.. Enumerable.Range(1, (int)n).Select(static i => Token($"{i}", (ulong)i))]).Code == ResultCode.Done),
        [nameof(Limits.MaxApiTokensPerName)] = n => InGroup(cluster => cluster.Apply(
            [.. Enumerable.Range(1, (int)n).Select(static i => Token("ci", (ulong)i))]).Code == ResultCode.Done),
        [nameof(Limits.MaxLoginsPerUser)] = n => InGroup(cluster =>
        {
            cluster.Apply([.. Enumerable.Range(1, (int)n).Select(
                static i => Token("anna", (ulong)i) with { OpenedBy = 0 })]);
            return cluster.Engine.Cluster.ApiTokens is [{ Number: 1 }, ..];
        }),
        [nameof(Limits.MaxClusterSettings)] = n => InGroup(cluster => cluster.Apply(
            [.. Enumerable.Range(1, (int)n).Select(static i => new PutSetting($"{i}", new byte[1]))])
            .Code == ResultCode.Done),
        [nameof(Limits.MaxSettingBytes)] = n => InGroup(cluster =>
            cluster.Apply(new PutSetting("a", new byte[n])).Code == ResultCode.Done),
        [nameof(Limits.MaxRoleBindingBytes)] = n => InGroup(cluster =>
            cluster.Apply(Token("ci", 1) with { Grants = new byte[n] }).Code == ResultCode.Done),
        [nameof(Limits.MinLateScheduleGraceMs)] = n => InGroup(cluster => cluster.IsLateAfter(n, everyMs: 1_000)),
        [nameof(Limits.MaxLateScheduleGraceMs)] = n => InGroup(cluster => !cluster.IsLateAfter(n - 1, everyMs: DayMs)),
        [nameof(Limits.MaxFiringAlerts)] = n => InGroup(cluster => cluster.Apply(new ChangeAlerts(
            [.. Enumerable.Range(1, (int)n).Select(static i => Alert($"{i}"))], [])).ReturnValue == n),
        [nameof(Limits.MaxPendingNotifications)] = n => InGroup(cluster =>
        {
            var notices = Enumerable.Repeat(new NewNotification("a", default), (int)n);
            cluster.Apply(new ChangeAlerts([], []) { Notifications = [.. notices] });
            return cluster.Engine.Cluster.PendingNotifications is [{ Number: 1 }, ..];
        }),
        [nameof(Limits.MaxNotificationBytes)] = n => InGroup(cluster => cluster.Apply(
            new ChangeAlerts([], []) { Notifications = [new NewNotification("a", new byte[n])] })
                .Code == ResultCode.Done),
        [nameof(Limits.MaxAlertCauseChars)] = n => InGroup(cluster => cluster.Apply(new ChangeAlerts(
            [Alert("q") with { Cause = new string('a', (int)n) }], [])).Code == ResultCode.Done),
        [nameof(Limits.TimeZoneUploadTimeoutMs)] = n => InGroup(cluster =>
        {
            var first = new InstallTimeZoneData("2026a", new byte[2]) { Part = new ZonePart(4, 0, 1) };
            cluster.Apply(first);
            cluster.ClockMs += n;
            cluster.Apply(new AdvanceTime(cluster.ClockMs));
            return cluster.Apply(first with { Part = new ZonePart(4, 2, 1) }).Code == ResultCode.Done;
        }),
        [nameof(Limits.ClosedSessionRetentionMs)] = n => InGroup(cluster =>
        {
            Opens(cluster, "q");
            cluster.Apply(new ExpireSession(1, []));
            cluster.ClockMs = n - 1;
            cluster.Apply(new ExpireSession(2, []));
            return cluster.Engine.Sessions.TryFindNumber(new SessionId(1, 1), out _);
        }),
        [nameof(Limits.DefaultSuccessRetentionHours)] = n => InGroup(
            cluster => IsSeen(cluster, AckType.Success, (n * RetentionPolicy.HourMs) - 1)),
        [nameof(Limits.DefaultFailureRetentionHours)] = n => InGroup(
            cluster => IsSeen(cluster, AckType.Fail, (n * RetentionPolicy.HourMs) - 1)),
        [nameof(Limits.MaxRetentionHours)] = n => InGroup(cluster =>
        {
            var put = new PutQueue("default", "q", RunPolicy.Unset) { History = new RetentionPolicy(0, (int)n) };
            return cluster.Apply(put).Code == ResultCode.Done
                && IsSeen(cluster, AckType.Fail, (n * RetentionPolicy.HourMs) - 1);
        }),
        [nameof(Limits.MinRetentionMs)] = n => InGroup(
            cluster => !IsSeen(cluster, AckType.Cancel, n, inQueue: Limits.MaxOutcomesPerQueue + 1)),
        [nameof(Limits.MaxOutcomesPerQueue)] = n => InGroup(
            cluster => IsSeen(cluster, AckType.Cancel, DayMs, inQueue: n)),
        [nameof(Limits.MaxOutcomesPerNamespace)] = n => InGroup(
            cluster => IsSeen(cluster, AckType.Cancel, DayMs, inNamespace: n)),
        [nameof(Limits.MaxOutcomesPerCluster)] = n => InGroup(cluster =>
            IsSeen(cluster, AckType.Cancel, DayMs, inGroup: n) && cluster.Engine.History.LastUnlistedOutcome == 0),
        [nameof(Limits.MaxAnswers)] = n => InGroup(cluster => KeepsFirstAnswer(cluster, count: (n + 1) / 2)),
        [nameof(Limits.MaxRunningBulkOperations)] = n => InGroup(
            cluster => Enumerable.Range(1, (int)n).All(i => cluster.Apply(Bulk($"{i}")).Code == ResultCode.Done)),
        [nameof(Limits.MaxRunningBatchCancellations)] = n => InGroup(cluster => Enumerable.Range(1, (int)n).All(
            i => cluster.Apply(Bulk($"{i}") with { Scope = new BulkScope("", 0, false, i) }).Code == ResultCode.Done)),
        [nameof(Limits.MaxRetainedBulkOperations)] = n => InGroup(cluster =>
        {
            var code = ResultCode.Done;
            for (var i = 1; i <= n && code == ResultCode.Done; i++)
            {
                code = cluster.Apply(Bulk($"{i}")).Code;
                cluster.Apply(new StopBulkOperation("default", $"{i}"));
            }

            return code == ResultCode.Done;
        }),
        [nameof(Limits.UndoRetentionMs)] = n =>
        {
            using var cluster = new KeyedEngine();
            cluster.Apply(Bulk("first") with { Change = new BulkAction(BulkKind.UndoableCancel) });
            cluster.Advance(n - 1);
            return cluster.Engine.BulkOperations.FindUndo("default", "first") is not null;
        },
        [nameof(Limits.BulkOperationRetentionMs)] = n => InGroup(cluster =>
        {
            cluster.Apply(Bulk("first"), new StopBulkOperation("default", "first"));
            cluster.ClockMs = n - 1;
            cluster.Apply(Bulk("last"));
            return cluster.Engine.BulkOperations.RetainedOperations[0].StartCommand.Id == "first";
        }),
        [nameof(Limits.MaxAuditEvents)] = n => InGroup(cluster =>
        {
            var notes = Enumerable.Range(1, (int)n)
                .Select(static i => new RecordAuditEvent(AuditAction.AddMember, $"{i}"));
            cluster.Apply([.. notes]);
            return AuditOf(cluster)[^1].EventNumber == 1;
        }),
        [nameof(Limits.MaxLoginAuditEvents)] = n => InGroup(cluster =>
        {
            for (var i = 1; i <= n; i++)
            {
                cluster.Apply(LogIn($"{i}"));
            }

            return AuditOf(cluster)[^1].EventNumber == 1;
        }),
        [nameof(Limits.AuditLoginMergeWindowMs)] = n => InGroup(cluster =>
        {
            cluster.Apply(LogIn("anna"));
            cluster.ClockMs = n - 1;
            cluster.Apply(LogIn("anna"));
            return AuditOf(cluster).Count == 1;
        }),
        [nameof(Limits.AuditRetentionMs)] = n => InGroup(cluster =>
        {
            cluster.Apply(new RecordAuditEvent(AuditAction.AddMember, "n"));
            cluster.ClockMs = n - 1;
            cluster.Apply(new AdvanceTime(0));
            return AuditOf(cluster).Count == 1;
        }),
        [nameof(Limits.AuditMergeWindowMs)] = n => InGroup(cluster =>
        {
            cluster.Submit(2);
            cluster.Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(1))], Force: false));
            cluster.ClockMs = n - 1;
            cluster.Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(2))], Force: false));
            return AuditOf(cluster).Count == 1;
        }),
        [nameof(Limits.MaxRunsPerBulkStep)] = n => InGroup(cluster =>
        {
            cluster.Apply(Bulk("1"));
            return cluster.Apply(new BulkStep(1, 1, new long[n], default)).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxJobFilterBytes)] = n => InGroup(
            cluster => cluster.Apply(Bulk("1") with { Filter = new byte[n] }).Code == ResultCode.Done),
    };

    private static IReadOnlyList<AuditRow> AuditOf(NearLimitEngine cluster) =>
        cluster.Engine.Cluster.ListAuditEvents("", long.MaxValue, int.MaxValue);

    private static CreateToken LogIn(string name) =>
        new(name, SHA256.HashData(Guid.NewGuid().ToByteArray()), default) { OpenedBy = 0 };

    private static StartBulkOperation Bulk(string id) =>
        new("default", id, new BulkAction(BulkKind.Cancel), new BulkScope("", 0, IsFailedOnly: false), default);

    /// <summary>Maps each default to the limit that it must not exceed.</summary>
    private static readonly Dictionary<string, string> Defaults = new()
    {
        [nameof(Limits.DefaultPriority)] = nameof(Limits.PriorityCount),
        [nameof(Limits.DefaultMaxAttempts)] = nameof(Limits.MaxAllowedAttempts),
        [nameof(Limits.DefaultInitialBackoffMs)] = Backoff,
        [nameof(Limits.DefaultMaxBackoffMs)] = Backoff,
        [nameof(Limits.DefaultQueueQuota)] = nameof(Limits.MaxQueues),
        [nameof(Limits.DefaultKeyOverrideQuota)] = nameof(Limits.MaxKeySettings),
        [nameof(Limits.DefaultMaxHandlerPauseMs)] = nameof(Limits.MaxHandlerPauseMs),
        [nameof(Limits.DefaultSuspensionMs)] = nameof(Limits.MaxSuspensionMs),
        [nameof(Limits.DefaultScheduleQuota)] = nameof(Limits.MaxSchedules),
        [nameof(Limits.DefaultCatchUpOccurrences)] = nameof(Limits.MaxCatchUpOccurrences),
        [nameof(Limits.DefaultMinScheduleIntervalMs)] = nameof(Limits.MaxScheduleIntervalFloorMs),
        [nameof(Limits.DefaultMisfireThresholdMs)] = nameof(Limits.MaxMisfireThresholdMs),
        [nameof(Limits.DefaultSessionTtlMs)] = nameof(Limits.MaxSessionTtlMs),
        [nameof(Limits.DefaultPollSessionTtlMs)] = nameof(Limits.MaxPollSessionTtlMs),
    };

    /// <summary>These constants are costs in work units, not limits.</summary>
    private static readonly string[] Prices =
        [nameof(Limits.WorkUnitsPerOutcome), nameof(Limits.WorkUnitsPerOccurrence)];

    public static IEnumerable<TheoryDataRow<string>> Names =>
        typeof(Limits).GetFields().Where(static limit => limit.IsLiteral).Select(static limit =>
            limit.Name is nameof(Limits.MaxApiTokens) or nameof(Limits.MaxRetainedBatchesPerNamespace)
                ? new TheoryDataRow<string>(limit.Name).WithTrait("Category", "Scheduled")
                : new TheoryDataRow<string>(limit.Name));

    [Theory, MemberData(nameof(Names))]
    public void Each_limit_is_accepted_and_one_more_is_rejected(string name)
    {
        var limit = Convert.ToInt64(typeof(Limits).GetField(name)!.GetRawConstantValue(), CultureInfo.InvariantCulture);
        if (Prices.Contains(name))
        {
            Assert.InRange(limit, 1, Limits.MaxWorkUnitsPerEntry);
            return;
        }

        var isDefault = Defaults.TryGetValue(name, out var row);
        row ??= name;
        var takes = EngineRows.GetValueOrDefault(row) ?? RequestRows.GetValueOrDefault(row)
            ?? KeyRows.GetValueOrDefault(row) ?? WaitRows.GetValueOrDefault(row) ?? FamilyRows.GetValueOrDefault(row);
        Assert.True(takes is not null, $"Limits.{name} has no row here.");
        Assert.True(takes(limit), $"{limit} is rejected.");
        var beyond = name.StartsWith("Min", StringComparison.Ordinal) ? limit - 1 : limit + 1;
        Assert.True(isDefault || !takes(beyond), $"{beyond} is taken.");
    }

    [Fact]
    public void Session_numbers_wrap_around_and_skip_those_in_use()
    {
        using var cluster = new NearLimitEngine();
        cluster.LastSession = uint.MaxValue - 1;

        Assert.True(Opens(cluster, "q"));
        Assert.True(Opens(cluster, "q"));

        Assert.Equal([1, 2, uint.MaxValue], cluster.Engine.Sessions.OpenSessionNumbers);
    }

    [Fact]
    public void Keys_of_two_queues_may_have_the_same_number()
    {
        using var cluster = new NearLimitEngine();
        Opens(cluster, "a", "b");
        var job = new NewJob { DueMs = 5, Spec = new JobSpec { Key = "eu"u8.ToArray() } };
        cluster.Apply(new SubmitJobs("default", ["a", "b"], [job, job with { QueueIndex = 1 }]));
        cluster.MakeKeysCollide();
        cluster.ClockMs = 5;

        cluster.Apply(new AdvanceTime(5));
        Assert.Equal(2, cluster.Apply(new GrantLeases(2, 9, 9, 99)).ReturnValue);
        cluster.Apply(new ExpireSession(2, []));
        JobRef[] jobs = [new(JobIds.FormatFromSeq(1)), new(JobIds.FormatFromSeq(2))];
        Assert.All(cluster.Apply(new CancelJobs("default", jobs, Force: false)).Items, static result =>
            Assert.Equal(RunState.Cancelled, result.State));
    }

    [Fact]
    public void A_negative_window_grants_nothing()
    {
        using var cluster = new NearLimitEngine();
        cluster.Submit(3);

        Assert.Equal([1, 0], [cluster.Grant(1), cluster.Grant(int.MinValue)]);
    }

    [Fact]
    public void Deleted_schedules_are_retained_only_up_to_the_byte_quota()
    {
        using var cluster = new NearLimitEngine();
        cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(PayloadBytes: 2_500) });
        byte[][] names = [[(byte)'a'], [(byte)'b'], [(byte)'c']];

        foreach (var name in names)
        {
            cluster.Apply(
                new PutSchedules("default", ["q"], [new ScheduleSpec { Name = name, Definition = new byte[1_000] }]),
                new ChangeSchedules("default", [name], ScheduleChange.Delete));
        }

        Assert.Equal([0, 2, 2], names.Select(name => cluster.Engine.Schedules.ListChangeSeqs(1, name).Length));
    }

    [Fact]
    public void Claims_never_evict_the_schedule_sets_of_another_namespace()
    {
        using var cluster = new NearLimitEngine();
        cluster.Apply(new PutNamespace("other", false), new ClaimScheduleSet("other", "shop", "b") { Owner = 1 });
        cluster.ClockMs++;

        for (var i = 0; i <= 10_000; i++)
        {
            cluster.Apply(new ClaimScheduleSet("default", $"{i}", "b") { Owner = i + 2 });
        }

        Assert.Equal(1, cluster.Engine.Schedules.GetSetOwnerId("other", "shop"));
        Assert.Equal(ResultCode.Done, cluster.Apply(new ClaimScheduleSet("other", "mail", "b")).Code);
    }

    [Fact]
    public void A_full_cluster_requeues_nothing_and_skips_occurrences()
    {
        using var cluster = new NearLimitEngine();
        cluster.Submit(1);
        End(cluster, 1, AckType.Fail);
        cluster.LiveJobs = Limits.MaxLiveJobs;

        var requeue = new RequeueJobs("default", [new JobRef(JobIds.FormatFromSeq(1))], AllowDuplicateRun: false);
        Assert.Equal(ResultCode.TooManyJobs, cluster.Apply(requeue).Items[0].Code);
        var schedule = cluster.Occur(ScheduleOverlap.AllowAll, 1, OccurrenceKind.OnTime);
        Assert.Equal(ScheduleOutcome.SkippedOverlap, Assert.Single(schedule.RecentRuns).Outcome);
    }

    [Fact]
    public void An_occurrence_row_reports_when_its_counter_saturates()
    {
        var line = OccurrenceRow.ForSkipped(
            ScheduleOutcome.SkippedMisfire, new SkippedOccurrences(1, 2, ushort.MaxValue, IsAtLeast: false));
        Assert.Equal((ushort.MaxValue, false), (line.OccurrenceCount, line.IsCountLowerBound));

        line = line.MergeSkipped(new SkippedOccurrences(3, 4, 1, IsAtLeast: false));
        Assert.Equal((ushort.MaxValue, true), (line.OccurrenceCount, line.IsCountLowerBound));

        line = line.MergeSkipped(new SkippedOccurrences(5, 6, int.MaxValue, IsAtLeast: false));
        Assert.Equal(
            (ScheduleOutcome.SkippedMisfire, ushort.MaxValue, 6),
            (line.Outcome, line.OccurrenceCount, line.LastFireTimeMs));
    }

    [Fact]
    public void An_index_works_beyond_two_billion_slots()
    {
        const long Places = 1L << 32;
        using var table = new SeqIndexTable<long>(Places);
        for (var key = 1; key <= 100; key++)
        {
            table.Add(key, -key);
        }

        Assert.All(Enumerable.Range(1, 100), key => Assert.True(table.TryGetSlot(key, out var slot) && slot == -key));
        Assert.True(table.TryRemove(50));
        Assert.False(table.TryGetSlot(50, out _));
    }

    [Fact]
    public void A_schedule_row_is_216_bytes() => Assert.Equal(216, Unsafe.SizeOf<ScheduleRow>());

    private static bool InGroup(Func<NearLimitEngine, bool> takes)
    {
        using var cluster = new NearLimitEngine();
        return takes(cluster);
    }

    private static OpenSession Open(SessionId id, params string[] queues) => new(id, "default", queues, 0, "");

    private static Alert Alert(string queue) => new(new AlertKey("default", "QUEUE_FAILING", queue), 0, 1);

    private static CreateToken Token(string name, ulong secret)
    {
        var hash = new byte[Sched.Engine.Token.HashBytes];
        BitConverter.TryWriteBytes(hash, secret);
        return new CreateToken(name, hash, default);
    }

    private static bool Opens(NearLimitEngine cluster, params string[] queues) =>
        cluster.Apply(Open(new SessionId(2, (ulong)cluster.Engine.LastAppliedIndex), queues)).Code == ResultCode.Done;

    /// <summary>Whether the old build is still denied ownership of the schedule set after the given action.</summary>
    private static bool StaysOlder(NearLimitEngine cluster, string set, Action happens)
    {
        cluster.Apply(new ClaimScheduleSet("default", set, "old"), new ClaimScheduleSet("default", set, "new"));
        happens();
        return cluster.Apply(new ClaimScheduleSet("default", set, "old")).ReturnValue == 0;
    }

    private static void End(NearLimitEngine cluster, long seq, AckType ackType)
    {
        cluster.Grant();
        cluster.Apply(new AckRuns(
            1, default, 0, default, [new AckItem(seq, cluster.Effects.GrantedLeases[0].FirstToken, ackType, default)]));
    }

    /// <summary>Whether the first job's record still exists after other jobs finish and time passes.</summary>
    [Theory]
    [InlineData(Limits.MaxOutcomesPerQueue + 1, 2)]
    [InlineData(2, Limits.MaxOutcomesPerNamespace + 1)]
    public void No_number_of_finished_jobs_evicts_a_dead_job(long inQueue, long inNamespace) => Assert.True(
        InGroup(cluster => IsSeen(cluster, AckType.Fail, 13 * DayMs, inQueue, inNamespace: inNamespace)));

    [Fact]
    public void The_outcomes_of_other_namespaces_evict_no_job() => Assert.True(
        InGroup(cluster => IsSeen(cluster, AckType.Cancel, DayMs, inGroup: 2 * Limits.MaxOutcomesPerCluster)));

    // A lone namespace gets half of the answers.
    private static bool KeepsFirstAnswer(NearLimitEngine cluster, long count)
    {
        var job = new NewJob { Id = "job"u8.ToArray() };
        for (var call = 1; call <= count; call++)
        {
            cluster.Answers.Record(ns: 1, call, in job, new ItemResult(ResultCode.BatchNotFound));
        }

        return cluster.Engine.Namespaces.HasAnswer(ns: 1, call: 1, in job);
    }

    private static bool IsSeen(
        NearLimitEngine cluster, AckType ackType, long atMs, long inQueue = 2, long inGroup = 2, long inNamespace = 2)
    {
        cluster.Submit(1);
        End(cluster, 1, ackType);
        (cluster.OutcomesInQueue, cluster.OutcomesInCluster) = (inQueue - 1, inGroup - 1);
        cluster.AddOutcomesToNamespace(inNamespace - 2);
        cluster.Submit(1);
        End(cluster, 2, ackType);
        cluster.ClockMs = atMs;
        var requeue = new RequeueJobs("default", [new JobRef(JobIds.FormatFromSeq(1))], AllowDuplicateRun: false);
        return cluster.Apply(requeue).Items[0].Code != ResultCode.JobNotFound;
    }

    private static bool HoldsLeaseAt(NearLimitEngine cluster, long atMs, bool isNewTerm)
    {
        cluster.Submit(
            1, new NewJob { Spec = new JobSpec { Policy = RunPolicy.Unset with { RunTimeoutMs = RunTimeoutMs } } });
        cluster.Grant();
        cluster.ClockMs = atMs;
        cluster.Apply(isNewTerm ? [new NewTerm(), new AdvanceTime(atMs)] : [new AdvanceTime(atMs)]);
        return cluster.Engine.Runs.Find(1)!.Value.State == RunState.Leased;
    }
}
