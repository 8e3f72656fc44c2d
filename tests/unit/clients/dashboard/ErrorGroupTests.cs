using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

public sealed class ErrorGroupTests
{
    [Fact]
    public void One_error_in_several_queues_is_one_group()
    {
        var groups = Sched.Dashboard.ErrorGroup.Join(
            [New("full", "write", "q1", 3, 50), New("gone", "read", "q1", 1, 60), New("full", "write", "q2", 2, 70)]);

        Golden.Check(string.Join('\n', groups.Select(static group => group.Where)), "write|2|read|q1");
        var full = groups[0].Error;
        Assert.Equal((5, "write", "", "full"), (full.Count, full.Type, full.Queue, full.Fingerprint));
        Assert.Equal(50, full.FirstAt!.Value.ToUnixTimeSeconds());
        Assert.Equal(70, full.LastAt!.Value.ToUnixTimeSeconds());
        Golden.Check(groups[0].Fate);
    }

    [Fact]
    public void A_group_names_the_first_three_keys_of_all_its_queues()
    {
        var (one, other) = (New("full", "write", "q1", 3, 50), New("full", "write", "q2", 2, 70));
        one.Keys.AddRange(["a", "d"]);
        other.Keys.AddRange(["a", "b", "c"]);

        var group = Assert.Single(Sched.Dashboard.ErrorGroup.Join([one, other]));

        Assert.Equal(4, group.Error.Keys.Count);
        Assert.Contains("'a', 'b', 'c'", group.Where, StringComparison.Ordinal);
        Assert.DoesNotContain("'d'", group.Where, StringComparison.Ordinal);
    }

    private static V1.ErrorGroup New(string fingerprint, string type, string queue, long count, long atSecs) => new()
    {
        Fingerprint = fingerprint,
        Type = type,
        Queue = queue,
        Count = count,
        FirstAt = Timestamp.FromDateTimeOffset(DateTimeOffset.FromUnixTimeSeconds(atSecs)),
        LastAt = Timestamp.FromDateTimeOffset(DateTimeOffset.FromUnixTimeSeconds(atSecs)),
        States = { new StateCount { State = JobState.Dead, Count = count } },
    };
}
