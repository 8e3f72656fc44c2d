using Sched.Tests.Architecture;
using Sched.Tests.BlackBox;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>Ties the rows of the guarantees page to the rules of the black-box checker.</summary>
public sealed class GuaranteeRowTests
{
    [Fact]
    public void Each_row_has_exactly_one_rule_and_each_rule_one_row()
    {
        var rows = File.ReadLines(Repository.Absolute("docs/concepts/guarantees.md"))
            .SkipWhile(static line => line != "| Guarantee | Condition |").Skip(2)
            .TakeWhile(static line => line.StartsWith('|'));

        Assert.Equal(
            GuaranteeChecker.Rules.Select(static rule => rule.Name),
            rows.Select(static row => Assert.Single(
                GuaranteeChecker.Rules, rule => row.StartsWith($"| {rule.Row}", StringComparison.Ordinal)).Name));
    }
}
