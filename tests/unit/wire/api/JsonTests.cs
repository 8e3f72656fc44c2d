using System.Text;
using FsCheck.Xunit;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.Tests.Wording;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Unit.Api;

/// <summary>JSON serialization of API messages.</summary>
public sealed class JsonTests
{
    private static readonly MethodDescriptor[] Methods =
    [
        .. PublicCalls.All.Where(static method => !method.IsClientStreaming),
    ];

    public static TheoryData<string> Calls => [.. Methods.Select(static method => method.Name)];

    [Theory, MemberData(nameof(Calls))]
    public void Each_message_round_trips(string call)
    {
        var method = Methods.Single(method => method.Name == call);
        foreach (var type in new[] { method.InputType, method.OutputType })
        {
            for (var choice = 0; choice < 8; choice++)
            {
                var message = FilledMessage.Of(type, choice);
                var json = JsonWriter.Write(message);
                var read = type.Parser.ParseFrom(ByteString.Empty);

                JsonReader.Read(json, read);

                // Responses may not round-trip exactly: a job has a requested and an effective "run_timeout", and JSON
                // includes only the requested one.
                Assert.Equal(Encoding.UTF8.GetString(json.Span), Encoding.UTF8.GetString(JsonWriter.Write(read).Span));
                Assert.True(message.Equals(read) || type != method.InputType, $"{message}\n{read}");
            }
        }
    }

    [Theory, MemberData(nameof(Calls))]
    public void A_misspelled_field_is_rejected_with_a_suggestion(string call)
    {
        var type = Methods.Single(method => method.Name == call).InputType;
        foreach (var name in JsonShape.Of(type).Names)
        {
            var fault = Assert.Throws<JsonFieldException>(() => Read(type, $$"""{"{{name}}x": "1"}"""));

            Assert.Equal($"{name}x", fault.Path);
            MessageAssert.Mentions(fault.Why, $"\"{name}\"");
            MessageAssert.Mentions(fault.Message, $"\"{name}x\"|\"{name}\"");
        }
    }

    [Theory]
    [InlineData("""{"type": "a", "type": "b"}""", "type", "")]
    [InlineData("""{"due": "2031-07-01T06:00:00Z", "delay": "5m"}""", "delay", "\"due\"")]
    [InlineData("""{"payload": "a", "payload_base64": "YQ=="}""", "payload_base64", "\"payload\"")]
    [InlineData("""{"payload_base64": "%"}""", "payload_base64", "base64|\"_base64\"")]
    [InlineData("""{"id": 17}""", "id", "")]
    [InlineData("""{"priority": 1e400}""", "priority", "0|2147483647")]
    [InlineData("""{"priority": 2.5}""", "priority", "0|2147483647")]
    [InlineData("""{"delay": 5}""", "delay", "500ms|30s|5m|1h30m|2d|'5'")]
    [InlineData("""{"due": "tomorrow"}""", "due", "2031-07-01T06:00:00Z|'tomorrow'")]
    [InlineData("""{"delivery": "ONCE"}""", "delivery", "AT_LEAST_ONCE|AT_MOST_ONCE|'ONCE'")]
    [InlineData("""{"labels": {"a": 1}}""", "labels.a", "")]
    [InlineData("""{"labels": "a"}""", "labels", "")]
    [InlineData("""{"retry": {"delays": ["1s", "x"]}}""", "retry.delays[1]", "500ms|30s|5m|1h30m|2d|'x'")]
    [InlineData("""{"id": "\ud800"}""", "id", "\\ud800|\\udfff|UTF-8")]
    [InlineData("""{"retry": 5}""", "retry", "")]
    [InlineData("""{"max_attempts": 5}""", "max_attempts", "\"retry\"")]
    public void An_invalid_value_is_rejected_with_the_expected_format(string json, string field, string data)
    {
        var fault = Assert.Throws<JsonFieldException>(() => Read(JobSpec.Descriptor, json));

        Assert.Equal(field, fault.Path);
        Golden.Check(fault.Message, $"\"{field}\"|{data}");
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("{\"type\": \"a\"")]
    [InlineData("{\"type\": \"a\"} {}")]
    [InlineData("{\"type\": NaN}")]
    public void Non_object_JSON_is_rejected(string json) =>
        Assert.Equal("", Assert.Throws<JsonFieldException>(() => Read(JobSpec.Descriptor, json)).Path);

