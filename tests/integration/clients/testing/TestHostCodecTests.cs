using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>An application with a payload codec, on the test host.</summary>
public sealed class TestHostCodecTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Handlers_and_assertions_read_values_that_the_node_stores_encoded()
    {
        var application = Host.CreateEmptyApplicationBuilder(new());
        application.Services.AddSingleton<IPayloadCodec>(CodecTests.Aes());
        application.AddSched(new JobCatalog().Add<Handlers, Greet, string>().Add<Handlers, Shout, string>());
        await using var sched = await SchedTest.StartAsync(application);
        (sched.ResumeAfterEveryStep, sched.FailOnDeadJobs) = (true, true);
        var jobs = sched.Services.GetRequiredService<IJobClient>();

        var job = await jobs.EnqueueAsync(new Greet("anna"), null, Stop);
        await jobs.SignalAsync(job.Id, "greeting", "hello", Stop);
        await sched.RunDueAsync();

        Assert.Equal("\"HELLO ANNA\""u8.ToArray(), (await jobs.GetAsync(job.Id, Stop)).Result.ToArray());
        Assert.Equal("hello anna", (await sched.AssertEnqueuedAsync<Shout>()).Message.Text);
        var node = new V1.JobService.JobServiceClient(sched.Services.GetRequiredService<TestNode>().Connect());
        var stored = await node.GetJobAsync(new() { Id = job.Id }, cancellationToken: Stop);
        Assert.True(EncodedValue.IsEncoded(stored.Spec.Payload.Span));
        Assert.True(EncodedValue.IsEncoded(stored.Result.Span));
    }

    private sealed record Greet(string Name) : IReturns<string>;

    private sealed record Shout(string Text) : IReturns<string>;

    private sealed class Handlers : IJob<Greet, string>, IJob<Shout, string>
    {
        public async Task<string> RunAsync(Greet message, JobContext job, CancellationToken cancellationToken)
        {
            var name = await job.StepAsync("name", () => message.Name, cancellationToken);
            var greeting = await job.WaitForSignalAsync<string>("greeting", cancellationToken: cancellationToken);
            return (await job.RunChildrenAsync<Shout, string>("shout", [new($"{greeting} {name}")], cancellationToken))
                .Single();
        }

        public Task<string> RunAsync(Shout message, JobContext job, CancellationToken cancellationToken) =>
            Task.FromResult(message.Text.ToUpperInvariant());
    }
}
