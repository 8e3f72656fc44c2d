using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Errors of the same kind are grouped into one line in <c>job errors</c>.</summary>
public sealed class ErrorFingerprinterTests
{
    [Theory]
    [InlineData("'two words'")]
    [InlineData("'O'Brien, D'Arcy'")]
    [InlineData("''")]
    [InlineData("b'bytes'")]
    [InlineData(@"'C:\'")]
    [InlineData("\"it's \\\"so\\\" bad\"")]
    [InlineData("`a b`")]
    [InlineData("`a b'")]
    [InlineData("‘it’s bad’")]
    [InlineData("“a b”")]
    [InlineData("„a b“")]
    [InlineData("« a b »")]
    [InlineData("17")]
    public void Errors_that_differ_in_a_quoted_value_have_one_fingerprint(string value) =>
        Assert.Equal(Of("Row 1: 'x' isn't a date"), Of($"Row 204: {value} isn't a date"));

    [Fact]
    public void A_quoted_value_may_be_longer_than_a_headline() =>
        Assert.Equal(Of("Bad value 'x' in name"), Of($"Bad value '{new string('y', 500)} z' in name"));

    [Theory]
    [InlineData("Can't read the file, won't retry", "Can't write the file, won't retry")]
    [InlineData("Can’t read the file, won’t retry", "Can’t write the file, won’t retry")]
    [InlineData("The users' names and admins' keys", "The users' roles and admins' keys")]
    [InlineData("'a' is missing in 'b'", "'a' is too long in 'b'")]
    [InlineData("Unclosed \"quote here", "Unclosed \"bracket here")]
    public void Text_outside_quotes_separates_errors(string one, string other) => Assert.NotEqual(Of(one), Of(other));

    [Fact]
    public void Errors_that_older_versions_stored_are_of_the_same_kind_as_new_ones()
    {
        const string Stored = "Traceback (most recent call last):\n  File \"a.py\", line 4\nValueError: bill 17";
        Assert.Equal(
            ErrorFingerprinter.ComputeFingerprint("bill", $"ValueError: bill 18\n{Stored}"),
            ErrorFingerprinter.ComputeFingerprint("bill", Stored));
        Assert.NotEqual(
            ErrorFingerprinter.ComputeFingerprint("bill", Stored.Replace("Value", "Type", StringComparison.Ordinal)),
            ErrorFingerprinter.ComputeFingerprint("bill", Stored));
    }

    private static string Of(string error) => ErrorFingerprinter.ComputeFingerprint("t", error);
}