    [Fact]
    public void Objects_can_be_nested_up_to_64_levels_deep()
    {
        string Nested(int levels) => $"{{\"payload\": {new string('[', levels - 1)}{new string(']', levels - 1)}}}";

        Read(JobSpec.Descriptor, Nested(64));
        MessageAssert.Mentions(ErrorOf(Nested(65)), "64");
    }

    [Fact]
    public void Short_forms_are_accepted()
    {
        var job = (JobSpec)Read(JobSpec.Descriptor, """
            {"type": "t", "delivery": "at-most-once", "run_timeout": "none", "on_dead": "alarm", "unique": "order-17",
             "retry": {"delays": "5s"}}
            """);

        Assert.Equal(Delivery.AtMostOnce, job.Delivery);
        Assert.True(job.RunTimeout.ToTimeSpan() < TimeSpan.Zero);
        Assert.Equal(("alarm", "order-17"), (job.OnDead.Type, job.Unique.Key));
        Assert.Equal([TimeSpan.FromSeconds(5)], job.Retry.Delays.Select(static pause => pause.ToTimeSpan()));
    }

    [Property]
    public bool Payloads_are_kept_byte_for_byte(byte[] payload) => IsKept(ByteString.CopyFrom(payload));

    [Theory]
    [InlineData("12345678901234567890123")]
    [InlineData("{\"n\": 12345678901234567890123, \"n\": 1.10}")]
    [InlineData("{\n  \"a\": [1, 2]\n}\n")]
    [InlineData("\"text\"")]
    [InlineData("{not JSON}")]
    [InlineData("null")]
    public void Payloads_that_look_like_JSON_are_kept_too(string payload) =>
        Assert.True(IsKept(ByteString.CopyFromUtf8(payload)));

    [Theory]
    [InlineData("", false)]
    [InlineData("application/json", false)]
    [InlineData("application/vnd.shop+json", false)]
    [InlineData("application/octet-stream", true)]
    [InlineData("text/plain", true)]
    public void A_payload_of_another_content_type_is_a_string_even_if_it_is_JSON(string contentType, bool isString)
    {
        var job = new JobSpec { Payload = ByteString.CopyFromUtf8("[1,  2]"), ContentType = contentType };
        using var json = System.Text.Json.JsonDocument.Parse(JsonWriter.Write(job));

        Assert.Equal(isString ? "\"[1,  2]\"" : "[1,  2]", json.RootElement.GetProperty("payload").GetRawText());
    }

    [Theory]
    [InlineData("""{"payload": {"a":  1.0}}""", """{"a":  1.0}""")]
    [InlineData("""{"payload": "text"}""", "text")]
    [InlineData("""{"payload_base64": "YQ=="}""", "a")]
    [InlineData("""{"payload": ""}""", "")]
    [InlineData("""{"payload": null}""", null)]
    public void A_trigger_reads_its_payload_like_a_job_and_null_is_no_override(string json, string? expected)
    {
        var trigger = (TriggerScheduleRequest)Read(TriggerScheduleRequest.Descriptor, json);

        Assert.Equal(expected, trigger.HasPayload ? trigger.Payload.ToStringUtf8() : null);
    }

    private static string ErrorOf(string job) =>
        Assert.Throws<JsonFieldException>(() => Read(JobSpec.Descriptor, job)).Message;

    private static bool IsKept(ByteString payload)
    {
        var read = new JobSpec();
        JsonReader.Read(JsonWriter.Write(new JobSpec { Payload = payload }), read);
        return read.Payload.Equals(payload);
    }

    private static IMessage Read(MessageDescriptor type, string json)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        JsonReader.Read(Encoding.UTF8.GetBytes(json), message);
        return message;
    }
}
