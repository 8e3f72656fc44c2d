using Microsoft.AspNetCore.Http;
using Sched.Server.Auth;
using Sched.Server.Http;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

public sealed class RequestClassifierTests
{
    [Theory]
    [InlineData("/sched.v1.JobService/GetJob", "application/grpc", "Grpc")]
    [InlineData("/sched.v1.JobService/GetJob", "Application/GRPC", "Grpc")]
    [InlineData("/sched.v1.JobService/GetJob", "application/grpc+proto", "Grpc")]
    [InlineData("/sched.v1.JobService/GetJob", "application/grpc; charset=utf-8", "Grpc")]
    [InlineData("/sched.v1.JobService/GetJob", "application/grpc-web", "Grpc")]
    [InlineData("/sched.v1.JobService/GetJob", "text/plain,application/grpc", "Dashboard")]
    [InlineData("/sched.v1.JobService/GetJob", null, "Dashboard")]
    [InlineData("/metrics", "application/grpc", "Grpc")]
    [InlineData("/health/live", "APPLICATION/GRPC", "Grpc")]
    [InlineData("/v1/ping/secret", "application/grpc", "Grpc")]
    [InlineData("/HEALTH/live", null, "Health")]
    [InlineData("/CA.pem", null, "Health")]
    [InlineData("/healthy", null, "Dashboard")]
    [InlineData("/Metrics/", null, "Metrics")]
    [InlineData("/metrics/jobs", null, "Metrics")]
    [InlineData("/metrics2", null, "Dashboard")]
    [InlineData("//metrics", null, "Dashboard")]
    [InlineData("/V1/jobs", "application/json", "HttpApi")]
    [InlineData("/v1/ping/secret", null, "Ping")]
    [InlineData("/v1/PING/secret", null, "HttpApi")]
    [InlineData("/v1/ping", null, "HttpApi")]
    [InlineData("/v10", null, "Dashboard")]
    [InlineData("", null, "Dashboard")]
    public void The_content_type_and_then_the_path_determine_the_kind(string path, string? contentType, string kind) =>
        Assert.Equal(
            new RequestClass(ListenerKind.Api, Enum.Parse<RequestKind>(kind)),
            RequestClassifier.Classify(
                new DefaultHttpContext { Request = { Path = path, ContentType = contentType } }));

    [Theory]
    [InlineData("/", "Dashboard", "Unknown", "Unknown")]
    [InlineData("/v1/jobs", "HttpApi", "HttpApi", "Unknown")]
    [InlineData("/v1/ping/secret", "Ping", "Ping", "Unknown")]
    [InlineData("/metrics", "Metrics", "Metrics", "Metrics")]
    public void A_kind_that_the_listener_does_not_serve_is_unknown(string path, string plain, string admin, string peer)
    {
        Check(new PlainListener.ConnectionTag(), ListenerKind.PlainHttp, plain);
        Check(new AdminSocket.ConnectionTag(), ListenerKind.AdminSocket, admin);
        Check(new PeerConnectionTag(certificate: null), ListenerKind.Peer, peer);

        void Check<T>(T tag, ListenerKind listener, string kind)
        {
            var context = new DefaultHttpContext { Request = { Path = path } };
            context.Features.Set(tag);
            Assert.Equal(
                new RequestClass(listener, Enum.Parse<RequestKind>(kind)), RequestClassifier.Classify(context));
        }
    }

    [Fact]
    public void Reading_the_class_of_an_unclassified_request_throws() =>
        Assert.Throws<InvalidOperationException>(static () => RequestClass.FromContext(new DefaultHttpContext()));
}
