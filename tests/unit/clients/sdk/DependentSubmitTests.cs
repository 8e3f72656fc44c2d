using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>How the client sends dependents and children.</summary>
public sealed class DependentSubmitTests
{
    private static readonly JobRequest Dependency = new() { Type = "t", Id = "a" };
    private static readonly JobRequest Dependent = new() { Type = "t", After = WaitTargets.ForJobs("a") };

    private readonly PumpedScheduler _pump = new();
    private readonly FakeCluster _cluster;

    public DependentSubmitTests() => _cluster = new FakeCluster(_pump);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public void A_dependent_waits_for_earlier_requests_and_gets_the_retryable_error_of_its_dependency()
    {
        using var client = NewClient(maxJobsPerRequest: 1);
        var results = client.TrySubmitManyAsync([Dependency, Dependent], Stop);

        var call = _cluster.NextCall();
        Assert.False(_cluster.HasCall);
        call.Answer.SetException(FakeCluster.Error(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded));

        Assert.All(_pump.Run(results), static each => Assert.Equal(ErrorReasons.QuotaExceeded, each.Error?.Reason));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void The_dependents_of_a_rejected_job_are_not_sent_without_it(int maxJobsPerRequest)
    {
        using var client = NewClient(maxJobsPerRequest);
        var results = client.TrySubmitManyAsync(
            [Dependency, Dependent with { Id = "b" }, Dependent with { After = WaitTargets.ForJobs("b") }], Stop);

        V1.ItemError reused = new() { Code = (int)StatusCode.AlreadyExists, Reason = ErrorReasons.JobIdReused };
        V1.ItemError outage = new() { Code = (int)StatusCode.Unavailable };
        V1.SubmitResult[] answers = [new() { Error = reused }, new() { Error = outage }, new() { Error = outage }];
        _cluster.NextCall().Answer.SetResult(
            new V1.SubmitJobsResponse { Results = { answers.Take(maxJobsPerRequest) } });

        Assert.Equal(
            [ErrorReasons.JobIdReused, ErrorReasons.JobNotFound, ErrorReasons.JobNotFound],
            _pump.Run(results).Select(static each => each.Error!.Reason));
        Assert.False(_cluster.HasCall);
    }

    [Fact]
    public void The_dependent_of_a_superseded_job_is_not_sent_without_it()
    {
        using var client = NewClient(maxJobsPerRequest: 1);
        var results = client.TrySubmitManyAsync([Dependency, Dependent], Stop);

        _cluster.NextCall().Answer.SetResult(new V1.SubmitJobsResponse
        {
            Results = { new V1.SubmitResult { Submitted = new() { Id = "a", Superseded = true } } },
        });

        Assert.Equal([null, ErrorReasons.JobNotFound], _pump.Run(results).Select(static each => each.Error?.Reason));
    }

    [Fact]
    public void Equal_dependents_are_not_sent_as_a_block()
    {
        using var client = NewClient();

        _ = client.TrySubmitManyAsync([.. Enumerable.Repeat(Dependent, 64)], Stop);

        Assert.Equal(64, _cluster.NextCall().Request<V1.SubmitJobsRequest>().Jobs.Count);
    }

    [Fact]
    public void The_dependencies_and_the_failure_rule_can_be_set_in_any_order() => Assert.Equal(
        Dependent with { OnDependencyFailure = DependencyFailure.Run },
        new JobRequest { Type = "t", OnDependencyFailure = DependencyFailure.Run, After = Dependent.After });

    private SchedClient NewClient(int maxJobsPerRequest = 1_000) => new(new SchedClientOptions
    {
        Endpoints = ["http://one:1"],
        Connect = _cluster.Connect,
        TimeProvider = new FakeTimeProvider(),
        Scheduler = _pump,
        MaxJobsPerRequest = maxJobsPerRequest,
    });
}
