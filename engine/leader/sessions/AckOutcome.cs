using Sched.Engine;

namespace Sched.Leader;

/// <summary>The response to a block of acks. Every fencing token not listed here was accepted.</summary>
public sealed record AckOutcome(IReadOnlyList<RejectedToken> RejectedTokens)
{
    /// <summary>The acks that need a higher feature level. They were not proposed, so their leases continue.</summary>
    public IReadOnlyList<FencingToken> NotEnabledTokens { get; init; } = [];

    internal static AckOutcome FromResult(AckRuns ack, Result result)
    {
        var rejected = new List<RejectedToken>();
        foreach (var itemResult in result.RejectedAcks)
        {
            rejected.Add(new RejectedToken(itemResult.Token, itemResult.Code));
        }

        for (var i = 0; i < result.Items.Length; i++)
        {
            if (result.Items[i].Code is not (ResultCode.Done or ResultCode.Duplicate))
            {
                rejected.Add(new RejectedToken(ack.Items[i].Token, result.Items[i].Code));
            }
        }

        return new AckOutcome(rejected);
    }
}

/// <summary>A rejected ack and the reason.</summary>
public readonly record struct RejectedToken(FencingToken Token, ResultCode Code);
