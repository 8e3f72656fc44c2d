using System.Text;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Log entries are limited to 256 KB. A larger request is split across several entries, and its caller gets one
/// response.
/// </summary>
public sealed class LargeRequestTests : IDisposable
{
    private const int Items = Limits.MaxJobsPerSubmit;
    private const int MaxEntryBytes = 262_144;

    // Several of these fit into an entry.
    private static readonly byte[] Payload = new byte[64 * 1024];

    private readonly FaultFreeLeader _leader = new(new PeriodicCalendar(3_600_000));
    private readonly List<AppliedEntry> _entries = [];

    public LargeRequestTests() => _leader.Applied += _entries.Add;

    /// <summary>The largest possible request for each command.</summary>
    public static TheoryData<string> Commands => [.. Largest.Keys];

    private static Dictionary<string, Command> Largest { get; } = new Command[]
    {
        new SubmitJobs("default", Queues(), Jobs(Limits.MaxSubmitBytes / Items)),
        new CancelJobs("default", Ids(), Force: true),
        new RequeueJobs("default", Ids(), AllowDuplicateRun: true),
        new RescheduleJobs("default", Ids(), 5, DueIsDelay: true, AllowDuplicateRun: true),
        new MoveJobs("default", Ids(), LongName(0)),
        new PutSchedules("default", Queues(), Schedules()),
        new ChangeSchedules("default", [.. Ids().Select(static job => job.Id)], ScheduleChange.Pause),
        new AckRuns(1, new FencingToken(1), Limits.MaxRunsPerGrant, AllSet(), [.. Tokens().Select(Ack)]),
        new ReleaseRuns(1, [.. Tokens().Select(static token => new RunRef(-1, token))]) { Started = Tokens() },
        new PlanOccurrences([.. Enumerable.Range(1, Items).Select(Step)]),
    }.ToDictionary(static command => command.GetType().Name);

    public void Dispose() => _leader.Dispose();

