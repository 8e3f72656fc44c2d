using System.Diagnostics;
using System.Security.Cryptography;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Xunit;
using static Sched.Tests.Sdk.FakeAttempt;
using static Sched.Tests.Sdk.FakeChildGroup;

namespace Sched.Tests.Sdk;

/// <summary>The worker's part of submitting children and reading their outcomes.</summary>
public sealed class ChildGroupTests
{
    private const int MaxRequestBytes = 512 << 10;

    private readonly FakeChildGroup _group = new();

    [Fact]
    public void A_small_group_is_sent_in_one_page_and_its_suspension_cannot_be_caught()
    {
        var (attempt, hasContinued) = (new FakeAttempt { Respond = _group.Respond }, false);
        JobRequest[] children = [new() { Type = "é", Payload = "ab"u8.ToArray() }, new() { Type = "t", Priority = 0 }];

        var ending = attempt.Run(async (job, token) =>
        {
            await Swallow(job.RunChildrenAsync("g", children, token));
            await Swallow(job.StepAsync("later", () => hasContinued = true, token));
        });

        var hash = SHA256.HashData([0, 0, 0, 2, .. "é"u8, 0, 0, 0, 2, .. "ab"u8, 0, 0, 0, 1, .. "t"u8, 0, 0, 0, 0]);
        Assert.Equal((AttemptEnding.Silence, false), (ending, hasContinued));
        Assert.Equal([0, 2], PagesOf(attempt).Select(static page => page.Jobs.Count));
        Assert.All(PagesOf(attempt), page => Assert.Equal(
            ("s-1.1.7", "g", 2, false, Convert.ToBase64String(hash)),
            (page.Lease, page.Name, page.Count, page.ValidateOnly, page.Hash.ToBase64())));
        Assert.Equal(
            [("", "", false), ("", "", true)],
            _group.Children.Select(static child => (child.Id, child.Queue, child.HasPriority)));
        Assert.DoesNotContain(attempt.Log.Events, static each => each.Name == "HandlerThrew");
    }

    [Theory]
    [InlineData(10_000, 4, 1_000)]
    [InlineData(20, 60_000, 8)]
    public void A_large_group_is_validated_as_a_whole_and_then_sent_in_bounded_pages(
        int count, int payloadBytes, int pageJobs)
    {
        var attempt = new FakeAttempt { Respond = _group.Respond };

        attempt.Run((job, token) => job.RunChildrenAsync("g", Numbered(count, payloadBytes), token));

        var pages = PagesOf(attempt)[1..];
        var validations = pages.TakeWhile(static page => page.ValidateOnly).ToArray();
        Assert.Equal(Enumerable.Range(0, count), validations.SelectMany(static page => page.Jobs).Select(NumberOf));
        Assert.Equal(Enumerable.Range(0, count), _group.Children.Select(NumberOf));
        Assert.Equal(count * QuotaBytesPerChild, pages[validations.Length].QuotaBytes);
        Assert.Equal(pageJobs, pages.Max(static page => page.Jobs.Count));
        Assert.All(pages, static page => Assert.InRange(page.CalculateSize(), 0, MaxRequestBytes));
    }

    [Fact]
    public void An_interrupted_group_continues_at_the_first_missing_child_without_validation()
    {
        _group.Children.AddRange(Numbered(1_200).Select(static child => child.ToMessage(null)));
        var attempt = new FakeAttempt { Respond = _group.Respond };

        attempt.Run(static (job, token) => job.RunChildrenAsync("g", Numbered(2_500), token));

        Assert.Equal(
            [(0, 0), (1_200, 1_000), (2_200, 300)],
            PagesOf(attempt).Select(static page => (page.FirstIndex, page.Jobs.Count)));
        Assert.Equal(Enumerable.Range(0, 2_500), _group.Children.Select(NumberOf));
    }

    [Fact]
    public void Each_child_is_created_once_if_the_first_response_to_every_request_is_lost()
    {
        var attempt = new FakeAttempt();
        attempt.Respond = request => _group.Respond(request) is var response && attempt.Requests.Count % 2 == 0
            ? response
            : throw FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.CommitUnknown);

        var ending = attempt.Run(static (job, token) => job.RunChildrenAsync("g", Numbered(2_500), token));

