using Google.Api;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.Tests.Architecture;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;
using ProtoField = Google.Protobuf.Reflection.FieldDescriptorProto.Types;

namespace Sched.Tests.Unit.Api;

/// <summary>
/// Clients may lag the cluster by months, and node versions differ during an upgrade, so a released .proto file may
/// lose only preview features, and unused fields whose numbers and names it reserves. <c>make record-release</c>
/// records the protocol of a new release.
/// </summary>
public sealed class ProtocolTests
{
    private const string Dir = "tests/unit/wire/api/releases";

    // The RPCs of docs/reference/compatibility.md#preview-features, and the messages that only they use.
    private static readonly string[] Previews =
    [
        "QueueService.GetForecast(", "GetForecastRequest.", "Forecast.", "QueueBacklog.", "Spike.",
        "JobService.GetJobTypeStats(", "GetJobTypeStatsRequest.", "GetJobTypeStatsResponse.", "JobTypeStats.",
        "JobTypeWindow.", "StatsWindow.",
    ];

    // No node or client of a release from which a rolling upgrade is possible reads or needs these.
    private static readonly (MessageDescriptor Message, string Name, int Number, FieldType Type)[] RemovedFields =
    [
        (JobSpec.Descriptor, "parent_lease", 22, FieldType.String),
        (Welcome.Descriptor, "feature_level", 5, FieldType.Int32),
        (KeepAliveAck.Descriptor, "feature_level", 2, FieldType.Int32),
    ];

    public static TheoryData<string> Releases =>
        [.. Directory.GetFiles(Repository.Absolute(Dir), "*.txt").Select(static it => Path.GetFileName(it)[..^4])];

    [Theory, MemberData(nameof(Releases))]
    public void RPCs_and_fields_are_never_removed(string release) => Assert.Empty(
        File.ReadLines(Repository.Absolute($"{Dir}/{release}.txt")).Where(IsStable).Except(Protocol())
            .Except(RemovedFields.Select(static it => $"{it.Message.FullName}.{it.Name} = {it.Number} {it.Type}")));

    [Fact]
    public void The_number_and_the_name_of_a_removed_field_are_reserved() => Assert.All(RemovedFields, static removed =>
    {
        var message = removed.Message.ToProto();
        Assert.Contains(removed.Name, message.ReservedName);
        Assert.Contains(message.ReservedRange, range => range.Start == removed.Number);
    });

    [Theory]
    [InlineData("sched.v1.Forecast.due = 2 repeated Int64", false)]
    [InlineData("sched.v1.QueueService.GetForecast(sched.v1.GetForecastRequest) returns (sched.v1.Forecast)", false)]
    [InlineData("sched.v1.JobStats.succeeded = 1 Int64", true)]
    [InlineData("sched.v1.ForecastOptions.minutes = 1 Int32", true)]
    public void Only_preview_features_may_change(string line, bool isStable) => Assert.Equal(isStable, IsStable(line));

