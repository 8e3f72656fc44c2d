using Sched.Sdk;
using Sched.Tests.Docs;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>The SDK classifies errors as errors.proto declares.</summary>
public sealed class ReasonTests
{
    [Fact]
    public void Every_reason_declares_whether_it_is_retryable_regardless_of_its_code() => Assert.All(
        Contract.Reasons,
        static reason => Assert.All(
            [ErrorCode.Unavailable, ErrorCode.ResourceExhausted],
            code => Assert.Equal(reason.IsRetryable, new SchedException(code, reason.Name, "").IsTransient)));

    // An older client, which does not know the reason, retries it because of its code.
    [Fact]
    public void Every_reason_with_the_code_Unavailable_is_retryable() => Assert.All(
        Contract.Reasons.Where(static reason => reason.Code == "UNAVAILABLE"),
        static reason => Assert.True(reason.IsRetryable));

    [Fact]
    public void Only_retryable_reasons_are_marked_as_not_applied() =>
        Assert.DoesNotContain(Contract.Reasons, static reason => reason is { IsNotApplied: true, IsRetryable: false });

    [Theory, InlineData(""), InlineData("FROM_A_NEWER_NODE")]
    public void Without_a_known_reason_only_the_code_Unavailable_is_transient(string reason) => Assert.Equal(
        [ErrorCode.Unavailable],
        Enum.GetValues<ErrorCode>().Where(code => new SchedException(code, reason, "").IsTransient));
}
