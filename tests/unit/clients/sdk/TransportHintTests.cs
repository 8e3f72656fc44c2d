using System.Security.Authentication;
using Sched.Sdk.Internal;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>Hints for transport errors caused by a wrong TLS setting.</summary>
public sealed class TransportHintTests
{
    [Fact]
    public void An_untrusted_certificate_and_a_node_without_TLS_give_different_errors()
    {
        Assert.Contains("SCHED_CA_FILE", HintOf(
            "https://n1:1", Secure("The remote certificate is invalid because of errors in the certificate chain")));
        MessageAssert.Mentions(HintOf("https://n1:1", Secure("Cannot determine the frame size")), "http://");
    }

    [Fact]
    public void A_plaintext_client_of_a_TLS_node_gets_an_https_hint()
    {
        var broken = new HttpRequestException(HttpRequestError.InvalidResponse, "no handshake");

        MessageAssert.Mentions(HintOf("http://n1:1", broken), "https://");
        Assert.Equal("", HintOf("https://n1:1", broken));
    }

    [Fact]
    public void Connecting_to_the_dashboard_port_gives_a_hint() => Golden.Check(
        HintOf("http://n1:7073", new HttpProtocolException(0xd, "HTTP_1_1_REQUIRED", null)));

    [Fact]
    public void Other_failures_have_no_hint()
    {
        Assert.Equal("", TransportHint.Of(null, "http://n1:1"));
        Assert.Equal("", HintOf(
            "http://n1:1", new HttpRequestException(HttpRequestError.ConnectionError, "Connection refused")));
    }

    private static string HintOf(string endpoint, Exception cause) =>
        TransportHint.Of(new IOException("wrapped", cause), endpoint);

    private static HttpRequestException Secure(string message) => new(
        HttpRequestError.SecureConnectionError, "The SSL connection could not be established",
        new AuthenticationException(message));
}
