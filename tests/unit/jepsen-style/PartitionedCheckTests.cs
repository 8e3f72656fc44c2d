using Sched.JepsenStyle.Soak;
using Xunit;

namespace Sched.Tests.Jepsen;

/// <summary>A history that is split into groups shows the same violations as a whole history.</summary>
public sealed class PartitionedCheckTests : IDisposable
{
    private static readonly BlackBox.WorkerProcess Worker = new("python-1", slots: 4);

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-soak-").FullName;
    private readonly PartitionWriter _writer;

    public PartitionedCheckTests() => _writer = new PartitionWriter(_directory);

    [Fact]
    public void Every_job_of_a_correct_history_is_checked()
    {
        for (var number = 1; number <= 600; number++)
        {
            Submit(number);
            RunAndRead(number, token: number, revision: number);
        }

        var check = Check();

        Assert.Empty(check.Violations);
        Assert.Equal((600L, 600L), (check.Jobs, check.HandlerRuns["python"]));
    }

    [Fact]
    public void The_findings_of_all_groups_are_counted()
    {
        Submit(1);
        Submit(2);

        var violation = Assert.Single(Check().Violations);

        Assert.Equal(("durable", 2), (violation.Rule, violation.Count));
    }

    [Fact]
    public void A_group_with_only_a_handler_is_checked()
    {
        _writer.Write("g1", Worker, "start 7 1000 1 plain g1-a");

        Assert.Equal("accounted", Assert.Single(Check().Violations).Rule);
    }

    [Theory]
    [InlineData(1, 6, "exclusive-lease")]
    [InlineData(2, 4, "fresh-read")]
    public void Tokens_and_revisions_are_compared_across_groups(long token, long revision, string rule)
    {
        Submit(1);
        RunAndRead(1, token: 1, revision: 5);
        Submit(2);
        RunAndRead(2, token, revision);

        Assert.Equal(rule, Assert.Single(Check().Violations).Rule);
    }

    [Fact]
    public void A_client_that_has_stopped_running_jobs_is_found()
    {
        _writer.Write("g1", new BlackBox.WorkerProcess("node-1", slots: 4), "start 1 1000 1 plain g1-a");
        _writer.Write("g2", Worker, "start 2 1000 1 plain g2-a");
        _writer.Write("g3", Worker, "start 3 61000 1 plain g3-a");

        var check = Check();

        Assert.Equal("node", Assert.Single(check.FindStalledClients(TimeSpan.FromSeconds(59))));
        Assert.Empty(check.FindStalledClients(TimeSpan.FromSeconds(61)));
    }

    [Fact]
    public void A_truncated_partition_is_rejected()
    {
        _writer.Dispose();
        var path = PartitionFormat.PathOf(_directory, 0);
        File.WriteAllText(path, "");

        Assert.Throws<EndOfStreamException>(() => PartitionReader.Read(path));
    }

    [Fact]
    public void No_job_of_a_group_refers_to_another_group()
    {
        var jobGroup = new JobGroup(number: 3, plannedUs: 1_000, TimeSpan.FromSeconds(1));
        var jobs = jobGroup.NewJobs().Concat(jobGroup.NewBatchJobs()).ToArray();
        var ids = jobs.Select(BlackBox.Observations.IdOf).ToArray();

        var children = jobs.SelectMany(static job => BlackBox.Script.Parse(job.Payload.Span).Stages ?? [])
            .Sum(static stage => stage.Children?.Length ?? 0);
        Assert.Equal(JobGroup.Size - 2, ids.Distinct().Count() + children);
        Assert.Contains(jobGroup.NewSignal().Id, ids);
        Assert.All(ids, id => Assert.Equal(jobGroup.Name, JobGroup.NameOf(id)));
        Assert.All(
            jobs.Where(static job => job.After is not null).SelectMany(static job => job.After.Jobs),
            parent => Assert.Contains(parent, ids));
        Assert.All(
            jobs.Where(static job => job.Queue != BlackBox.Queues.Plain), job => Assert.Equal(jobGroup.Name, job.Key));
        Assert.Equal(1_000, JobGroup.PlannedStartUsOf(ids[0]));
    }

    public void Dispose()
    {
        _writer.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static V1.JobSpec SpecOf(int number) => new(JobGroup.NewBasic()) { Id = $"g{number}-a" };

    // Everything that concerns group N happens in second N.
    private void Submit(int number) => Write(
        number, "SubmitJobs", 0, new V1.SubmitJobsRequest { Jobs = { SpecOf(number) } },
        new V1.SubmitJobsResponse { Results = { new V1.SubmitResult { Submitted = new() } } });

    // The lines are out of order, as those of a schedule's run can be.
    private void RunAndRead(int number, long token, long revision)
    {
        var spec = SpecOf(number);
        _writer.Write($"g{number}", Worker, $"end {token} {number}200 Success");
        _writer.Write($"g{number}", Worker, $"start {token} {number}100 1 plain {spec.Id}");
        var job = new V1.Job { Spec = spec, State = V1.JobState.Succeeded, FencingToken = token, Revision = revision };
        Write(number, "GetJob", 300, new V1.GetJobRequest { Id = spec.Id }, job);
    }

    private void Write(
        int number, string method, int ms, Google.Protobuf.IMessage request, Google.Protobuf.IMessage response)
    {
        var start = DateTimeOffset.FromUnixTimeMilliseconds((1_000 * number) + ms);
        _writer.Write($"g{number}", new BlackBox.Call("sdk", method, request, start)
        {
            End = start.AddMilliseconds(10),
            Reply = new BlackBox.Reply(response),
        });
    }

    private PartitionedCheck Check()
    {
        _writer.Dispose();
        return PartitionedCheck.Run(_directory, static _ => { }, TestContext.Current.CancellationToken);
    }
}
