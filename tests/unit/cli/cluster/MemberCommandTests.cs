using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Commands for members and alerts.</summary>
public sealed class MemberCommandTests
{
    private readonly Terminal _terminal = new();
    private readonly List<string> _calls = [];
    private int _rejectedWhileCopying = 2;

    public MemberCommandTests() => _terminal.Cluster.Serve = Serve;

    [Fact]
    public async Task The_add_command_repeats_its_request_until_the_node_is_a_member()
    {
        Assert.Equal(0, await _terminal.RunAsync("cluster add n4=db-4.local:7071:7072"));

        Golden.Check(_terminal.Out, "n4");
        Assert.Equal(Enumerable.Repeat("add n4 db-4.local:7071 db-4.local:7072", 3), _calls);
    }

    [Theory]
    [InlineData("cluster add n4 n5:7071")]
    [InlineData("cluster add =10.0.0.4:1:2")]
    [InlineData("cluster add n4=7071:7072")]
    [InlineData("cluster replace n1 n4:7071")]
    public async Task An_invalid_node_is_rejected_before_anything_changes(string line)
    {
        Assert.Equal(2, await _terminal.RunAsync(line));
        Assert.NotEqual("", _terminal.Error);
        Assert.Empty(_calls);
    }

    [Theory]
    [InlineData("cluster add n4 n5", "add n4|add n5")]
    [InlineData("cluster remove n1 n2", "remove n2|remove n1")]
    [InlineData("cluster replace n1", "add n1   n1")]
    [InlineData("cluster replace n1 n1=10.0.0.9:1:2", "add n1 10.0.0.9:1 10.0.0.9:2 n1")]
    [InlineData("cluster replace n1 n4=10.0.0.4:1:2", "add n4 10.0.0.4:1 10.0.0.4:2 n1|remove n1")]
    public async Task Nodes_are_added_first_and_reachable_members_are_removed_last(string line, string calls)
    {
        _rejectedWhileCopying = 0;
        Assert.Equal(0, await _terminal.RunAsync(line));
        Assert.Equal(calls.Split('|'), _calls);
    }

    [Fact]
    public async Task An_entry_is_skipped_only_when_the_loss_is_accepted()
    {
        Assert.Equal(1, await _terminal.RunAsync("cluster skip-entry 17"));
        MessageAssert.Mentions(_terminal.Out, "A job.|--accept-loss");
        Assert.Equal(0, await _terminal.RunAsync("cluster skip-entry 17 --accept-loss"));
        Assert.Equal(["skip 17 False", "skip 17 True"], _calls);
    }

    private object Serve(FakeCall call)
    {
        switch (call.Method)
        {
            case "AddMember":
                var add = call.Request<AddMemberRequest>();
                _calls.Add($"add {add.Name} {add.RaftAddress} {add.PeerAddress} {add.Replaces}".TrimEnd());
                return new MemberChange { IsDone = _rejectedWhileCopying-- <= 0, Bytes = 1, TotalBytes = 2 };
            case "RemoveMember":
                _calls.Add($"remove {call.Request<RemoveMemberRequest>().Name}");
                return new MemberChange { IsDone = true };
            case "SkipEntry":
                var skip = call.Request<SkipEntryRequest>();
                _calls.Add($"skip {skip.Index} {skip.AcceptLoss}");
                return new SkipEntryResponse { Loss = "A job." };
            default:
                return new Cluster
                {
                    Members =
                    {
                        new Member
                        {
                            Name = "n1",
                            IsReachable = true,
                            RaftAddress = "10.0.0.1:7071",
                            PeerAddress = "10.0.0.1:7072",
                        },
                    },
                };
        }
    }
}