    [Fact]
    public void The_protocol_of_a_release_can_be_recorded()
    {
        var protocol = Protocol().ToArray();
        if (Environment.GetEnvironmentVariable("SCHED_RECORD") is { } release)
        {
            File.WriteAllLines(Repository.Absolute($"{Dir}/{release}.txt"), protocol);
        }

        Assert.Contains("sched.v1.Cluster.leader = 4 String", protocol);
        Assert.Contains("sched.v1.ErrorReason.NO_LEADER = 13", protocol);
        Assert.Contains(protocol, static line => line.StartsWith(
            "sched.v1.ClusterService.GetCluster(sched.v1.GetClusterRequest) returns (sched.v1.Cluster)",
            StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("add a field", false)]
    [InlineData("remove the field", true)]
    [InlineData("rename the field", true)]
    [InlineData("renumber the field", true)]
    [InlineData("change the field's type", true)]
    [InlineData("repeat the field", true)]
    [InlineData("renumber the enum value", true)]
    [InlineData("remove the RPC", true)]
    [InlineData("stream the response", true)]
    public void Only_an_addition_keeps_every_recorded_line(string change, bool isBreaking) =>
        Assert.Equal(isBreaking, Of(Example("")).Except(Of(Example(change))).Any());

    private static bool IsStable(string line) =>
        !Previews.Any(preview => line.StartsWith($"sched.v1.{preview}", StringComparison.Ordinal));

    private static FileDescriptor Example(string change)
    {
        var field = new FieldDescriptorProto
        {
            Name = change == "rename the field" ? "name" : "id",
            Number = change == "renumber the field" ? 2 : 1,
            Type = change == "change the field's type" ? ProtoField.Type.Int64 : ProtoField.Type.String,
            Label = change == "repeat the field" ? ProtoField.Label.Repeated : ProtoField.Label.Optional,
        };
        FieldDescriptorProto[] fields = change switch
        {
            "add a field" => [field, new FieldDescriptorProto(field) { Name = "note", Number = 2 }],
            "remove the field" => [],
            _ => [field],
        };
        var method = new MethodDescriptorProto
        {
            Name = "Get",
            InputType = ".example.Item",
            OutputType = ".example.Item",
            ServerStreaming = change == "stream the response",
        };
        MethodDescriptorProto[] methods = change == "remove the RPC" ? [] : [method];
        EnumValueDescriptorProto[] values =
        [
            new() { Name = "UNSPECIFIED", Number = 0 },
            new() { Name = "DONE", Number = change == "renumber the enum value" ? 2 : 1 },
        ];
        var file = new FileDescriptorProto
        {
            Name = "example.proto",
            Package = "example",
            Syntax = "proto3",
            MessageType = { new DescriptorProto { Name = "Item", Field = { fields } } },
            EnumType = { new EnumDescriptorProto { Name = "State", Value = { values } } },
            Service = { new ServiceDescriptorProto { Name = "Items", Method = { methods } } },
        };
        return FileDescriptor.BuildFromByteStrings([file.ToByteString()])[0];
    }

    // One line per RPC, field and enum value.
    private static IEnumerable<string> Protocol() =>
        from type in typeof(Cluster).Assembly.GetTypes()
        where type.Name.EndsWith("Reflection", StringComparison.Ordinal)
        let file = type.GetProperty("Descriptor")?.GetValue(null) as FileDescriptor
        where file?.Package == "sched.v1"
        orderby file.Name
        from line in Of(file)
        select line;

    private static IEnumerable<string> Of(FileDescriptor file) =>
        file.Services.SelectMany(static service => service.Methods).Select(Of)
            .Concat(file.MessageTypes.SelectMany(Of))
            .Concat(file.EnumTypes.SelectMany(Of));

    private static IEnumerable<string> Of(MessageDescriptor message) =>
        message.Fields.InFieldNumberOrder().Select(Of)
            .Concat(JsonShapeOf(message))
            .Concat(message.NestedTypes.SelectMany(Of))
            .Concat(message.EnumTypes.SelectMany(Of));

    // Inlining a message, or no longer inlining it, moves its fields in JSON.
    private static IEnumerable<string> JsonShapeOf(MessageDescriptor message) =>
        from field in message.Fields.InFieldNumberOrder()
        where field.FieldType == FieldType.Message
        select $"{field.FullName} is {(JsonShape.IsInline(field) ? "inline" : "nested")} in JSON";

    private static IEnumerable<string> Of(EnumDescriptor words) =>
        words.Values.Select(word => $"{words.FullName}.{word.Name} = {word.Number}");

    private static string Of(FieldDescriptor field)
    {
        var type = field.FieldType switch
        {
            FieldType.Message => field.MessageType.FullName,
            FieldType.Enum => field.EnumType.FullName,
            var plain => $"{plain}",
        };
        return $"{field.FullName} = {field.FieldNumber} {(field.IsRepeated ? "repeated " : "")}{type}"
            + (field.ContainingOneof is { } choice ? $" in {choice.Name}" : "");
    }

    private static string Of(MethodDescriptor method)
    {
        var http = method.GetOptions()?.GetExtension(AnnotationsExtensions.Http);
        return $"{method.FullName}({(method.IsClientStreaming ? "stream " : "")}{method.InputType.FullName}) returns "
            + $"({(method.IsServerStreaming ? "stream " : "")}{method.OutputType.FullName}) {http}".TrimEnd();
    }
}
