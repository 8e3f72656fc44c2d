using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Calendar;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Schedules;
using Sched.Tests.Fakes;
using Sched.V1;
using Sched.Wire.Format;
using Xunit;
using Limits = Sched.Engine.Limits;

namespace Sched.Tests.Server;

/// <summary>
/// The largest possible job and the largest possible schedule each fit into a log entry, together with the leader's own
/// commands.
/// </summary>
public sealed class LargestItemTests
{
    // The number of bytes that must remain free in a log entry after an item is added. No other request has items as
    // large as these.
    private const int EntryBytesLeft = 16 * 1024;

    // The longest name, with three bytes per character in UTF-8.
    private static readonly string Name = new('\u20AC', Limits.MaxNameChars);

    [Fact]
    public void The_largest_job_fits_an_entry()
    {
        var requests = new JobRequestConverter(0, AnyCaller.Anna, "default");
        var job = Largest();
        (job.Id, job.Unique) = (Name, new UniqueKey { Key = Name });
        Assert.Null(requests.ValidateAndConvert(job, "job", out var spec));

        AssertFits(new SubmitJobs(Name, requests.QueueNames, [spec]));
    }

    [Fact]
    public void The_largest_child_fits_an_entry()
    {
        var requests = new JobRequestConverter(0, AnyCaller.Anna, "default");
        var lineage = new JobLineage(Name, Name, Limits.MaxChildrenPerGroup - 1, new long[Limits.MaxFamilyDepth]);
        Assert.Null(requests.ValidateAndConvert(Largest(), "job", out var spec, lineage: lineage));

        var child = new ChildRef(new LeaseRef(1, 1, new FencingToken(1)), Name, lineage.Index);
        AssertFits(new SubmitJobs(Name, requests.QueueNames, [spec with { Id = new byte[36], Child = child }]));
    }

    [Fact]
    public void The_largest_schedule_and_its_occurrences_fit_an_entry()
    {
        var times = new ScheduleTimes { Cron = { "0 0 * * *" } };
        for (var day = new DateOnly(2030, 1, 1); times.CalculateSize() < 16_370; day = day.AddDays(2))
        {
            times.Exclude.Add($"{day:yyyy-MM-dd}");
        }

        var schedule = new V1.ScheduleSpec
        {
            Name = Name[..FieldRanges.ScheduleSpec.NameLength.Max],
            Job = Largest(),
            Times = times,
            Labels = { ["l"] = new string('l', 4_095) },
        };
        var requests = new ScheduleRequestConverter(0, Name, ZoneData.Embedded, AnyCaller.Anna);
        Assert.Null(requests.ValidateAndConvert(new PutSchedule { Schedule = schedule }, "schedules[0]", out var spec));
        AssertFits(new PutSchedules(Name, requests.QueueNames, [spec]));

        // The largest number of runs that the leader plans in one step.
        var occurrences = Enumerable.Repeat(new PlannedOccurrence(-1, long.MaxValue, OccurrenceKind.Late), 64)
            .ToArray();
        AssertFits(new PlanOccurrences([new ScheduleStep(1, 1, -1, null, occurrences, false) { Job = spec.Job }]));
    }

    [Fact]
    public void The_largest_follow_up_fits_an_entry() => AssertFits(new SubmitJobs(
        Name, [Name], [new NewJob { Spec = new() { Body = new byte[RecordPrefetcher.MaxJobBytes] } }]));

    private static V1.JobSpec Largest() => new()
    {
        Type = Name,
        Queue = Name,
        Key = Name,
        ContentType = Name,
        Payload = ByteString.CopyFrom(new byte[Limits.MaxPayloadBytes]),
        Headers = { ["h"] = new string('h', 4_095) },
        Labels = { ["l"] = new string('l', 4_095) },
        OnSuccess = Next(),
        OnDead = Next(),
        Retry = new RetryPolicy { Delays = { Enumerable.Repeat(new Duration { Seconds = 30 * 86_400 }, 16) } },
    };

    // A follow-up of maximum size but without a payload, because its predecessor uses the whole payload allowance.
    private static V1.JobSpec Next() => new()
    {
        Type = "next",
        Headers = { ["h"] = new string('h', 4_080) },
        Labels = { ["l"] = new string('l', 4_000) },
    };

    private static void AssertFits(Command command)
    {
        var writer = new EntryWriter();
        writer.Begin(1, 1, 1);
        Assert.True(writer.TryAdd(1, "anna", command, EntryBytesLeft, mayEnlarge: true));
    }
}
