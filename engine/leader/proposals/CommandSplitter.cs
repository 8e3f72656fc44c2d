using Sched.Engine;

namespace Sched.Leader;

/// <summary>Splits a command that is too large for one log entry into parts, by item.</summary>
internal static class CommandSplitter
{
    /// <summary>The number of items in a command; 1 if it cannot be split.</summary>
    public static int CountOf(Command command) => command switch
    {
        SubmitJobs submit => submit.Jobs.Length,
        SubmitBlock submit => submit.Jobs.Parts,
        AckRuns ack => ack.Items.Length,
        ReleaseRuns release => release.Runs.Length,
        CancelJobs cancel => cancel.Jobs.Length,
        RequeueJobs requeue => requeue.Jobs.Length,
        RescheduleJobs change => change.Jobs.Length,
        MoveJobs move => move.Jobs.Length,
        DeleteJobs delete => delete.Jobs.Length,
        PutSchedules put => put.Schedules.Length,
        ChangeSchedules change => change.Names.Length,
        PlanOccurrences next => next.Steps.Length,
        InstallTimeZoneData install => install.Data.Length,
        _ => 1,
    };

    /// <summary>Copies the command with only the items in the given range.</summary>
    public static Command Take(Command command, Range range) => command switch
    {
        SubmitJobs submit => Take(submit, range),
        SubmitBlock submit => Take(submit, range),
        AckRuns ack => Take(ack, range),
        ReleaseRuns release => release with { Runs = release.Runs[range] },
        CancelJobs cancel => cancel with { Jobs = cancel.Jobs[range] },
        RequeueJobs requeue => requeue with { Jobs = requeue.Jobs[range] },
        RescheduleJobs change => change with { Jobs = change.Jobs[range] },
        MoveJobs move => move with { Jobs = move.Jobs[range] },
        DeleteJobs delete => delete with { Jobs = delete.Jobs[range] },
        PutSchedules put => Take(put, range),
        ChangeSchedules change => change with
        {
            Names = change.Names[range],
            Versions = change.Versions.Length == 0 ? [] : change.Versions[range],
        },
        PlanOccurrences next => next with { Steps = next.Steps[range] },
        InstallTimeZoneData install => Take(install, range),
        _ => throw new ArgumentException($"{command.GetType().Name} cannot be split.", nameof(command)),
    };

    private static SubmitJobs Take(SubmitJobs submit, Range range)
    {
        var jobs = submit.Jobs[range];
        var queues = QueuesOf(jobs.Select(static job => job.Queue));
        foreach (ref var job in jobs.AsSpan())
        {
            job = job with { Queue = Array.BinarySearch(queues, job.Queue) };
        }

        return submit with { Jobs = jobs, Queues = Array.ConvertAll(queues, queue => submit.Queues[queue]) };
    }

    private static SubmitBlock Take(SubmitBlock submit, Range range)
    {
        var start = range.Start.Value * JobBlock.PartJobs;
        var end = range.End.IsFromEnd ? submit.Jobs.Count : range.End.Value * JobBlock.PartJobs;
        return submit with { Jobs = submit.Jobs.Slice(start, Math.Min(end, submit.Jobs.Count) - start) };
    }

    private static PutSchedules Take(PutSchedules put, Range range)
    {
        var schedules = put.Schedules[range];
        var queues = QueuesOf(schedules.Select(static schedule => schedule.Job.Queue));
        foreach (ref var schedule in schedules.AsSpan())
        {
            var queue = Array.BinarySearch(queues, schedule.Job.Queue);
            schedule = schedule with { Job = schedule.Job with { Queue = queue } };
        }

        return put with { Schedules = schedules, Queues = Array.ConvertAll(queues, queue => put.Queues[queue]) };
    }

    // Returns the distinct queue indexes that one part of a split command uses. A part carries only those queues'
    // names, because the full list may be larger than a log entry.
    private static int[] QueuesOf(IEnumerable<int> queues) => [.. queues.Distinct().Order()];

    // Splits an ack command. Its bitmap of successful runs is included only in the first part.
    private static AckRuns Take(AckRuns ack, Range range)
    {
        var items = ack.Items[range];
        return range.Start.Value == 0
            ? ack with { Items = items }
            : new AckRuns(ack.Session, FencingToken.None, 0, default, items);
    }

    private static InstallTimeZoneData Take(InstallTimeZoneData install, Range range)
    {
        var whole = install.Part ?? new ZonePart(install.Data.Length, 0, ContentHash.Hash(install.Data.Span));
        return install with
        {
            Data = install.Data[range],
            Part = whole with { Start = whole.Start + range.Start.Value },
        };
    }
}
