using System.Net;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Dashboard pages need seats. The tests take the seats themselves, as slow pages would.</summary>
public sealed class PageThrottlingTests : IAsyncDisposable
{
    private const int PageSeats = 4;

    // The in-memory server's requests have no source address.
    private const string AnonymousCaller = "address on this node";

    private readonly SecuredNode _node = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backlog_of_pages_rejects_only_the_namespaces_own_pages()
    {
        var secret = await CreateReaderAsync();
        var release = _node.Node.TakeSeats("default", AdmissionClass.Page, PageSeats);
        var queued = GetAsync("/queues", secret, Stop);
        await WhenWaitingAsync(1);
        _node.Node.MoveTo(_node.Node.Now + TimeSpan.FromSeconds(2));

        Assert.Equal(HttpStatusCode.TooManyRequests, await GetAsync("/jobs", secret, Stop));
        Assert.Equal(HttpStatusCode.OK, await GetAsync("/login", "", Stop));

        release();
        Assert.Equal(HttpStatusCode.OK, await queued);
    }

    [Theory]
    [InlineData("/", HttpStatusCode.SeeOther)]
    [InlineData("/login", HttpStatusCode.OK)]
    public async Task A_request_with_an_invented_cookie_waits_for_a_seat_of_its_address(
        string path, HttpStatusCode expected)
    {
        var release = _node.Node.TakeSeats(AnonymousCaller, AdmissionClass.Page, PageSeats);
        var queued = GetAsync(path, IssuedToken.NewSecret(), Stop);
        await WhenWaitingAsync(1);

        release();
        Assert.Equal(expected, await queued);
    }

    [Theory]
    [InlineData("/login", HttpStatusCode.Unauthorized)]
    [InlineData("/logout", HttpStatusCode.SeeOther)]
    public async Task A_login_form_waits_for_a_seat_and_needs_only_one(string path, HttpStatusCode expected)
    {
        await _node.Node.WhenAsync(static engine => engine.IsBootstrapped);
        _node.Node.TakeSeats(AnonymousCaller, AdmissionClass.Page, PageSeats - 1);
        var release = _node.Node.TakeSeats(AnonymousCaller, AdmissionClass.Page, 1);
        using var http = _node.Node.ConnectHttp();
        http.DefaultRequestHeaders.Add("Origin", http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        using var form = new FormUrlEncodedContent([new("token", IssuedToken.NewSecret())]);
        var queued = http.PostAsync(new Uri(path, UriKind.Relative), form, Stop);
        await WhenWaitingAsync(1);

        release();
        using var response = await queued.WaitAsync(_node.Node.WaitTimeout, Stop);
        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task A_waiting_page_is_dropped_when_its_client_leaves()
    {
        _node.Node.TakeSeats(AnonymousCaller, AdmissionClass.Page, PageSeats);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var queued = GetAsync("/login", "", leaving.Token);
        await WhenWaitingAsync(1);

        await leaving.CancelAsync();

        await WhenWaitingAsync(0);
        await Assert.ThrowsAnyAsync<Exception>(() => queued);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private Task WhenWaitingAsync(int pages) =>
        Eventually.Holds(() => _node.Node.CountWaitingForSeats(AdmissionClass.Page) == pages, $"{pages} pages wait");

    private async Task<string> CreateReaderAsync()
    {
        await _node.Node.WhenAsync(static engine => engine.IsBootstrapped);
        var grant = new RoleBinding { Role = Role.Read, Namespace = "default" };
        return (await IssuedToken.CreateAsync(hash => _node.Socket.CreateTokenAsync(
            new CreateTokenRequest { Name = "reader", Hash = hash, Grants = { grant } },
            cancellationToken: Stop))).Secret;
    }

    private async Task<HttpStatusCode> GetAsync(string path, string secret, CancellationToken cancellationToken)
    {
        var cookieName = "";
        await _node.Node.WhenAsync(engine =>
        {
            cookieName = $"sched-{engine.ClusterId:N}"[..14];
            return engine.IsBootstrapped;
        });
        using var http = _node.Node.ConnectHttp();
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative));
        request.Headers.TryAddWithoutValidation("Cookie", $"{cookieName}={secret}");
        using var response = await http.SendAsync(request, cancellationToken);
        return response.StatusCode;
    }
}
