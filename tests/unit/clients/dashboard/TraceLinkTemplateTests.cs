using Sched.Dashboard;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

public sealed class TraceLinkTemplateTests
{
    private const string Id = "4bf92f3577b34da6a3ce929d0e0e4736";

    [Theory]
    [InlineData("https://traces.example.org/")]
    [InlineData("javascript:alert('{traceId}')")]
    [InlineData("//traces.example.org/{traceId}")]
    [InlineData("https:///{traceId}")]
    public void A_template_needs_an_HTTP_URL_and_the_placeholder(string text) =>
        Assert.Null(TraceLinkTemplate.Parse(text));

    [Theory]
    [InlineData($"00-{Id}-00f067aa0ba902b7-01", true)]
    [InlineData($"01-{Id}-00f067aa0ba902b7-01-later", true)]
    [InlineData($"ff-{Id}-00f067aa0ba902b7-01", false)]
    [InlineData($"00-{Id}0-00f067aa0ba902b7-01", false)]
    [InlineData("00-00000000000000000000000000000000-00f067aa0ba902b7-01", false)]
    [InlineData("00-../../../../../../../../../admin-00f067aa0ba902b7-01", false)]
    [InlineData(null, false)]
    public void Only_a_well_formed_trace_ID_is_substituted(string? header, bool isValid) => Assert.Equal(
        isValid ? $"http://grafana:3000/explore?left={{\"query\":\"{Id}\"}}" : null,
        TraceLinkTemplate.Parse("http://grafana:3000/explore?left={\"query\":\"{traceId}\"}")!.LinkOf(header));
}
