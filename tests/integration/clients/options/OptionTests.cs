using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.Sdk;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Integration.Options;

/// <summary>Every option sent through every entry point is either stored by the cluster or rejected.</summary>
[Collection(nameof(OptionTests))]
public sealed class OptionTests(OneNode node)
{
    private const string Rejected = "(rejected)";

    private static readonly EntryPoint<JobRequest>[] OfJobs =
        [.. JobEntryPoints.All, .. HostingEntryPoints.Jobs];
    private static readonly EntryPoint<ScheduleRequest>[] OfSchedules =
        [.. ScheduleEntryPoints.All, .. HostingEntryPoints.Schedules, .. HostingEntryPoints.PutSchedules];

    public static TheoryData<string> JobPlaceNames => [.. OfJobs.Select(static point => point.Name)];

    public static TheoryData<string> SchedulePlaceNames => [.. OfSchedules.Select(static point => point.Name)];

    [Theory]
    [MemberData(nameof(JobPlaceNames))]
    public Task Every_job_option_is_stored_or_rejected(string place) =>
        CheckAsync(OfJobs.Single(each => each.Name == place), JobOptionCases.All,
            option => Parse(option.ToJob(), new V1.JobSpec()));

    [Theory]
    [MemberData(nameof(SchedulePlaceNames))]
    public Task Every_schedule_option_is_stored_or_rejected(string place) =>
        CheckAsync(OfSchedules.Single(each => each.Name == place), ScheduleOptionCases.All, Requested);

    // Checking the schedule cases is enough, because they include all the job cases. ScheduleSetTests covers the
    // fields that ApplyScheduleSet fills in.
    [Fact]
    public void Every_protocol_field_has_a_case() => Assert.Equal(
        PathsOf(V1.ScheduleSpec.Descriptor).Except(["set", "build"]).Order(),
        ScheduleOptionCases.All.Where(static option => !option.IsInvalid).Select(static option => option.Path).Order());

    [Fact]
    public async Task No_case_uses_the_default_value()
    {
        await using var context = await OptionFixture.OpenAsync(node);
        await context.Client.Schedules.PutAsync(
            ScheduleOptionCases.All[0].ToPlain() with { Name = "plain" }, OptionFixture.Stop);
        var plain = await context.ReadScheduleAsync("plain");

        Assert.All(ScheduleOptionCases.All.Where(static option => !option.IsInvalid), option => Assert.DoesNotContain(
            ValueAt(Requested(option), option.Path), new[] { ValueAt(plain, option.Path), "" }));
    }

    private async Task CheckAsync<T>(
        EntryPoint<T> entryPoint, OptionCase<T>[] all, Func<OptionCase<T>, IMessage> requested)
    {
        await using var context = await OptionFixture.OpenAsync(node);
        var rows = Array.FindAll(all, option => entryPoint.Offers(option));

        var stored = await entryPoint.Run(context, rows);

        Assert.NotEmpty(rows);
        Assert.Equal(rows.Length, stored.Length);
        string[] differences =
        [
            .. from pair in rows.Zip(stored)
               let row = pair.First
               let expected = row.IsInvalid || row.IsIn(entryPoint.Rejects)
                   ? Rejected
                   : ValueAt(requested(row), row.Path)
               let actual = pair.Second is null ? Rejected : row.IsInvalid ? "accepted" : ValueAt(pair.Second, row.Path)
               where actual != expected
               select $"{row.Path}: expected {expected}, got {actual}",
        ];
        Assert.True(differences.Length == 0, string.Join('\n', differences));
    }

    private static IMessage Requested(OptionCase<ScheduleRequest> optionCase) =>
        Parse(optionCase.ToSchedule(), new V1.ScheduleSpec());

    private static IMessage Parse(JsonObject json, IMessage message)
    {
        JsonReader.Read(Encoding.UTF8.GetBytes(json.ToJsonString()), message);
        return message;
    }

    /// <summary>The value of a field as text; empty if it is absent.</summary>
    private static string ValueAt(IMessage message, string path)
    {
        object? value = message;
        foreach (var name in path.Split('.'))
        {
            value = value is IMessage owner && owner.Descriptor.FindFieldByName(name) is var field
                && (!field.HasPresence || field.Accessor.HasValue(owner))
                ? field.Accessor.GetValue(owner)
                : null;
        }

        return value is ByteString bytes ? bytes.ToStringUtf8() : $"{value}";
    }

    // Lists the paths of all fields of a message type. For a follow-up job only the type field is listed, because
    // follow-up options are tested through their own entry points.
    private static IEnumerable<string> PathsOf(MessageDescriptor type) => type.Fields.InDeclarationOrder().SelectMany(
        field => field is not { FieldType: FieldType.Message, IsMap: false } ? [field.Name]
            : field.MessageType == type ? [$"{field.Name}.type"]
            : field.MessageType.File.Package != type.File.Package ? [field.Name]
            : PathsOf(field.MessageType).Select(inner => $"{field.Name}.{inner}"));
}

/// <summary>The option tests share one node.</summary>
[CollectionDefinition(nameof(OptionTests))]
public sealed class OptionTestNode : ICollectionFixture<OneNode>;
