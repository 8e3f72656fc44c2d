using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.Server.Schedules;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>An update mask can contain any field of a schedule.</summary>
public sealed class ScheduleMaskTests
{
    public static TheoryData<string> Paths => [.. PathsOf(ScheduleSpec.Descriptor, "")];

    [Theory]
    [MemberData(nameof(Paths))]
    public void Every_field_can_be_changed_alone(string path)
    {
        var from = new ScheduleSpec { Labels = { ["a"] = "b" }, Job = new JobSpec { Headers = { ["c"] = "d" } } };
        var into = new ScheduleSpec { Job = new JobSpec { Labels = { ["e"] = "f" } } };

        ScheduleMask.MergeMaskedFields(FieldMask.FromString(path), from, into);

        Assert.Equal(path == "labels", into.Labels.ContainsKey("a"));
        Assert.Equal(path is "job" or "job.headers", into.Job.Headers.ContainsKey("c"));
        Assert.Equal(path is not ("job" or "job.labels"), into.Job.Labels.ContainsKey("e"));
    }

    [Fact]
    public void A_masked_field_that_is_absent_gets_its_default()
    {
        var into = new ScheduleSpec { Job = new() { Priority = 5, Retry = new() { MaxAttempts = 2 } } };

        ScheduleMask.MergeMaskedFields(
            FieldMask.FromString("job.priority,job.retry.max_attempts"), new() { Job = new() }, into);

        Assert.Equal((false, 0), (into.Job.HasPriority, into.Job.Retry.MaxAttempts));
    }

    [Fact]
    public void The_headers_of_a_follow_up_can_be_changed()
    {
        var from = new ScheduleSpec { Job = new() { OnDead = new() { Headers = { ["new"] = "1" } } } };
        var into = new ScheduleSpec { Job = new() { OnDead = new() { Type = "t", Headers = { ["old"] = "1" } } } };

        ScheduleMask.MergeMaskedFields(FieldMask.FromString("job.on_dead.headers"), from, into);

        Assert.Equal(new JobSpec { Type = "t", Headers = { ["new"] = "1" } }, into.Job.OnDead);
    }

    [Fact]
    public void An_empty_mask_is_rejected()
    {
        var error = ScheduleMask.ValidateUpdateMask(
            new PutSchedule { Schedule = new() { Name = "s" }, UpdateMask = new() }, "p");

        Assert.Equal("p.update_mask", Assert.Single(error!.FieldViolations).Path);
    }

    [Theory]
    [InlineData(1_000, 0, true)]
    [InlineData(1_001, 0, false)]
    [InlineData(1, 100, true)]
    [InlineData(100, 100, false)]
    [InlineData(1, 100_000, false)]
    public void A_mask_with_too_many_or_too_deep_paths_is_rejected(int paths, int depth, bool isValid)
    {
        var path = "job" + string.Concat(Enumerable.Repeat(".on_success", depth));
        var mask = new FieldMask { Paths = { Enumerable.Repeat(path, paths) } };

        var error = ScheduleMask.ValidateUpdateMask(new() { Schedule = new() { Name = "s" }, UpdateMask = mask }, "p");

        Assert.Equal(isValid ? null : "p.update_mask", error?.FieldViolations.Single().Path);
    }

    [Theory]
    [InlineData("job")]
    [InlineData("job.labels")]
    public void A_repeated_path_is_copied_only_once(string path)
    {
        var from = new ScheduleSpec { Job = new() };
        from.Job.Labels.Add(Enumerable.Range(0, 1_000).ToDictionary(static i => $"{i}", static _ => ""));

        Assert.InRange(CountAllocatedBytes(256), 0, CountAllocatedBytes(1) + (100 << 10));

        long CountAllocatedBytes(int repeats)
        {
            var (mask, into) = (new FieldMask { Paths = { Enumerable.Repeat(path, repeats) } }, new ScheduleSpec());
            ScheduleMask.MergeMaskedFields(mask, from, into);
            var before = GC.GetAllocatedBytesForCurrentThread();
            ScheduleMask.MergeMaskedFields(mask, from, into);
            var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal(from, into);
            return bytes;
        }
    }

    [Theory]
    [InlineData("job,job.labels,job.retry.delays")]
    [InlineData("job.labels,job.retry.delays,job")]
    public void Overlapping_paths_copy_the_outer_field_and_leave_the_source_unchanged(string paths)
    {
        var job = new JobSpec { Type = "t", Labels = { ["a"] = "b" }, Retry = new() { Delays = { new Duration() } } };
        var (from, into) = (new ScheduleSpec { Job = job.Clone() }, new ScheduleSpec { Job = new() { Key = "old" } });

        ScheduleMask.MergeMaskedFields(FieldMask.FromString(paths), from, into);

        Assert.Equal((job, job), (from.Job, into.Job));
    }

    [Theory]
    [InlineData("job.on_dead.delay,job.on_dead.due")]
    [InlineData("job.on_dead.due,job.on_dead.delay")]
    public void A_mask_with_both_members_of_a_oneof_sets_the_present_member(string paths)
    {
        var from = new ScheduleSpec { Job = new() { OnDead = new() { Delay = new() { Seconds = 5 } } } };
        var into = new ScheduleSpec { Job = new() { OnDead = new() { Due = new() { Seconds = 7 } } } };

        ScheduleMask.MergeMaskedFields(FieldMask.FromString(paths), from, into);

        Assert.Equal(new JobSpec { Delay = new() { Seconds = 5 } }, into.Job.OnDead);
    }

    private static IEnumerable<string> PathsOf(MessageDescriptor message, string prefix) =>
        message.Fields.InDeclarationOrder().SelectMany(field => (IEnumerable<string>)
        [
            prefix + field.Name,
            .. field is { IsRepeated: false, FieldType: FieldType.Message }
                && field.MessageType.File.Package == message.File.Package && field.MessageType != message
                    ? PathsOf(field.MessageType, $"{prefix}{field.Name}.")
                    : [],
        ]);
}
