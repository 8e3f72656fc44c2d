using Microsoft.Extensions.Configuration;
using Sched.Hosting;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>Tests the <c>Sched</c> configuration section.</summary>
public sealed class SettingsTests
{
    [Fact]
    public void Endpoints_replace_the_default_one() => Assert.Equal(
        ["http://one:1", "http://two:2"],
        Read(("Endpoints:0", "http://one:1"), ("Endpoints:1", "http://two:2")).Endpoints);

    [Fact]
    public void Endpoints_may_be_a_comma_separated_string() => Assert.Equal(
        ["http://one:1", "http://two:2"],
        Read(("Endpoints", "http://one:1, http://two:2"), ("Endpoints:0", "http://from-the-file:1")).Endpoints);

    [Fact]
    public void Endpoints_default_to_localhost() =>
        Assert.Equal(["http://127.0.0.1:7070"], Read().Endpoints);

    [Fact]
    public void Only_a_development_node_has_a_longer_default_timeout()
    {
        SchedOptions[] options =
        [
            new() { IsDevelopment = true },
            new() { IsDevelopment = true, Timeout = TimeSpan.FromSeconds(5) },
            new() { IsDevelopment = true, Endpoints = ["http://one:1"] },
            new(),
        ];

        Assert.Equal([30, 5, 5, 5], options.Select(static each => each.Timeout.TotalSeconds));
    }

    [Fact]
    public void An_api_token_in_another_setting_is_not_shown() => Assert.DoesNotContain(
        "xxxx",
        Assert.Throws<InvalidOperationException>(() => Read(("Slots", $"sched_{new string('x', 43)}"))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void All_names_are_read()
    {
        var settings = Read(
            ("namespace", "team"), ("Queue", "shop"), ("Slots", "3"), ("RunWorker", "false"), ("Timeout", "00:00:07"));

        Assert.Equal(("team", "shop", 3), (settings.Namespace, settings.Queue, settings.Slots));
        Assert.Equal((false, TimeSpan.FromSeconds(7)), (settings.RunWorker, settings.Timeout));
    }

    [Theory]
    [InlineData("Endpoint", "http://one:1", "'Sched:Endpoint'")]
    [InlineData("Endpoints", "", "'Sched:Endpoints'|''")]
    [InlineData("Slots", "many", "'Sched:Slots'|'many'")]
    [InlineData("RunWorker", "1", "'Sched:RunWorker'|'1'")]
    [InlineData("Timeout", "5s", "'Sched:Timeout'|'5s'")]
    [InlineData("Timeout", "5", "'Sched:Timeout'|'5'")]
    [InlineData("Timeout", "00:30", "'Sched:Timeout'|'00:30'")]
    public void An_invalid_setting_is_an_error(string name, string value, string data) =>
        Golden.Check(Assert.Throws<InvalidOperationException>(() => Read((name, value))).Message, data);

    [Fact]
    public void A_key_below_a_single_value_is_rejected() => MessageAssert.Mentions(
        Assert.Throws<InvalidOperationException>(() => Read(("Slots", "16"), ("Slots:import", "2"))).Message,
        "'Sched:Slots:import'");

    private static SchedOptions Read(params (string Name, string Value)[] values)
    {
        var settings = new SchedOptions();
        OptionsBinder.Read(
            new ConfigurationBuilder()
                .AddInMemoryCollection(values.Select(
                    static each => KeyValuePair.Create($"Sched:{each.Name}", (string?)each.Value)))
                .Build(),
            settings);
        return settings;
    }
}
