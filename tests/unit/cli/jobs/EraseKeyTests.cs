using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>key erase</c> asks first, and succeeds only if nothing was left.</summary>
public sealed class EraseKeyTests
{
    private readonly List<StartBulkOperationRequest> _started = [];

    private readonly BulkOperation _erasure = new()
    {
        State = BulkState.BulkDone,
        Erase = new() { Key = "c17" },
        Changed = 214,
        Erased = new() { Schedules = 2, OldDefinitions = 5, Batches = 1 },
    };

    [Fact]
    public async Task It_reports_what_was_removed()
    {
        var terminal = NewTerminal("y\n");

        Assert.Equal(0, await terminal.RunAsync("key erase c17"));

        Assert.Equal("c17", Assert.Single(_started).Erase.Key);
        Assert.Matches("(?s)214 jobs erased.*2 schedules, 5 old schedule definitions.* 1 batch\\.", terminal.Out);
    }

    [Fact]
    public async Task Without_confirmation_nothing_is_erased()
    {
        Assert.Equal(1, await NewTerminal("n\n").RunAsync("key erase c17"));
        Assert.Empty(_started);
    }

    [Fact]
    public async Task It_fails_if_jobs_may_have_been_missed()
    {
        _erasure.UnlistedUntil = new();
        var terminal = NewTerminal("");

        Assert.Equal(1, await terminal.RunAsync("key erase c17 --yes"));

        Assert.Contains("may have been missed", terminal.Out, StringComparison.Ordinal);
    }

    private Terminal NewTerminal(string input)
    {
        var terminal = new Terminal { Input = input, HasPerson = true };
        terminal.Cluster.Serve = call =>
        {
            _started.AddRange(call.Method == "StartBulkOperation" ? [call.Request<StartBulkOperationRequest>()] : []);
            return _erasure;
        };
        return terminal;
    }
}
