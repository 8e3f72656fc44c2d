using Google.Protobuf;
using Sched.Cli;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Dependencies and saved state in <c>job submit</c>, <c>job get</c> and <c>job requeue</c>.</summary>
public sealed class DependencyCommandTests
{
    private readonly Terminal _terminal = new();
    private FakeCall? _last;

    [Fact]
    public async Task Submit_sends_the_dependencies()
    {
        Respond(new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } });

        await _terminal.RunAsync("job submit -t t --after a --after b --after-batch c --on-dependency-failure run");

        Assert.Equal(
            new Dependencies { Jobs = { "a", "b" }, Batches = { "c" }, OnFailure = DependencyFailure.Run },
            Assert.Single(_last!.Request<SubmitJobsRequest>().Jobs).After);
    }

    [Theory]
    [InlineData("-t t --on-dependency-failure run")]
    [InlineData("-t t --new-ids")]
    [InlineData("-t t --allow-duplicate-run")]
    [InlineData("--from - --allow-duplicate-run")]
    public async Task An_option_without_the_one_that_it_modifies_is_a_usage_error(string options) =>
        Assert.Equal(ExitCodes.Usage, await _terminal.RunAsync($"job submit {options}"));

    [Fact]
    public async Task Requeue_can_start_over()
    {
        Respond(new ChangeJobsResponse { Results = { new ChangeResult { Changed = new() } } });

        await _terminal.RunAsync("job requeue a --start-over");

        Assert.True(_last!.Request<RequeueJobsRequest>().StartOver);
    }

    [Fact]
    public async Task Get_shows_the_state_and_both_directions_of_a_wait()
    {
        Respond(new Job
        {
            Spec = new JobSpec { Id = "a", Type = "t" },
            State = JobState.Scheduled,
            Suspended = true,
            Step = "resize",
            SavedState = ByteString.CopyFromUtf8("17"),
            WaitsFor =
            {
                new AwaitedTarget { Job = "b", Status = TargetStatus.TargetFailed },
                new AwaitedTarget { Batch = "c", Status = TargetStatus.TargetPending },
            },
            AwaitedBy = { "d" },
        });

        await _terminal.RunAsync("job get a");

        Assert.Matches(@"\nwaits for +job b \(FAILED\)\n +batch c \(PENDING\)\nawaited by +d\n", _terminal.Out);
        Assert.Matches(@"(?s)SCHEDULED \(suspended\).*\nstep +resize\n.*saved state +17\n", _terminal.Out);
    }

    private void Respond(IMessage response) => _terminal.Cluster.Serve = call =>
    {
        _last = call;
        return response;
    };
}
