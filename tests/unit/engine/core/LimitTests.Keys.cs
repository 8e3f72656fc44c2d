using Sched.Engine;

namespace Sched.Tests.Engine;

/// <content>The limits of overrides, pauses and rate-limited acks.</content>
public sealed partial class LimitTests
{
    private static readonly Dictionary<string, Func<long, bool>> KeyRows = new()
    {
        [nameof(Limits.MaxKeySettings)] = n => InGroup(cluster =>
        {
            cluster.KeySettingsInCluster = n - 1;
            var set = new SetKeyOverride("default", "q", "a", new KeyOverride(default, 2));
            return cluster.Apply(set).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxKeySettingsForOperatorPause)] = n => InGroup(cluster =>
        {
            cluster.KeySettingsInCluster = n - 1;
            var pause = new SetPause("default", "q", "a", PauseSource.Operator, long.MaxValue);
            return cluster.Apply(pause).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxHandlerPausedKeys)] = n => InGroup(cluster =>
        {
            cluster.HandlerPausedKeysInCluster = n - 1;
            return PausesKeyForHandler(cluster);
        }),
        [nameof(Limits.MaxHandlerPausedKeysPerNamespace)] = n => InGroup(cluster =>
        {
            cluster.HandlerPausedKeysInNamespace = n - 1;
            return PausesKeyForHandler(cluster);
        }),
        [nameof(Limits.MaxFreeRateLimitedReturns)] = n => InGroup(cluster =>
        {
            cluster.Submit(1);
            for (var i = 0; i < n; i++)
            {
                AckRateLimited(cluster);
                cluster.ClockMs += Limits.MinHandlerPauseMs;
                cluster.Apply(new AdvanceTime(cluster.ClockMs));
            }

            return cluster.Engine.Runs.Find(1)!.Value.Attempts == 0;
        }),
    };

    // Beyond the limit, the job is snoozed instead.
    private static bool PausesKeyForHandler(NearLimitEngine cluster)
    {
        cluster.Submit(1, new NewJob { Spec = new JobSpec { Key = "a"u8.ToArray() } });
        return AckRateLimited(cluster, "a"u8.ToArray()) == RunState.Ready
            && cluster.Engine.Keys.Get(1, "a").Pauses.Length == 1;
    }

    private static RunState AckRateLimited(NearLimitEngine cluster, ReadOnlyMemory<byte> key = default)
    {
        cluster.Grant();
        var item = new AckItem(1, cluster.Effects.GrantedLeases[0].FirstToken, AckType.KeyRateLimited, default);
        return cluster.Apply(new AckRuns(1, default, 0, default, [item with { Key = key }])).Items[0].State;
    }
}
