using Sched.Sdk;
using Sched.Tests.Unit.Api;
using Xunit;
using Messages = global::Sched.Sdk.Internal.Messages;

namespace Sched.Tests.Sdk;

/// <summary>
/// A put replaces what is stored, so it would erase a setting that the SDK cannot express. These tests set every field
/// of the protocol, read it with the SDK, and write it back.
/// </summary>
public sealed class RoundTripTests
{
    private static readonly string[] NonSettings = ["namespace", "name", "reset_declared_limits", "reset"];

    // The choice selects the ordering. A retry policy has delays or a backoff, but never both.
    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_queue_policy_keeps_every_setting(int choice, bool hasDelays)
    {
        var queue = (V1.Queue)FilledMessage.Of(V1.Queue.Descriptor, choice);
        queue.DeclaredLimits = null;
        if (hasDelays)
        {
            (queue.Retry.Backoff, queue.Retry.BackoffMax) = (null, null);
        }
        else
        {
            queue.Retry.Delays.Clear();
        }

        var put = Messages.ToQueue("ns", "q", new QueueInfo(queue, revision: 1).Policy);

        Assert.Equal(["*"], put.Reset);

        // The policy of an unordered queue sets no ordering, so that a put keeps one that is declared meanwhile.
        queue.Ordering = queue.Ordering == V1.Ordering.None ? V1.Ordering.Unspecified : queue.Ordering;
        Assert.All(
            V1.PutQueueRequest.Descriptor.Fields.InDeclarationOrder().ExceptBy(NonSettings, static each => each.Name),
            each => Assert.Equal(
                V1.Queue.Descriptor.FindFieldByName(each.Name).Accessor.GetValue(queue), each.Accessor.GetValue(put)));
    }

    [Fact]
    public void A_key_override_keeps_every_setting()
    {
        var limits = (V1.KeyLimits)FilledMessage.Of(V1.KeyLimits.Descriptor, 1);

        Assert.Equal(limits, Messages.ToPutOverride("ns", "q", "k", Messages.ToKeyLimits(limits)).Limits);
    }

    [Fact]
    public void A_calendar_keeps_every_setting()
    {
        var calendar = (V1.CalendarSpec)FilledMessage.Of(V1.CalendarSpec.Descriptor, 1);
        calendar.Weekend[0] = "FRI";

        Assert.Equal(calendar, CalendarDefinition.Of(calendar).ToProto());
    }
}
