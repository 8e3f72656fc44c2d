using Grpc.Core.Interceptors;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A resumed session keeps its queues, so a worker stream needs the permission for them.</summary>
public sealed class ResumedSessionTests : IAsyncDisposable
{
    private const string Session = "0123456789abcdef0123456789abcdef";
    private const int PollSeats = 256;

    private readonly SecuredNode _node = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stream_does_not_resume_a_foreign_session_that_is_opened_after_the_check()
    {
        var attacker = await _node.TokenAsync("attacker", Role.Work);
        var owner = _node.Node.ConnectAsAdministrator();
        await new Api(owner).PutAsync(new PutNamespaceRequest { Name = "bank" });
        await new Api(owner).SubmitManyAsync("bank", new JobSpec { Id = "j", Type = "t", Queue = "q" });
        using var worker = TestWorker.Open(new Api(_node.Node.Connect().Intercept(headers =>
        {
            headers.Add("authorization", $"Bearer {attacker.Secret}");
            return headers;
        })));

        // A hello waits for its seat after it was authorized, and before it looks up its session.
        var release = _node.Node.TakeSeats("default", AdmissionClass.Poll, PollSeats);
        var entering = worker.TryEnterAsync(new Hello { Queues = { "own" }, ResumeSession = Session });
        await Eventually.Holds(() => _node.Node.CountWaitingForSeats(AdmissionClass.Poll) == 1, "the hello waits");
        var polled = await new WorkerService.WorkerServiceClient(owner).PollJobsAsync(
            new PollJobsRequest { Namespace = "bank", Queue = "q", Session = Session }, cancellationToken: Stop);
        Assert.Single(polled.Jobs);
        release();

        Assert.Equal("PERMISSION_DENIED", (await entering)?.Reason);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();
}