    [Theory, MemberData(nameof(Commands))]
    public void Every_item_of_the_largest_request_gets_a_result(string name)
    {
        var command = Largest[name];
        var applied = Propose(command);

        Assert.InRange(_leader.Log.LongestEntry, 1, MaxEntryBytes);
        Assert.Equal(ResultCode.Done, applied.Result.Code);
        Assert.Equal(command.CountItems(), applied.Result.Items.Length);
        Assert.Equal(AnswersTo(command.GetType()), applied.Result.Items);
        Assert.Equal(command is AckRuns ? Limits.MaxRunsPerGrant : 0, applied.Result.RejectedAcks.Length);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_job_that_a_quota_rejects_is_not_overtaken_in_the_same_or_a_later_entry(int jobsBetween)
    {
        Propose(new PutNamespace("default", CreateQueues: true) { Limits = new(PayloadBytes: 10_000) });
        var unique = new UniqueRule("u"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Reject);
        NewJob[] large = [Job("a", Payload), .. Enumerable.Repeat(Job("", Payload), jobsBetween)];
        NewJob[] small =
        [
            Job("a"), Job("b"), Job("a") with { QueueIndex = 1 }, Job("a", rule: unique), Job(""),
            Job("", rule: unique),
        ];

        var results = Propose(new SubmitJobs("default", ["q", "other"], [.. large, .. small])).Result.Items;

        var (done, full) = (ResultCode.Done, ResultCode.PayloadQuota);
        Assert.Equal(
            [.. large.Select(_ => full), full, done, done, full, done, full], results.Select(static item => item.Code));

        static NewJob Job(string key, byte[]? body = null, UniqueRule? rule = null) => new()
        {
            Spec = new JobSpec { Key = Encoding.UTF8.GetBytes(key), Body = body, Unique = rule },
        };
    }

    [Fact]
    public void Each_of_the_largest_jobs_enlarges_its_entry_only_by_what_it_needs()
    {
        var job = new NewJob { Spec = new JobSpec { Body = new byte[Limits.MaxPayloadBytes] } };

        var results = Propose(new SubmitJobs("default", ["q"], [job, job, job])).Result.Items;

        Assert.Equal([1, 2, 3], results.Select(static item => item.RunSeq));
        Assert.InRange(_leader.Log.LongestEntry, MaxEntryBytes, MaxEntryBytes + 8_192);
    }

    [Fact]
    public void Dependents_with_many_targets_are_split_in_order()
    {
        const int Count = 100;
        var dependency = new NewJob { Spec = new JobSpec() };
        Propose(new SubmitJobs("default", ["q"], [.. Enumerable.Repeat(dependency, Limits.MaxWaitTargets)]));
        WaitTarget[] targets =
            [.. Enumerable.Range(1, Limits.MaxWaitTargets).Select(static seq => new WaitTarget(seq, IsBatch: false))];
        var job = new NewJob
        {
            Spec = new JobSpec { After = new byte[1] },
            Dependencies = new(targets, WaitKind.WaitOnFailure),
        };
        _entries.Clear();

        var results = Propose(new SubmitJobs("default", ["q"], [.. Enumerable.Repeat(job, Count)])).Result.Items;

        Assert.All(results, static item => Assert.Equal(ResultCode.Done, item.Code));
        Assert.Equal(
            Enumerable.Range(targets.Length + 1, Count).Select(static seq => (long)seq),
            results.Select(static item => item.RunSeq));
        Assert.All(_entries, static entry => Assert.InRange(
            entry.Results.Sum(static result => result.Items.Length) * Limits.MaxWaitTargets,
            0, PendingEntry.MaxWaitTargetsPerEntry));
    }

    [Fact]
    public void Suspensions_count_toward_the_targets_of_an_entry()
    {
        var save = new SaveState(new LeaseRef(1, 1, new FencingToken(1)), 1, default, "")
        {
            Suspension = new Suspension(
                [.. Enumerable.Repeat(new WaitTarget(1, IsBatch: false), Limits.MaxWaitTargets)], 5_000),
        };
        var entry = new PendingEntry(1, 0, new EntryWriter());
        entry.Writer.Begin(1, 0, FeatureLevels.Version1, 0);

        var added = Enumerable.Range(1, 100).Count(id => entry.TryAddClientProposal(new((ulong)id, "test", save)));

        Assert.Equal(PendingEntry.MaxWaitTargetsPerEntry / Limits.MaxWaitTargets, added);
    }

    [Fact]
    public void Pending_schedule_changes_use_bounded_memory()
    {
        var put = Largest[nameof(PutSchedules)].Slice(..60);
        var bytes = new Proposal(1, "test", put).EstimatedBytes;
        Assert.InRange(bytes, 3 << 20, 5 << 20);
        var taken = new List<Task>();
        _leader.IsDiskHung = true;
        _leader.Run(() =>
        {
            Assert.Throws<OverloadedException>(() =>
            {
                while (taken.Count < 100)
                {
                    taken.Add(_leader.Runtime.ProposeAsync("test", put));
                }
            });

            // A small command of another kind is still accepted while the large ones are rejected.
            taken.Add(_leader.Runtime.ProposeAsync("test", new PauseQueue("default", "q", IsPaused: true)));
            return Task.CompletedTask;
        });
        Assert.Equal(((64 << 20) / bytes) + 1, taken.Count - 1);

        _leader.IsDiskHung = false;
        _leader.Run(() => Task.WhenAll(taken));
        taken.Clear();
        _leader.Run(() => _leader.Runtime.ProposeAsync("test", put));
    }

    [Fact]
    public void Batch_follow_ups_count_toward_the_memory_limit_for_pending_commands()
    {
        var batch = new NewJob { Spec = new JobSpec { OnSuccess = Payload } };

        Assert.InRange(
            new Proposal(1, "test", new OpenBatch("default", batch)).EstimatedBytes, Payload.Length, int.MaxValue);
    }

    [Fact]
    public void Commands_that_cannot_be_split_fit_in_one_entry()
    {
        var delays = new RetryDelays([.. Enumerable.Repeat(long.MaxValue, Limits.MaxRetryDelayCount)]);
        var queues = Queues()[..Limits.MaxQueuesPerSession];
        Command[] commands =
        [
            new ExpireSession(1, [.. Tokens().Select(static token => new FencingToken(token.Value << 50))]),
            new OpenSession(default, LongName(0), queues, 3_000, LongName(1)) { WorkerVersion = LongName(2) },
            new PutQueue(LongName(0), LongName(1), new RunPolicy(5, 1, 1) { Delays = delays }),
        ];
        Assert.All(commands, command => Assert.NotEqual(ResultCode.None, Propose(command).Result.Code));
        Assert.InRange(_leader.Log.LongestEntry, 1, MaxEntryBytes);
    }

    [Fact]
    public void Schedules_with_large_payloads_are_changed_together_and_get_their_occurrences()
    {
        Propose(Largest[nameof(PutSchedules)]);
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(10)));
        var schedules = Array.ConvertAll(Schedules(), static schedule =>
            schedule with
            {
                Job = schedule.Job with { ContentHash = 2, Spec = schedule.Job.Spec with { Priority = 1 } },
            });

