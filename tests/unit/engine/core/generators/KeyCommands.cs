using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>
/// Adds operations by key, versions and owners to other generated commands. Versions rise slowly and overlap, so that
/// operations are often repeated or overtaken.
/// </summary>
internal sealed class KeyCommands(Random random)
{
    private readonly JobSpecGenerator _specs = new(random, ids: 40, maxBytes: 40);
    private int _operations;

    public Command Vary(Command command, long clockMs) => command switch
    {
        SubmitJobs submit when random.Next(2) == 0 => submit with
        {
            Jobs = [.. submit.Jobs.Take(3).Select(job => Set(job, submit.Queues[job.QueueIndex], clockMs))],
        },
        CancelJobs cancel when random.Next(4) > 0 =>
            new CancelByKey(cancel.Namespace, Key()) { Version = Version(), Owner = Owner() },
        RescheduleJobs change => change with { IsByOwner = clockMs % 2 == 0 },
        PutSchedules put => put with
        {
            Schedules = [.. put.Schedules.Select(spec => spec with { Version = Version(), VersionOwner = Owner() })],
        },
        ChangeSchedules { IsDelete: true } delete => delete with { Versions = [Version()], VersionOwner = Owner() },
        _ => command,
    };

    // Most jobs become sets. The others keep a random scope and conflict policy, so that sets meet all holders.
    private NewJob Set(NewJob job, string queue, long clockMs)
    {
        var unique = random.Next(4) == 0
            ? _specs.Unique()
            : new UniqueRule(Key(), UniqueScope.WhileActive, UniqueConflict.Latest) { Version = Version() };
        job = job with
        {
            DueMs = random.Next(2) == 0 ? job.DueMs : job.DueIsDelay ? 0 : clockMs,
            Spec = job.Spec with { Unique = unique with { Owner = Owner() } },
        };
        return job with { ContentHash = ContentHash.Compute(job, queue) };
    }

    private byte[] Key() => Encoding.UTF8.GetBytes($"order-{random.Next(3)}");

    private long Version() => random.Next(4) == 0 ? 0 : (_operations++ / 3) + random.Next(1, 6);

    private long Owner() => Math.Max(0, random.Next(8) - 5);
}
