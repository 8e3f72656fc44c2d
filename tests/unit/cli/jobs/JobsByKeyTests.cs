using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

public sealed class JobsByKeyTests
{
    private readonly Terminal _terminal = new();

    [Fact]
    public async Task Set_submits_the_job_as_the_latest_of_its_key()
    {
        JobSpec? job = null;
        _terminal.Cluster.Serve = call =>
        {
            job = Assert.Single(call.Request<SubmitJobsRequest>().Jobs);
            return new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() { Id = job.Id } } } };
        };

        Assert.Equal(0, await _terminal.RunAsync("job set user/7 --type remind --due +1m"));

        Assert.Equal(("user/7", UniqueConflict.Latest), (job!.Unique.Key, job.Unique.OnConflict));
        Assert.Equal(("remind", 60), (job.Type, job.Delay.Seconds));
    }

    [Fact]
    public async Task Cancelling_a_key_without_a_job_succeeds()
    {
        string? key = null;
        _terminal.Cluster.Serve = call =>
        {
            key = call.Request<CancelByUniqueKeyRequest>().UniqueKey;
            return new CancelByUniqueKeyResponse();
        };

        Assert.Equal(0, await _terminal.RunAsync("job cancel --unique-key user/7"));

        Assert.Equal("user/7", key);
    }

    [Fact]
    public async Task Get_shows_the_job_that_holds_a_unique_key()
    {
        var requested = new List<string>();
        _terminal.Cluster.Serve = call =>
        {
            requested.Add(call.Method == "GetJob"
                ? call.Request<GetJobRequest>().Id
                : call.Request<GetJobByUniqueKeyRequest>().UniqueKey);
            return new Job { Spec = new JobSpec { Id = "a" }, State = JobState.Ready };
        };

        Assert.Equal(0, await _terminal.RunAsync("job get --unique-key user/7 --output json"));

        Assert.Equal(["user/7", "a"], requested);
    }

    [Theory]
    [InlineData("job get a --unique-key k", "--unique-key")]
    [InlineData("job cancel --unique-key k --dry-run", "--dry-run")]
    [InlineData("job cancel --unique-key k --force", "--force")]
    [InlineData("job cancel --unique-key k --queue mail", "--queue")]
    [InlineData("job cancel --unique-key k a", "--unique-key")]
    [InlineData("job set k --type t --unique-conflict reject", "--unique-conflict")]
    public async Task An_option_that_would_be_ignored_is_rejected(string line, string option)
    {
        Assert.Equal(2, await _terminal.RunAsync(line));

        MessageAssert.Mentions(_terminal.Error, option);
    }
}
