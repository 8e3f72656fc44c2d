using System.Text;
using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>
/// Generates commands that combine batches with other features: small batches whose jobs have follow-ups, unique keys
/// and start deadlines, in queues with short retention and a namespace with small quotas.
/// </summary>
internal sealed class BatchCommands(Random random, ModelState state, JobSpecGenerator specs)
{
    private const string Namespace = "default";

    public Command Next(string queue) => random.Next(100) switch
    {
        < 12 => Open(),
        < 37 => Add(queue),
        < 57 when state.Owed.Count > 0 => SubmitFollowUp(queue),
        < 70 => new CloseBatch(Namespace, Name()),
        < 72 => new CloseBatch(Namespace, Name())
        {
            Cancel = new StartBulkOperation(
                Namespace, $"bulk-{random.Next(4)}", new BulkAction(BulkKind.Cancel), new BulkScope("", 0, false),
                default),
        },
        < 77 => new AcceptBatch(Namespace, Name()),
        < 84 => new CancelJobs(Namespace, Member(), Force: random.Next(2) == 0),
        < 87 => new DeleteJobs(Namespace, Member()),
        < 95 => new RequeueJobs(Namespace, Member(), AllowDuplicateRun: true),
        < 98 => new PutQueue(Namespace, queue, RunPolicy.Unset) { History = new RetentionPolicy(Hours(), Hours()) },
        _ => new PutNamespace(Namespace, null) { Limits = Quotas() },
    };

    private OpenBatch Open()
    {
        var followUps = random.Next(4);
        var runs = state.Runs.Values.Where(static run => run is { IsLive: true, Schedule: not null }).ToArray();
        var batch = new NewJob
        {
            Id = Utf8(random.Next(4) == 0 ? Name() : $"batch-{state.LastSeq}"),
            ContentHash = (ulong)followUps,
            Spec = new JobSpec { OnSuccess = new byte[followUps & 1], OnDead = new byte[followUps & 2] },
        };
        return new OpenBatch(Namespace, batch)
        {
            Run = random.Next(4) switch
            {
                0 => random.NextInt64(1, state.LastSeq + 3),
                1 when runs.Length > 0 => runs[random.Next(runs.Length)].Seq,
                _ => 0,
            },
        };
    }

    private SubmitJobs Add(string queue)
    {
        var name = Name();
        var jobs = Enumerable.Range(0, random.Next(1, 3)).Select(_ => Job() with
        {
            Id = Utf8($"{name}/{random.Next(4)}"),
            BatchName = random.Next(20) == 0 ? default : Utf8(name),
        });
        return new SubmitJobs(Namespace, [queue], [.. jobs]);
    }

    private SubmitJobs SubmitFollowUp(string queue)
    {
        var ((seq, kind), number) = state.Owed.OrderBy(owed => owed.Key).ElementAt(random.Next(state.Owed.Count));
        var job = Job() with { SourceFollowUp = new FollowUp(seq, number, kind) };

        // Occasionally use a due time beyond the maximum, so that the submit is rejected.
        return new SubmitJobs(Namespace, [queue], [random.Next(6) == 0 ? job with { DueMs = 1L << 40 } : job]);
    }

    private NewJob Job() => new()
    {
        ContentHash = random.Next(9) == 0 ? 1UL : 0,
        Spec = new JobSpec
        {
            Policy = random.Next(2) == 0 ? new RunPolicy(1, 1, 1) : null,
            StartDeadlineMs = random.Next(8) == 0 ? random.Next(1, 500) : 0,
            Unique = random.Next(8) == 0 ? specs.Unique() : null,
            OnSuccess = new byte[random.Next(3) / 2],
            OnDead = new byte[random.Next(3) / 2],
        },
    };

    /// <summary>Returns a random batch name, biased toward recent batches.</summary>
    public string Name() => state.Batches.Count == 0
        ? "batch-0"
        : state.Batches[^random.Next(1, 1 + Math.Min(state.Batches.Count, random.Next(3) == 0 ? 99 : 2))].Name;

    private JobRef[] Member()
    {
        ModelRun[] members = [.. state.FindBatch(Namespace, Name())?.Members.OrderBy(static run => run.Seq)
            ?? Enumerable.Empty<ModelRun>()];
        ModelRun[] dead =
            [.. state.Batches.SelectMany(static batch => batch.Members).Where(static run => run.State == RunState.Dead)
                .OrderBy(static run => run.Seq)];
        members = random.Next(2) == 0 && dead.Length > 0 ? dead : members;
        return [new JobRef(Utf8(members.Length == 0 ? "nobody" : members[random.Next(members.Length)].Id))];
    }

    // Randomly picks a duration on either side of the batch retention period.
    private int Hours() => random.Next(4) == 0 ? 30 * 24 : 1;

    private NamespaceLimits Quotas() => random.Next(3) == 0
        ? new NamespaceLimits(0, 0, state.Runs.Values.Count(static run => run.IsLive) + 3, 0, random.Next(2) * 5)
        : new NamespaceLimits(
            0, 0, Limits.MaxLiveJobs, Limits.MaxPayloadBytesPerNamespace, Limits.MaxJobsPerRatePeriod);

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
