using Sched.Tests.Architecture;
using Sched.Tests.BlackBox;
using Xunit;

namespace Sched.Tests.Mutants;

/// <summary>The mutants still match the source code. <c>make mutants</c> compiles and runs them.</summary>
public sealed class MutantTests
{
    private static readonly Mutant[] Mutated = Mutant.ReadAll(Repository.Absolute("tests/mutants/cases"));

    public static TheoryData<string> Names => [.. Mutated.Select(mutant => mutant.Name)];

    [Theory, MemberData(nameof(Names))]
    public void Each_old_text_occurs_once_and_is_changed(string name)
    {
        var mutant = Mutated.Single(mutant => mutant.Name == name);
        Assert.NotEmpty(mutant.Breaks);
        Assert.NotEmpty(mutant.Expect);
        Assert.NotEmpty(mutant.Edits);
        Assert.All(mutant.Edits, edit =>
            Assert.NotEqual(edit.Old, edit.ApplyTo(File.ReadAllText(Repository.Absolute(edit.Path)))));
        Assert.Single(mutant.Edits.Select(edit => edit.Path.Split('/')[0]).Distinct());
    }

    [Fact]
    public void Each_black_box_rule_has_a_mutant() => Assert.Equal(
        GuaranteeChecker.Rules.Select(rule => rule.Name).Order(),
        Mutated.Where(mutant => mutant.BlackBox is not null).Select(mutant => mutant.Expect).Distinct().Order());

    [Theory]
    [InlineData("clients/dotnet/sdk/")]
    [InlineData("clients/python/")]
    [InlineData("clients/node/")]
    [InlineData("clients/dotnet/hosting/outbox/")]
    [InlineData("server/workers/")]
    public void Each_client_the_outbox_and_the_polling_code_have_a_black_box_mutant(string directory) =>
        Assert.Contains(
            Mutated,
            mutant => mutant.BlackBox is not null && mutant.Path.StartsWith(directory, StringComparison.Ordinal));

    [Theory]
    [InlineData("seed 3: 00ff, FAILED quota+key-order: quota (1): A job is missing.", true)]
    [InlineData("seed 3: processes, FAILED key-order: key-order (1): a overtook b.", true)]
    [InlineData("seed 3: 00ff, FAILED commit-order: key-order", false)]
    [InlineData("seed 3: 00ff, 12 jobs, 3 faults", false)]
    public void Only_a_failure_that_names_the_rule_counts(string line, bool counts) =>
        Assert.Equal(counts, MutantWorkspace.Reports(line, "key-order"));

    [Fact]
    public void An_old_text_that_does_not_occur_exactly_once_is_reported()
    {
        Assert.Throws<InvalidDataException>(() => new Edit("a.cs", "x", "y").ApplyTo("abc"));
        Assert.Throws<InvalidDataException>(() => new Edit("a.cs", "x", "y").ApplyTo("xax"));
        Assert.Equal("ayc", new Edit("a.cs", "x", "y").ApplyTo("axc"));
    }
}
