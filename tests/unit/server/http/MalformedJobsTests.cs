using System.Text;
using Microsoft.AspNetCore.Http;
using Sched.Server.Http;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Server;

public sealed class MalformedJobsTests
{
    private readonly MalformedJobs _malformedJobs = new();

    [Theory]
    [InlineData("'delay': 'soon'", "jobs[1].delay")]
    [InlineData("'due': '2031-07-01T06:00:00'", "jobs[1].due")]
    [InlineData("'labels': {'customer': null}", "jobs[1].labels")]
    [InlineData("'key': 1", "jobs[1].key")]
    [InlineData("'queue': 1", "jobs[1].queue")]
    [InlineData("'dealy': '5m'", "jobs[1].dealy", "UNKNOWN_FIELD")]
    public void A_malformed_job_is_emptied_and_gets_its_error_at_its_position(
        string field, string path, string reason = "INVALID_FIELD")
    {
        var request = CreateRequest("{'jobs': [{'type': 'a'}, {'type': 'b', " + field + "}, {'type': 'c'}]}");
        var response = new SubmitJobsResponse { Results = { request.Jobs.Select(static _ => new SubmitResult()) } };

        _malformedJobs.SetErrors(response);

        Assert.Equal(["a", "", "c"], request.Jobs.Select(static job => job.Type));
        Assert.Equal(["", reason, ""], response.Results.Select(static result => result.Error?.Reason ?? ""));
        Assert.StartsWith(path, Assert.Single(response.Results[1].Error.Fields).Path, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{'jobs': [{'type': 'a'}, {'delay': 'soon'}")]
    [InlineData("{'jobs': [{'type': 'a'}, {'id': 1}]}")]
    [InlineData("{'jobs': [{'type': 'a'}, {'batch': 1}]}")]
    [InlineData("{'jobs': [{'type': 'a'}, 1]}")]
    [InlineData("{'jobs': [{'type': 'a'}, {'delay': 'soon'}], 'unknown': 1}")]
    [InlineData("{'jobs': [{'delay': 'soon'}]}")]
    public void Other_errors_fail_the_whole_request(string json) =>
        Assert.Throws<JsonFieldException>(() => CreateRequest(json));

    [Fact]
    public void A_malformed_job_keeps_the_ID_by_which_its_dependents_name_it()
    {
        var request = CreateRequest("{'jobs': [{'delay': 'soon', 'id': 'p', 'batch': 'b', 'type': 'a'}, {}]}");

        Assert.Equal(new JobSpec { Id = "p", Batch = "b" }, request.Jobs[0]);
    }

    [Fact]
    public void The_whole_request_fails_if_too_many_errors_hide_the_ID_of_a_job()
    {
        var unknown = string.Concat(Enumerable.Range(0, 100).Select(static i => $"'unknown{i}': 1, "));

        Assert.Throws<JsonFieldException>(() => CreateRequest("{'jobs': [{" + unknown + "'id': 'p'}, {}]}"));
    }

    private SubmitJobsRequest CreateRequest(string json) => (SubmitJobsRequest)_malformedJobs.CreateRequest(
        HttpRoute.AllRoutes.Single(static route => route.PathTemplate == "/v1/jobs:submit"),
        new Dictionary<string, string>(StringComparer.Ordinal),
        QueryCollection.Empty,
        Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
}
