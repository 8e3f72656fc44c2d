using System.Text;
using System.Text.Json.Nodes;
using Sched.Engine;
using Sched.Sdk;
using Sched.Sdk.Internal;
using Sched.Server.Jobs;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>The fingerprints that all clients must compute, and how the server compares them.</summary>
public sealed class GroupIdentityTests
{
    private static readonly JsonArray Vectors =
        JsonNode.Parse(File.ReadAllText(Repository.Absolute("tests/conformance/group-fingerprints.json")))!.AsArray();

    public static TheoryData<string> Changes => [.. Vectors.Select(static each => (string)each!["change"]!)];

    [Theory]
    [MemberData(nameof(Changes))]
    public void A_group_matches_unless_its_items_or_their_order_have_changed(string change)
    {
        var vector = Vectors.Single(each => (string?)each!["change"] == change)!;
        var (before, after) = (ToRequest(vector["before"]!), ToRequest(vector["after"]!));

        Assert.NotEqual(before.Hash, after.Hash);
        Assert.Equal((bool)vector["matches"]!, Matches(before, FeatureLevels.Version1Rc3, after));
    }

    [Fact]
    public void Only_the_count_of_a_complete_group_is_compared_if_one_side_has_no_fingerprint()
    {
        var (before, after) = (ToRequest(Vectors[0]!["before"]!), ToRequest(Vectors[0]!["after"]!));
        var withoutFingerprint = new V1.RunChildrenRequest { Count = after.Count, Hash = after.Hash };

        Assert.True(Matches(before, FeatureLevels.Version1, before, missingCount: 1));
        Assert.True(Matches(before, FeatureLevels.Version1, after));
        Assert.True(Matches(before, FeatureLevels.Version1Rc3, withoutFingerprint));
        Assert.False(Matches(before, FeatureLevels.Version1, after, missingCount: 1));
        Assert.False(Matches(before, FeatureLevels.Version1, new(after) { Count = 3 }));
        Assert.False(Matches(before, FeatureLevels.Version1, withoutFingerprint));
    }

    private static bool Matches(
        V1.RunChildrenRequest first, int level, V1.RunChildrenRequest later, int missingCount = 0)
    {
        var group = new ChildGroupView(1, 1, 1, "g", first.Count, GroupComparer.ToStoredHash(first, level));
        var counts = default(ChildCounts) with { Live = first.Count - missingCount };
        return GroupComparer.HasSameItems(group with { Current = counts }, later);
    }

    // Each child is its type, a space and its payload.
    private static V1.RunChildrenRequest ToRequest(JsonNode group)
    {
        JobRequest[] children =
        [
            .. group["children"]!.AsArray().Select(static child => ((string)child!).Split(' ', 2))
                .Select(static parts => new JobRequest { Type = parts[0], Payload = Encoding.UTF8.GetBytes(parts[1]) }),
        ];
        var fingerprint = GroupIdentity.ComputeFingerprint(children);
        Assert.Equal((string?)group["fingerprint"], Convert.ToHexStringLower(fingerprint.Span));
        return new() { Count = children.Length, Hash = GroupIdentity.ComputeHash(children), Fingerprint = fingerprint };
    }
}
