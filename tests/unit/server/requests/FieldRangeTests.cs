using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Workers;
using Sched.Testing;
using Sched.Tests.Docs;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>
/// A node enforces each range that the proto files declare: it accepts both bounds, and rejects the values next to
/// them. Each field is sent in the request that nests it least deeply.
/// </summary>
public sealed class FieldRangeTests : IAsyncDisposable
{
    private const string Lease = "5f1b3c7e000040008000000000000001.1.2";

    // What a message needs in order to be valid, in protobuf's own JSON. An entry for a field replaces the entry for
    // its message in the test of that field. In an item of a list, '#' stands for its index.
    private static readonly Dictionary<string, string> Examples = new()
    {
        ["AckLeaseRequest"] = $$"""{"lease": "{{Lease}}", "heartbeat": true}""",
        ["ApplyScheduleSetRequest"] = """{"set": "app"}""",
        ["BackfillScheduleRequest"] =
            """{"name": "none", "operation_id": "a", "from": "2026-01-01T00:00:00Z", "to": "2026-01-02T00:00:00Z"}""",
        ["CalendarSpec"] = """{"name": "holidays"}""",
        ["ChangeSchedulesRequest"] = """{"names": ["none"]}""",
        ["CreateTokenRequest"] =
            """{"grants": [{"role": "ROLE_ADMIN"}], "hash": "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="}""",
        ["GetKeyBacklogRequest"] = """{"queue": "q"}""",
        ["Hello"] = """{"queues": ["q"]}""",
        ["JobSpec"] = """{"type": "t"}""",
        ["ListChildOutcomesRequest"] = $$"""{"lease": "{{Lease}}", "name": "g"}""",
        ["ListKeysRequest"] = """{"queue": "q"}""",
        ["ListStepsRequest"] = $$"""{"lease": "{{Lease}}"}""",
        ["MoveJobsRequest"] = """{"queue": "q"}""",
        ["PauseKeyRequest"] = """{"queue": "q", "key": "k"}""",
        ["PauseQueueRequest"] = """{"name": "q"}""",
        ["PollJobsRequest"] = """{"namespace": "none", "queue": "q"}""",
        ["PreviewScheduleRequest"] = """{"times": {"cron": ["0 0 1 1 *"]}}""",
        ["PutKeyOverrideRequest"] = """{"queue": "q", "key": "k"}""",
        ["PutNamespaceRequest"] = """{"name": "other"}""",
        ["PutQueueRequest"] = """{"name": "q"}""",
        ["PutSchedule"] = """{"schedule": {"name": "s#", "times": {"manual": true}, "job": {"type": "t"}}}""",
        ["Rate"] = """{"count": 1}""",
        ["RescheduleJobsRequest"] = """{"delay": "1s"}""",
        ["RetryPolicy.backoff"] = """{"backoff_max": "2592000s"}""",
        ["RetryPolicy.backoff_max"] = """{"backoff": "0.001s"}""",
        ["RunChildrenRequest"] = $$"""{"lease": "{{Lease}}", "name": "g", "count": 10000}""",
        ["RunChildrenRequest.fingerprint"] =
            $$"""{"lease": "{{Lease}}", "name": "g", "hash": "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="}""",
        ["SaveStateRequest"] = $$"""{"lease": "{{Lease}}", "number": 1}""",
        ["SaveStepRequest"] = $$"""{"lease": "{{Lease}}", "number": 1}""",
        ["ScheduleSpec"] = """{"name": "s#", "times": {"cron": ["0 0 1 1 *"]}, "job": {"type": "t"}}""",
        ["SetJobByUniqueKeyRequest"] = """{"job": {"type": "t"}}""",
        ["SignalJobRequest"] = """{"id": "none", "name": "go"}""",
        ["Step"] = """{"name": "a", "state": "STEP_FINISHED"}""",
        ["UniqueKeyCancellation"] = """{"unique_key": "k#"}""",
    };

