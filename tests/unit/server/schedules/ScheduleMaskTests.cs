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
