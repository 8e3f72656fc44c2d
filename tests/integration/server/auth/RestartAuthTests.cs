using System.Net;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A node that is starting cannot check credentials yet, and must not call them invalid.</summary>
public sealed class RestartAuthTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_valid_token_and_a_valid_login_never_get_401()
    {
        using var cluster = new ScheddCluster(1) { ServesHttp = true };
        var node = cluster[0];
        string[] settings = [.. cluster.Members, "--bootstrap", "--secret-file", cluster.MakeSecret("secret")];
        node.RequireTokens();
        node.Start(settings);
        var token = await AuthCluster.FirstTokenAsync(node);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.HttpAddress}") };
        http.DefaultRequestHeaders.Add("Origin", $"http://{node.HttpAddress}");
        using var form = new FormUrlEncodedContent([new("token", token)]);
        (await http.PostAsync(new Uri("/login", UriKind.Relative), form, Stop)).EnsureSuccessStatusCode().Dispose();

        node.Start(settings);
        var statuses = await Task.WhenAll(
            AskUntilServedAsync(http, "/v1/queues", "Authorization", $"Bearer {token}"),
            AskUntilServedAsync(http, "/queues", "Sched-Refresh", "1"));

        Assert.All(statuses, static seen => Assert.DoesNotContain(HttpStatusCode.Unauthorized, seen));
    }

    private static async Task<HashSet<HttpStatusCode>> AskUntilServedAsync(
        HttpClient http, string path, string header, string value)
    {
        var seen = new HashSet<HttpStatusCode>();
        await Eventually.HoldsAsync(
            async () =>
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { header, value } } };
                try
                {
                    using var response = await http.SendAsync(request, Stop);
                    seen.Add(response.StatusCode);
                    return response.IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false; // The node does not listen yet.
                }
            },
            $"{path} is served");
        return seen;
    }
}
