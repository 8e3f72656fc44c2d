using System.Reflection;
using System.Reflection.Emit;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>A message's public properties either round-trip completely or cause an error.</summary>
public sealed class PayloadTests
{
    private readonly JsonSerializerOptions _json = PayloadSerializer.NewOptions();

    public PayloadTests() => PayloadSerializer.Complete(_json);

    [Fact]
    public void Tuples_and_enums_are_written_by_name() => Assert.Equal(
        """{"to":{"item1":1,"item2":2},"kind":"Monday"}""", Write(new Move((1, 2), DayOfWeek.Monday)));

    [Theory]
    [InlineData("\"Monday\"")]
    [InlineData("1")]
    public void An_enum_is_read_by_name_and_by_number(string payload) =>
        Assert.Equal(DayOfWeek.Monday, Read<DayOfWeek>(payload));

    [Fact]
    public void An_enum_converter_of_the_application_takes_effect()
    {
        var json = PayloadSerializer.NewOptions();
        json.Converters.Add(new JsonStringEnumConverter<DayOfWeek>(JsonNamingPolicy.CamelCase));
        PayloadSerializer.Complete(json);

        Assert.Equal("\"monday\"", JsonSerializer.Serialize(DayOfWeek.Monday, json));
        Assert.Equal("1", JsonSerializer.Serialize(Numbered.One, json));
    }

    [Theory]
    [InlineData("Привет, 世界")]
    [InlineData("<a href='?b&c'>+</a>")]
    [InlineData("\U0001F600\u00A0\u3000")]
    public void Text_is_written_as_UTF8_without_escapes(string text) =>
        Assert.Equal($$"""{"name":"{{text}}"}""", Write(new Customer { Name = text }));

    [Fact]
    public void Quotes_and_control_characters_are_escaped_and_lone_surrogates_replaced() => Assert.Equal(
        $$"""{"name":"я\"\\\n\u001B\u2028{{Rune.ReplacementChar}}"}""",
        JsonSerializer.Serialize(new Customer { Name = "я\"\\\n\e\u2028\uD800" }, _json));

    [Fact]
    public void Each_message_that_would_lose_data_is_rejected()
    {
        Assert.Equal("""{"copies":[]}""", Write(new Mail()));
        Assert.Throws<NotSupportedException>(() => Write(new Mail { Copies = { "boss" } }));
    }

    [Fact]
    public void A_value_behind_a_private_setter_is_rejected() =>
        Assert.Throws<NotSupportedException>(() => Write(Sealed.With(5)));

    [Fact]
    public void A_derived_object_is_rejected_unless_its_base_class_declares_it()
    {
        Assert.Equal("""{"refund":{"cents":7}}""", Write(new Complaint(new Refund())));
        var error = Assert.Throws<NotSupportedException>(() => Write(new Complaint(new Voucher())));
        Assert.Contains("[JsonDerivedType(typeof(Voucher)", error.Message, StringComparison.Ordinal);

        var sent = Write(new Order { Payment = new Card { Number = 4 } });
        Assert.Equal(4, Assert.IsType<Card>(Read<Order>(sent).Payment).Number);
    }

    [Fact]
    public void A_derived_class_must_be_declared_even_if_it_adds_no_property() =>
        Assert.Throws<NotSupportedException>(() => Write(new List<Booking> { new Reversal() }));

    [Fact]
    public void A_proxy_is_serialized_as_its_base_class()
    {
        var proxy = AssemblyBuilder.DefineDynamicAssembly(new AssemblyName("Proxies"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Proxies").DefineType("Proxy", TypeAttributes.Public, typeof(Customer)).CreateType();
        Assert.Equal("""[{"name":"anna"}]""", Write(new[] { (Customer)Activator.CreateInstance(proxy)! }));
    }

    [Fact]
    public void Reference_metadata_neither_triggers_nor_hides_rename_detection()
    {
        var json = PayloadSerializer.NewOptions();
        json.ReferenceHandler = ReferenceHandler.Preserve;
        PayloadSerializer.Complete(json);
        var (anna, type) = (new Customer(), json.GetTypeInfo(typeof(List<Customer>)));
        var sent = Encoding.UTF8.GetString(CheckedJson.Write(new List<Customer> { anna, anna }, type));

        Assert.Equal(
            2, Assert.IsType<List<Customer>>(CheckedJson.Read(JsonElement.Parse(sent), type)).Count);
        var renamed = JsonElement.Parse(sent.Replace("name", "title", StringComparison.Ordinal));
        Assert.Throws<JsonException>(() => CheckedJson.Read(renamed, type));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"reason":1,"cents":7}""")]
    public void A_new_property_has_its_default_value_and_a_removed_one_is_ignored(string payload) =>
        Assert.Equal(7, Read<Refund>(payload).Cents);

    [Fact]
    public void A_type_discriminator_is_not_mistaken_for_a_renamed_property() => Assert.Equal(
        4, Assert.IsType<Card>(Read<Order>("""{"payment":{"$type":"card","number":4}}""").Payment).Number);

    [Theory]
    [InlineData("""{"amount":5}""")]
    [InlineData("""{"refund":{"amount":5}}""")]
    [InlineData("""{"lines":[{"cents":1},{"amount":5}]}""")]
    [InlineData("""{"byShop":{"north":{"amount":5}}}""")]
    [InlineData("""{"tip":{"amount":5}}""")]
    [InlineData("""{"payment":{"$type":"card","number":4,"amount":5}}""")]
    public void A_renamed_property_is_detected_at_any_depth(string payload)
    {
        var error = Assert.Throws<UnreadableMessageException>(() => Read<Order>(payload));
        Golden.Check(error.Message, "'amount'|'cents'");
    }

    private string Write(object message) =>
        Encoding.UTF8.GetString(PayloadSerializer.Write(message.GetType(), message, _json));

    private T Read<T>(string payload) =>
        PayloadSerializer.Read<T>(JobContext.ForTest(payload: Encoding.UTF8.GetBytes(payload)), _json);

    /// <summary>Public, because a proxy in another assembly derives from it.</summary>
#pragma warning disable CA1034 // Only these tests use it.
    public class Customer
#pragma warning restore CA1034
    {
        public string Name { get; set; } = "anna";
    }

    [JsonConverter(typeof(JsonNumberEnumConverter<Numbered>))]
    private enum Numbered
    {
        One = 1,
    }

    [JsonDerivedType(typeof(Reversal))]
    private record Booking;

    private sealed record Reversal : Booking;

    private sealed record Move((int X, int Y) To, DayOfWeek Kind);

    private sealed class Mail
    {
        public List<string> Copies { get; } = [];
    }

    private sealed class Sealed
    {
        public int Number { get; private set; }

        public static Sealed With(int number) => new() { Number = number };
    }

    private record Refund(int Cents = 7);

    private sealed record Voucher(string Code = "XMAS") : Refund;

    private sealed record Complaint(Refund Refund);

    private record struct Tip(int Cents);

    [JsonDerivedType(typeof(Card), "card")]
    private record Payment(int Cents = 0);

    private sealed record Card(int Number = 0) : Payment;

    private sealed record Order(
        int Cents = 0,
        Refund? Refund = null,
        List<Refund>? Lines = null,
        Dictionary<string, Refund>? ByShop = null,
        Tip? Tip = null,
        Payment? Payment = null);
}
