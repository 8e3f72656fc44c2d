using System.Text.Json;
using Google.Protobuf;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Unit.Api;

/// <summary>A payload is embedded as JSON only if no client's parser would reject the response because of it.</summary>
public sealed class InlineJsonTests
{
    public static TheoryData<string> HardPayloads =>
    [
        $"[{new string('9', 4_301)}]", $"[0.{new string('1', 4_301)}]", "[1e999]", """[{"a":1,"\u0061":2}]""",
        """["\ud800"]""", """{"\udc00":1}""", new string('[', 33) + new string(']', 33),
    ];

    [Theory, MemberData(nameof(HardPayloads))]
    public void A_hard_payload_is_written_as_a_string(string payload) =>
        Assert.Equal(payload, Write(payload).GetString());

    [Theory]
    [InlineData("""{"a": [12345678901234567890123, 1.50e300, null], "b": {"a": "\ud83d\ude00\u0000"}}""")]
    [InlineData("[]")]
    public void Other_JSON_is_written_verbatim(string payload) => Assert.Equal(payload, Write(payload).GetRawText());

    private static JsonElement Write(string payload) =>
        JsonElement.Parse(JsonWriter.Write(new V1.Lease { Payload = ByteString.CopyFromUtf8(payload) }).Span)
            .GetProperty("payload");
}
