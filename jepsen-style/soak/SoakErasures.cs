using Sched.Sdk;
using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>Erases a customer at each kill, and has the nodes rewrite their stores once, as after an erasure.</summary>
internal sealed class SoakErasures(HarnessRun harness, SoakClient client, SchedClient admin)
{
    public async Task RunAsync(SoakPlan plan, CancellationToken cancellation)
    {
        var (startUs, hasRewritten) = (WallClock.NowUs(), false);
        for (var at = plan.KillInterval / 2; at < plan.Duration; at += plan.KillInterval)
        {
            await WallClock.UntilAsync(startUs + (long)at.TotalMicroseconds, cancellation);
            var name = $"{DeletionActor.Prefix}soak{at.TotalSeconds:F0}";
            await client.RecordAsync(name, app => new ErasureActor(app, new JobGenerator(app)).RunOnceAsync(name));

            // Early enough for the old stores to be gone before the growth is measured.
            if (!hasRewritten && at >= plan.Duration / 5)
            {
                harness.Say("Requesting a rewrite of the stores.");
                await client.NewApplication().RequireAsync<RewriteStoresResponse>(new RewriteStoresRequest());
                hasRewritten = true;
            }
        }
    }

    /// <summary>Returns the nodes that have not finished their rewrite. A short run ends too early for that.</summary>
    public async Task<string[]> CheckAsync(SoakPlan plan, CancellationToken cancellation) =>
    [
        .. from member in (await admin.ReadClusterAsync(cancellation)).Members
           where plan.ReachesSteadyState && member.StoreRewrite != StoreRewrite.Unspecified
           select $"the rewrite of {member.Name}'s store is still {member.StoreRewrite}.",
    ];
}