        var changed = Propose(new PutSchedules("default", Queues(), schedules));
        Assert.All(changed.Result.Items, static item => Assert.Equal(ResultCode.Done, item.Code));
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(10)));

        Assert.Equal(Items, _leader.Schedules().Count(static schedule => schedule.UpcomingOccurrences.Count == 2));
        Assert.InRange(_leader.Log.LongestEntry, 1, MaxEntryBytes);
    }

    [Fact]
    public void Small_requests_do_not_wait_behind_a_large_one()
    {
        var large = Task.CompletedTask;
        _leader.Run(async () =>
        {
            var worker = await _leader.OpenAsync("default", "q", slots: 1, prefetch: 0, TimeSpan.FromMilliseconds(1));
            large = _leader.Runtime.ProposeAsync("test", Largest[nameof(PutSchedules)]);
            for (var i = 1; i <= 10; i++)
            {
                await _leader.SubmitAsync("default", "q", jobs: 1, delayMs: 1);
                await _leader.PauseAsync(TimeSpan.FromMilliseconds(50));
                Assert.Equal(i, worker.Started.Count);
            }

            Assert.False(large.IsCompleted);
            await large;
        });
    }

    [Fact]
    public void A_repeated_ID_in_a_split_request_is_a_duplicate()
    {
        var jobs = Jobs(1_000);
        jobs[^1] = jobs[0];
        var items = Propose(new SubmitJobs("default", Queues(), jobs)).Result.Items;

        Assert.Equal((ResultCode.Done, ResultCode.Duplicate), (items[0].Code, items[^1].Code));
        Assert.Equal(items[0].RunSeq, items[^1].RunSeq);
    }

    [Fact]
    public void The_caller_gets_NotLeader_if_nothing_was_appended()
    {
        _leader.Log.IsRejecting = true;
        Assert.Throws<NotLeaderException>(() => Propose(Largest[nameof(SubmitJobs)]));
    }

    // The error must not be "not leader", because that implies that nothing was written. The caller would then retry
    // and duplicate the jobs that have no ID.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_caller_gets_CommitUnknown_if_only_some_parts_were_appended(bool isDeposed)
    {
        _leader.Applied += entry =>
        {
            _leader.Log.IsRejecting = entry.Entry.Commands.Any(static command => command is SubmitJobs);
            if (isDeposed && _leader.Log.IsRejecting)
            {
                _leader.Log.Depose();
            }
        };
        Assert.Throws<CommitUnknownException>(() => Propose(Largest[nameof(SubmitJobs)]));
        Assert.Single(_entries, static entry => entry.Entry.Commands.Any(static command => command is SubmitJobs));
    }

    [Fact]
    public void Large_requests_count_toward_the_backlog_limit_until_they_are_written()
    {
        const long Capacity = LeaderOptions.DefaultMaxQueuedSubmitBytes / Limits.MaxSubmitBytes;
        List<Task> requests = [];

        // The requests arrive more slowly than entries are written, but faster than their parts are.
        Assert.Throws<OverloadedException>(() => _leader.Run(async () =>
        {
            while (requests.Count(static request => !request.IsCompleted) < Capacity + 10)
            {
                requests.Add(_leader.Runtime.ProposeAsync("test", Largest[nameof(SubmitJobs)]));
                await _leader.PauseAsync(TimeSpan.FromMilliseconds(2));
            }
        }));
    }

    [Fact]
    public void Zone_data_of_several_megabytes_is_installed_with_its_last_part()
    {
        var data = new byte[5_000_000];
        new Random(1).NextBytes(data);
        var arrived = 0;
        _leader.Applied += entry =>
        {
            arrived += entry.Entry.Commands.OfType<InstallTimeZoneData>().Sum(static part => part.Data.Length);
            Assert.Equal(
                arrived == data.Length,
                _leader.Read(static engine => engine.SchedulePlanning.TimeZoneData.InstallCount) == 1);
        };
        var applied = Propose(new InstallTimeZoneData("2026a", data));

        Assert.Equal((ResultCode.Done, 1), (applied.Result.Code, applied.Result.ReturnValue));
        Assert.True(_leader.Read(static engine => engine.SchedulePlanning.TimeZoneData.Data).Span.SequenceEqual(data));
        Assert.InRange(_leader.Log.LongestEntry, 1, MaxEntryBytes);
    }

    [Fact]
    public void The_leaders_own_commands_fit_into_a_full_entry()
    {
        var entry = NewEntry();
        ulong id = 0;
        while (entry.TryAddClientProposal(new Proposal(++id, "test",
            new SubmitJobs("a", ["b"], [new NewJob { Spec = new JobSpec { Body = Payload } }]))))
        {
        }

        while (entry.TryAddClientProposal(new Proposal(++id, "test", new PauseQueue("a", "b", true))))
        {
        }

        var callers = entry.Proposals.Count;
        entry.AddLeaderProposal(new Proposal(++id, "leader", new AdvanceTime(long.MaxValue)));
        for (var i = 0; i < new LeaderOptions().MaxLeaseGrantsPerEntry; i++)
        {
            entry.AddLeaderProposal(new Proposal(++id, "leader", new GrantLeases(uint.MaxValue, -1, -1, -1)));
        }

        Assert.Equal(callers + 1 + 64, entry.Proposals.Count);
        Assert.InRange(entry.Writer.Finish().Length, MaxEntryBytes - 4_096, MaxEntryBytes);
    }

    [Fact]
    public void A_command_that_cannot_be_serialized_uses_no_space()
    {
        var entry = NewEntry();
        Assert.True(entry.TryAddClientProposal(new Proposal(1, "test", new PutNamespace("\uD800", true))));
        Assert.True(entry.TryAddClientProposal(new Proposal(2, "test", Largest[nameof(SubmitJobs)])));
        Assert.False(entry.TryAddClientProposal(new Proposal(3, "test", Largest[nameof(SubmitJobs)])));
        Assert.Equal([2UL], entry.Proposals.Select(static proposal => proposal.Id));
    }

    private static PendingEntry NewEntry()
    {
        var entry = new PendingEntry(1, 0, new EntryWriter());
        entry.Writer.Begin(1, 0, 0);
        return entry;
    }

    private AppliedCommand Propose(Command command)
    {
        AppliedCommand? applied = null;
        _leader.Run(async () => applied = await _leader.Runtime.ProposeAsync("test", command));
        return applied!;
    }

    // The engine's results for all commands of one type, in log order.
    private IEnumerable<ItemResult> AnswersTo(Type command) =>
        from entry in _entries
        from position in Enumerable.Range(0, entry.Results.Length)
        where entry.Entry.Commands[position].GetType() == command
        from item in entry.Results[position].Items
        select item;

    // Returns a name of the maximum size: 128 characters, nearly all of which take three bytes in UTF-8.
    private static string LongName(int number) => $"{number:0000}".PadLeft(Limits.MaxNameChars, '\u20AC');

    private static string[] Queues() => [.. Enumerable.Range(0, Items).Select(LongName)];

    private static JobRef[] Ids() => [.. Queues().Select(static id => new JobRef(Encoding.UTF8.GetBytes(id)))];

    private static FencingToken[] Tokens() =>
        [.. Enumerable.Range(1, Limits.MaxLeasesPerSession).Select(static token => new FencingToken(token))];

    private static AckItem Ack(FencingToken token) =>
        new(-1, token, AckType.Success, Payload.AsMemory(0, Limits.MaxInlineResultBytes));

    private static byte[] AllSet() => [.. Enumerable.Repeat((byte)255, Limits.MaxRunsPerGrant / 8)];

    private static NewJob[] Jobs(int bytes) => [.. Ids().Select((job, i) => new NewJob
    {
        Id = job.Id,
        QueueIndex = i,
        DueIsDelay = true,
        DueMs = 1_000,
        Spec = new JobSpec { Body = Payload.AsMemory(0, bytes) },
    })];

    private static ScheduleSpec[] Schedules() => [.. Ids().Select(static (name, i) => new ScheduleSpec
    {
        Name = name.Id,
        Job = new NewJob { QueueIndex = i, ContentHash = 1, Spec = new JobSpec { Body = Payload } },
    })];

    private static ScheduleStep Step(int schedule) =>
        new(schedule, schedule, 0, null, [new PlannedOccurrence(1, 1, OccurrenceKind.OnTime)], IsLast: false)
        {
            Job = new NewJob { Spec = new JobSpec { Body = Payload } },
        };
}