        Assert.Equal(AttemptEnding.Silence, ending);
        Assert.Equal(Enumerable.Range(0, 2_500), _group.Children.Select(NumberOf));
        Assert.Equal(2_500 * QuotaBytesPerChild, PagesOf(attempt)[^1].QuotaBytes);
    }

    [Theory]
    [InlineData(StatusCode.Unknown, "Bad gRPC response. HTTP status code: 413")]
    [InlineData(StatusCode.ResourceExhausted, "grpc: received message larger than max")]
    public void A_page_that_a_proxy_rejects_as_too_large_is_halved(StatusCode code, string detail)
    {
        var attempt = new FakeAttempt
        {
            Respond = request => request is V1.RunChildrenRequest { Jobs.Count: > 2 }
                ? throw new RpcException(new Status(code, detail))
                : _group.Respond(request),
        };

        attempt.Run(static (job, token) => job.RunChildrenAsync("g", Numbered(8), token));

        Assert.Equal([0, 8, 4, 2, 2, 2, 2, 2, 2, 2, 2], PagesOf(attempt).Select(static page => page.Jobs.Count));
        Assert.Equal(8 * QuotaBytesPerChild, PagesOf(attempt)[^4].QuotaBytes);
        Assert.Equal(Enumerable.Range(0, 8), _group.Children.Select(NumberOf));
    }

    [Fact]
    public void A_single_child_that_a_proxy_rejects_fails_the_attempt()
    {
        var attempt = new FakeAttempt
        {
            Respond = request => request is V1.RunChildrenRequest { Jobs.Count: > 0 }
                ? throw new RpcException(new Status(StatusCode.ResourceExhausted, "Too large."))
                : _group.Respond(request),
        };

        Assert.Equal(
            AttemptEnding.Retry, attempt.Run(static (job, token) => job.RunChildrenAsync("g", Numbered(2), token)));
    }

    [Theory]
    [InlineData(ErrorReasons.FamilyTooLarge, true)]
    [InlineData(ErrorReasons.DependencyCycle, true)]
    [InlineData(ErrorReasons.InvalidField, true)]
    [InlineData(ErrorReasons.InvalidState, true)]
    [InlineData(ErrorReasons.PayloadTooLarge, true)]
    [InlineData(ErrorReasons.PermissionDenied, false)]
    public void A_rejected_group_can_be_tried_again_unless_the_rejection_is_permanent(string reason, bool isPermanent)
    {
        var attempt = new FakeAttempt
        {
            Respond = _ => throw FakeCluster.Error(StatusCode.FailedPrecondition, reason, ("index", "17")),
        };

        var ending = attempt.Run(static async (job, token) =>
        {
            await Swallow(job.RunChildrenAsync("g", Numbered(20), token));
            await job.RunChildrenAsync("g", Numbered(20), token);
        });

        Assert.Equal(
            isPermanent ? (AttemptEnding.Fail, 1) : (AttemptEnding.Retry, 2), (ending, attempt.Requests.Count));
        MessageAssert.Mentions(attempt.Error, isPermanent ? $"{reason}|17|'g'" : reason);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void A_suspension_is_reported_only_if_the_handler_has_caught_it(bool catches, int warningCount)
    {
        var attempt = new FakeAttempt { Respond = _group.Respond };

        attempt.Run((job, token) => job.RunChildrenAsync("g", Numbered(1), token) is var call && catches
            ? Swallow(call)
            : call);

        Assert.Equal(catches, attempt.HasReportedCaughtInterruption);
        Assert.Equal(warningCount, attempt.Log.Events.Count(static each => each.Name == "InterruptionCaught"));
    }

    [Fact]
    public void A_step_after_a_rejected_group_fails_the_job()
    {
        var attempt = new FakeAttempt
        {
            Respond = static _ => throw FakeCluster.Error(StatusCode.PermissionDenied, ErrorReasons.PermissionDenied),
        };

        var ending = attempt.Run(static async (job, token) =>
        {
            await Swallow(job.RunChildrenAsync("g", Numbered(1), token));
            await job.StepAsync("later", static () => 1, token);
        });

        Assert.Equal(AttemptEnding.Fail, ending);
        MessageAssert.Mentions(attempt.Error, "'g'|'later'");
    }

    [Fact]
    public void Too_many_children_fail_the_job_without_being_enumerated_or_sent()
    {
        var attempt = new FakeAttempt();

        var ending = attempt.Run(static (job, token) => job.RunChildrenAsync("g", Numbered(int.MaxValue), token));

        Assert.Equal((AttemptEnding.Fail, 0), (ending, attempt.Requests.Count));
        MessageAssert.Mentions(attempt.Error, "'g'|10000|batch");
    }

    [Fact]
    public void A_stopping_worker_releases_the_job_before_its_group()
    {
        var attempt = new FakeAttempt();

        var ending = attempt.Run(async (job, token) =>
        {
            await attempt.ShutDownAsync();
            await Swallow(job.RunChildrenAsync("g", Numbered(1), token));
        });

        Assert.Equal((AttemptEnding.Release, 0), (ending, attempt.Requests.Count));
    }

    [Fact]
    public void Children_continue_the_current_trace()
    {
        string? traceParent = null;

        new FakeAttempt { Respond = _group.Respond }.Run(async (job, token) =>
        {
            using var activity = new Activity("fan-out");
            traceParent = activity.Start().Id;
            await job.RunChildrenAsync("g", Numbered(2), token);
        });

        Assert.Equal([traceParent, traceParent], _group.Children.Select(static child => child.Headers["traceparent"]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(600)]
    public void A_finished_group_returns_its_results_in_order(int count)
    {
        var attempt = Finished([.. Enumerable.Range(0, count).Select(static number => Success($"{number}"))]);
        IReadOnlyList<int>? results = null;

        var ending = attempt.Run(
            async (job, token) => results = await job.RunChildrenAsync<int>("g", Numbered(count), token));

        Assert.Equal(AttemptEnding.Success, ending);
        Assert.Equal(Enumerable.Range(0, count), results);
        Assert.Empty(Assert.Single(PagesOf(attempt)).Jobs);
    }

    [Theory]
    [InlineData("1", true, false)]
    [InlineData("", false, false)]
    [InlineData("one", false, false)]
    [InlineData("{}", false, true)]
    public void An_unusable_result_ends_only_a_parent_that_reads_it(
        string result, bool isTruncated, bool isForOtherBuild)
    {
        var outcome = Success(result);
        outcome.ResultTruncated = isTruncated;
        var (reading, ignoring) = (Finished(outcome), Finished(outcome));

        Assert.Equal(
            isForOtherBuild ? AttemptEnding.Unsupported : AttemptEnding.Fail,
            reading.Run(static (job, token) => Swallow(job.RunChildrenAsync<int>("g", Numbered(1), token))));
        Assert.Equal(
            AttemptEnding.Success, ignoring.Run(static (job, token) => job.RunChildrenAsync("g", Numbered(1), token)));
        MessageAssert.Mentions(reading.Error, "'g'|'child'");
    }

    [Theory]
    [InlineData("direct")]
    [InlineData("inner")]
    [InlineData("aggregate")]
    public void An_uncaught_failure_fails_the_parent_permanently(string wrapping)
    {
        var attempt = WithFailures();

        var ending = attempt.Run(async (job, token) =>
        {
            var error = await Assert.ThrowsAsync<ChildFailedException>(
                () => job.RunChildrenAsync<int>("g", Numbered(3), token));
            throw wrapping switch
            {
                "inner" => new IOException("Outer.", new IOException("Middle.", error)),
                "aggregate" => new AggregateException(new IOException("First."), error),
                _ => error,
            };
        });

        Assert.Equal(AttemptEnding.Fail, ending);
        MessageAssert.Mentions(attempt.Error, "2|3|'g'|'dead'|Failed|Disk full.|'gone'|Cancelled");
    }

    [Theory]
    [InlineData("compensate", true)]
    [InlineData("g", false)]
    public void A_caught_failure_lets_the_parent_continue_with_other_names(string next, bool succeeds)
    {
        var attempt = WithFailures();
        ChildFailedException? error = null;

        var ending = attempt.Run(async (job, token) =>
        {
            error = await Assert.ThrowsAsync<ChildFailedException>(() => job.RunChildrenAsync("g", Numbered(3), token));
            await job.StepAsync(next, static () => 1, token);
        });

        Assert.Equal(succeeds ? AttemptEnding.Success : AttemptEnding.Fail, ending);
        Assert.Equal(("g", 3), (error!.Group, error.Count));
        Assert.Equal([(0, "dead"), (2, "gone")], error.Failures.Select(static child => (child.Index, child.Id)));
    }

    [Fact]
    public void The_outcomes_are_returned_on_request_and_a_failed_child_has_no_result()
    {
        IReadOnlyList<ChildOutcome<int>> outcomes = [];

        var ending = WithFailures().Run(
            async (job, token) => outcomes = await job.RunChildrenWithOutcomesAsync<int>("g", Numbered(3), token));

        Assert.Equal(AttemptEnding.Success, ending);
        Assert.Equal(
            [(TargetStatus.Failed, "Disk full."), (TargetStatus.Succeeded, ""), (TargetStatus.Cancelled, "")],
            outcomes.Select(static outcome => (outcome.Status, outcome.Error)));
        Assert.Equal(7, outcomes[1].Result);
        Assert.Equal("7"u8, outcomes[1].GetResultBytes().Span);
        Assert.Throws<ChildFailedException>(() => outcomes[0].Result);
        Assert.Throws<ChildFailedException>(() => outcomes[2].GetResultBytes());
    }

    private static FakeAttempt Finished(params V1.AwaitedTarget[] outcomes) =>
        new() { Respond = new FakeChildGroup { Outcomes = outcomes }.Respond };

    private static FakeAttempt WithFailures() => Finished(
        Failure("dead", TargetStatus.Failed, "Disk full."), Success("7"), Failure("gone", TargetStatus.Cancelled, ""));

    private static V1.RunChildrenRequest[] PagesOf(FakeAttempt attempt) =>
        [.. attempt.Requests.OfType<V1.RunChildrenRequest>()];

    private static IEnumerable<JobRequest> Numbered(int count, int payloadBytes = sizeof(int)) =>
        Enumerable.Range(0, count).Select(number =>
        {
            var payload = new byte[payloadBytes];
            BitConverter.TryWriteBytes(payload, number);
            return new JobRequest { Type = "t", Payload = payload };
        });

    private static int NumberOf(V1.JobSpec child) => BitConverter.ToInt32(child.Payload.Span);
}
