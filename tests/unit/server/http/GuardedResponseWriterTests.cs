using Microsoft.AspNetCore.Http;
using Sched.Server.Http;
using Sched.Server.Requests;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests how long the end of a response waits for its client.</summary>
public sealed class GuardedResponseWriterTests
{
    [Theory]
    [InlineData("Backup", true, 60)]
    [InlineData("Backup", false, 10)]
    [InlineData("GetStatus", true, 10)]
    public void Only_an_authorized_backup_waits_for_a_minute(string rpc, bool isAuthorized, int seconds)
    {
        var http = new DefaultHttpContext();
        http.Request.Path = $"/{ClusterService.Descriptor.FullName}/{rpc}";
        http.Features.Set(new RequestClass(ListenerKind.Api, RequestKind.Grpc));
        http.Features.Set(new Caller(isAuthorized ? Principal.Administrator : Principal.Nobody, ""));

        Assert.Equal(TimeSpan.FromSeconds(seconds), GuardedResponseWriter.GetSendTimeout(http, fitsQuota: true));
    }
}
