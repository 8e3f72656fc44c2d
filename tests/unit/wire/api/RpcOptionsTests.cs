using System.Reflection;
using Google.Api;
using Google.Protobuf.Reflection;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Unit.Api;

public sealed class RpcOptionsTests
{
    public static TheoryData<string> Paths => [.. PublicCalls.All.Select(RpcOptions.PathOf)];

    [Theory, MemberData(nameof(Paths))]
    public void Every_public_RPC_declares_its_role_idempotency_and_route(string path)
    {
        var method = PublicCalls.All.Single(each => RpcOptions.PathOf(each) == path);
        var options = method.GetOptions();

        Assert.NotNull(options.GetExtension(AccessExtensions.Access));
        Assert.True(options.HasIdempotencyLevel, "Add the option idempotency_level.");
        var route = options.GetExtension(AnnotationsExtensions.Http);
        Assert.Equal(method.IsClientStreaming, route is null);

        // A backup is audited, so it is not read-only.
        var isGet = route?.PatternCase == HttpRule.PatternOneofCase.Get;
        Assert.Equal(isGet && method.Name != "Backup", RpcOptions.Find(path)!.IsReadOnly);
    }

    [Fact]
    public void Every_service_except_the_peer_service_is_public()
    {
        var services = typeof(Job).Assembly.GetTypes()
            .Select(static type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .Select(static property => property?.GetValue(null))
            .OfType<ServiceDescriptor>();

        Assert.Same(
            PeerService.Descriptor,
            Assert.Single(services.Except(PublicCalls.All.Select(static method => method.Service))));
    }
}
