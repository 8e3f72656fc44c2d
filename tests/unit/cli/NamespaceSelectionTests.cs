using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

public sealed class NamespaceSelectionTests
{
    private readonly Terminal _terminal = new();

    [Theory]
    [InlineData("calendar delete holidays", "staging")]
    [InlineData("calendar delete holidays --namespace shop", "shop")]
    public async Task A_deletion_uses_and_names_the_namespace_of_the_option_or_the_variable(string line, string space)
    {
        string? requested = null;
        _terminal.Variables["SCHED_NAMESPACE"] = "staging";
        _terminal.Cluster.Serve = call =>
        {
            requested = call.Request<CalendarRequest>().Namespace;
            return new DeleteCalendarResponse();
        };

        Assert.Equal(0, await _terminal.RunAsync(line));

        Assert.Equal(space, requested);
        MessageAssert.Mentions(_terminal.Error, space);
    }

    [Theory]
    [InlineData("calendar delete holidays")]
    [InlineData("schedule delete nightly")]
    [InlineData("queue delete mail --yes")]
    [InlineData("batch cancel import")]
    [InlineData("job delete a")]
    [InlineData("job cancel a")]
    [InlineData("job cancel --unique-key k")]
    [InlineData("job delete --failed --yes")]
    public async Task A_destructive_command_names_the_only_namespace_of_its_API_token(string line)
    {
        _terminal.Variables["SCHED_TOKEN"] = "secret";
        _terminal.Cluster.Serve = static call => call.Method == "GetCurrentToken"
            ? new Token { Grants = { new RoleBinding { Role = Role.Operate, Namespace = "shop" } } }
            : throw FakeCluster.Error(Grpc.Core.StatusCode.PermissionDenied, "PERMISSION_DENIED");

        await _terminal.RunAsync(line);

        MessageAssert.Mentions(_terminal.Error, "shop");
    }

    [Theory]
    [InlineData("job submit --from -")]
    [InlineData("notify add alerts --queue alerts")]
    [InlineData("whoami")]
    public async Task A_command_assumes_the_only_namespace_of_its_API_token(string line)
    {
        var terminal = new Terminal { Input = """{"type":"t","id":"a","namespace":"shop"}""" };
        terminal.Variables["SCHED_TOKEN"] = "secret";
        terminal.Cluster.Serve = static call => call.Request<object>() switch
        {
            SubmitJobsRequest => new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } },
            PutNotificationChannelRequest { Channel.Namespaces: ["shop"] } put => put.Channel,
            GetCurrentTokenRequest => new Token
            {
                Grants = { new RoleBinding { Role = Role.Operate, Namespace = "shop" } },
            },
            _ => throw FakeCluster.Error(Grpc.Core.StatusCode.PermissionDenied, "PERMISSION_DENIED"),
        };

        Assert.Equal(0, await terminal.RunAsync(line));

        Assert.DoesNotContain("default", terminal.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_is_applied_in_the_only_namespace_of_the_API_token()
    {
        var terminal = new Terminal { Input = "set: billing\nschedules: [{name: a, every: 5m, job: {type: t}}]\n" };
        var requested = new List<string>();
        terminal.Variables["SCHED_TOKEN"] = "secret";
        terminal.Cluster.Serve = call =>
        {
            if (call.Method == "GetCurrentToken")
            {
                return new Token { Grants = { new RoleBinding { Role = Role.Operate, Namespace = "shop" } } };
            }

            if (call.Method == "PutSchedules")
            {
                return new ChangeSchedulesResponse { Results = { new ScheduleResult() } };
            }

            requested.Add(call.Request<ApplyScheduleSetRequest>().Namespace);
            return new ApplyScheduleSetResponse();
        };

        await terminal.RunAsync("apply --file -");

        Assert.Equal(["shop"], requested.Distinct());
    }
}