    // Each field has its own node, so that the result does not depend on what earlier requests have created.
    private readonly TestNode _node = new(
        new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero)), NullLoggerFactory.Instance);

    public static TheoryData<string> Fields => [.. Contract.RangedFields.Select(Contract.NameOf)];

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory, MemberData(nameof(Fields))]
    public async Task A_node_accepts_the_bounds_of_a_field_and_rejects_values_beyond_them(string name)
    {
        var field = Contract.FindField(name);
        var (rpc, path) = PublicCalls.All
            .SelectMany(rpc => FindPaths(rpc.InputType, field, depth: 4).Select(path => (rpc, path)))
            .MinBy(static each => each.path.Length);

        foreach (var (value, isValid) in ListValues(field))
        {
            var request = NewRequest(path, value);
            var error = request is WorkerMessage message ? Validate(message) : await CallAsync(rpc, request, path);

            var isRejected = error?.Code == (int)StatusCode.InvalidArgument;
            Assert.True(isRejected != isValid, $"{rpc.Name} with {Describe(value)} returned '{error}'.");
            Assert.True(isValid || error!.Fields.Count > 0, $"'{error}' names no field.");
        }
    }

    private static string Describe(object value) =>
        value is ICollection items ? $"{items.Count} items"
        : value is string text ? $"{text.Length} characters"
        : $"{value}";

    private static IEnumerable<FieldDescriptor[]> FindPaths(
        MessageDescriptor type, FieldDescriptor target, int depth) =>
        type == target.ContainingType ? [[target]]
        : from field in type.Fields.InDeclarationOrder()
          where depth > 0 && field is { FieldType: FieldType.Message, IsMap: false }
          from rest in FindPaths(field.MessageType, target, depth - 1)
          select (FieldDescriptor[])[field, .. rest];

    private static IEnumerable<(object Value, bool IsValid)> ListValues(FieldDescriptor field)
    {
        var ranges = new DeclaredRanges(field);
        if (ranges.Number is { } numbers)
        {
            // Zero is the same as an absent field.
            foreach (var number in Around(numbers.Min, numbers.Max).Append(-1).Where(n => n != 0 || numbers.Min == 0))
            {
                var value = field.FieldType == FieldType.Int64 ? (object)number : (int)number;
                yield return (value, numbers.Contains(number));
            }
        }

        if (ranges.Duration is { } times)
        {
            // Some fields accept only whole hours. A negative duration may mean "none", so it has no general rule.
            foreach (var ms in Around(times.MinMs, times.MaxMs).Append(times.MaxMs + 3_600_000).Where(ms => ms >= 0))
            {
                var duration = Duration.FromTimeSpan(TimeSpan.FromMilliseconds(ms));
                yield return (field.IsRepeated ? new[] { duration } : duration, times.ContainsMs(ms));
            }
        }

        if (ranges.Length is { } lengths)
        {
            // A minimum of 0 adds no rule of its own.
            foreach (var length in Around(lengths.Min, lengths.Max).Where(n => n > 0 || lengths.Min > 0))
            {
                yield return (NewValueOfLength(field, (int)length), lengths.Contains(length));
            }
        }

        if (ranges.TotalBytes is { Max: var maxBytes })
        {
            yield return (new Dictionary<string, string> { ["k"] = new('v', maxBytes - 1) }, true);
            yield return (new Dictionary<string, string> { ["k"] = new('v', maxBytes) }, false);
        }
    }

    private static long[] Around(long min, long max) => [min - 1, min, max, max + 1];

    private static object NewValueOfLength(FieldDescriptor field, int length) => field switch
    {
        { IsMap: true } => Enumerable.Range(1, length).ToDictionary(static i => $"k{i}", static _ => "v"),
        { IsRepeated: true } => Enumerable.Range(1, length)
            .Select(object (i) => field.FieldType == FieldType.String ? $"{i}"
                : field.MessageType == Duration.Descriptor ? new Duration { Seconds = 1 }
                : NewExample(field.MessageType, field.MessageType.Name, i))
            .ToArray(),
        { FieldType: FieldType.Bytes } => ByteString.CopyFrom(new byte[length]),
        _ => new string('a', length),
    };

    private static IMessage NewExample(MessageDescriptor type, string key, int index = 0) => JsonParser.Default.Parse(
        (Examples.GetValueOrDefault(key) ?? Examples.GetValueOrDefault(type.Name, "{}"))
            .Replace("#", $"{index}", StringComparison.Ordinal),
        type);

    private static IMessage NewRequest(FieldDescriptor[] path, object value)
    {
        var field = path[0];
        var message = NewExample(field.ContainingType, Contract.NameOf(field));
        value = path.Length > 1 ? NewRequest(path[1..], value) : value;
        switch (field.Accessor.GetValue(message))
        {
            case IDictionary map:
                foreach (var (key, text) in (Dictionary<string, string>)value)
                {
                    map.Add(key, text);
                }

                break;
            case IList list:
                list.Clear();
                Array.ForEach(value as object[] ?? [value], item => list.Add(item));
                break;
            default:
                field.Accessor.SetValue(message, value);
                break;
        }

        return message;
    }

    // A stream's messages have no response that would show their acceptance.
    private static ItemError? Validate(WorkerMessage message) =>
        (message.Hello is { } hello ? WorkerMapper.Validate(hello)
            : message.Credit is { } credit ? WorkerMapper.Validate(credit)
            : WorkerMapper.Validate(message.Progress))?.ToItemError();

    private static IEnumerable<ItemError> FindErrors(object? value) => value switch
    {
        ItemError error => [error],
        IMessage message => message.Descriptor.Fields.InDeclarationOrder()
            .SelectMany(field => FindErrors(field.Accessor.GetValue(message))),
        IList items => items.Cast<object>().SelectMany(FindErrors),
        _ => [],
    };

    // Returns the error of the call or of its first rejected item; null if there is none. The length of a request's own
    // list can only fail the call. Its items may fail for another reason, such as naming a change that does not exist.
    private async Task<ItemError?> CallAsync(MethodDescriptor rpc, IMessage request, FieldDescriptor[] path)
    {
        var method = new Method<IMessage, IMessage>(
            MethodType.Unary, rpc.Service.FullName, rpc.Name,
            MarshallerOf(rpc.InputType), MarshallerOf(rpc.OutputType));
        try
        {
            using var call = _node.Connect().AsyncUnaryCall(method, null, default, request);
            var response = await call;
            return path is [{ IsRepeated: true }] ? null : FindErrors(response).FirstOrDefault();
        }
        catch (RpcException error) when (error.StatusCode is not (StatusCode.Internal or StatusCode.Unimplemented))
        {
            return Assert.IsType<ItemError>(ErrorTrailer.Read(error));
        }

        static Marshaller<IMessage> MarshallerOf(MessageDescriptor type) =>
            Marshallers.Create(static message => message.ToByteArray(), type.Parser.ParseFrom);
    }
}
