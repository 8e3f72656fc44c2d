using System.Text.Json.Serialization;

namespace Sched.Tests.Simulator.Plan;

/// <summary>The options for one simulation, generated from its seed or read from a saved test case.</summary>
internal sealed record Options
{
    public required ulong Seed { get; init; }
    public int Nodes { get; init; } = 3;

    /// <summary>Number of additional nodes with empty disks that are not members at first.</summary>
    public int Spares { get; init; }

    [JsonIgnore]
    public int AllNodes => Nodes + Spares;

    /// <summary>
    /// Whether a simulated operator confirms a cluster time correction when a majority of clocks agree.
    /// </summary>
    public bool ConfirmsTime { get; init; } = true;

    public int Workers { get; init; } = 2;
    public int Clients { get; init; } = 2;

    /// <summary>Duration of the first phase, in which faults happen.</summary>
    public int SafetyMs { get; init; } = 20_000;

    /// <summary>If true, only a majority is healed in the second phase, and the other nodes stay down.</summary>
    public bool LeavesMinorityBroken { get; init; }

    /// <summary>
    /// The time limit for the second phase, in which faults are healed and all jobs must finish. It covers the latest
    /// due time, draining the backlog, the client timeout, retry backoffs and session expiry.
    /// </summary>
    [JsonIgnore]
    public long RestMsMax => (FarDuesPerMille > 0 ? 130_000 : 8_000)
        + (SafetyMs * (HuntsPerMille > 0 ? 3 : HasSchedules ? 2 : 1))
        + ClientTimeoutMs
        + (HasTenants ? 60_000 : 0)
        + (HasKeySettings ? 30_000 + SafetyMs : 0)
        + (HasWaits ? 60_000 + SafetyMs : 0)
        + (2 * ((AttemptsMax * BackoffMsMax) + TtlMs + (RulesPerMille > 0 ? 60_000 : 0)));

    public int TtlMs { get; init; } = 3_000;
    public int Slots { get; init; } = 8;
    public int? Prefetch { get; init; } = 8;
    public int HandlerMsMax { get; init; } = 200;

    /// <summary>The number of handlers per thousand that run for several seconds.</summary>
    public int LongHandlers { get; init; } = 20;

    public int RetriesPerMille { get; init; } = 60;
    public int FailsPerMille { get; init; } = 20;
    public int ReleasesPerMille { get; init; } = 20;
    public int AttemptsMax { get; init; } = 6;
    public int BackoffMs { get; init; } = 50;
    public int BackoffMsMax { get; init; } = 400;
    public int CheckpointEvery { get; init; } = 64;
    public bool CutsFreely { get; init; } = true;
    public int UnknownPerMille { get; init; } = 5;
    public int RejectedPerMille { get; init; } = 2;
    public int SlowPerMille { get; init; } = 10;
    public int SlowMsMax { get; init; } = 100;
    public int LostPerMille { get; init; } = 4;
    public int FlushUsMax { get; init; } = 1_000;
    public int ReadUsMax { get; init; } = 2_000;
    public int ReadFailuresPerMille { get; init; } = 5;
    public int NodeDriftPerMillion { get; init; } = 200;
    public int WorkerDriftPerMillion { get; init; } = 2_000;

    /// <summary>
    /// The number of jobs per thousand that are due after a minute or two, so that they use the timing wheel's upper
    /// tiers.
    /// </summary>
    public int FarDuesPerMille { get; init; }

    /// <summary>The number of jobs per thousand that are not due on a whole second.</summary>
    public int OddDuesPerMille { get; init; } = 300;

    public int ClientTimeoutMs { get; init; } = 10_000;

    /// <summary>The number of jobs per thousand that have rarely used options.</summary>
    public int RulesPerMille { get; init; }

    public int SnoozesPerMille { get; init; }

    public bool HasSchedules { get; init; }

    /// <summary>If true, namespaces and queues are created and deleted.</summary>
    public bool HasTenants { get; init; }

    /// <summary>The probability, in thousandths, of crashing the leader after a schedule starts a run.</summary>
    public int HuntsPerMille { get; init; }

    /// <summary>If true, queues and keys have concurrency and rate limits.</summary>
    public bool HasLimits { get; init; }

    /// <summary>If true, both queues have strict order per key, and a dead job blocks its key in one of them.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>If true, keys get overrides, keys and queues are paused, and handlers report rate limits.</summary>
    public bool HasKeySettings { get; init; }

    /// <summary>If true, jobs have dependencies, and handlers save state, wait, and run steps and children.</summary>
    public bool HasWaits { get; init; }

    /// <summary>If true, the second worker cannot read saved state.</summary>
    public bool HasOldWorker { get; init; }

    /// <summary>If true, the cluster starts at feature level 1, and an operator tries to raise the level.</summary>
    public bool StartsAtInitialLevel { get; init; }

    /// <summary>Whether the queues limit handlers' pauses to two seconds, which level 1 does not allow.</summary>
    [JsonIgnore]
    public bool HasShortHandlerPauses => HasKeySettings && !StartsAtInitialLevel;

    /// <summary>If true, the black-box workload and checker replace the operations and the history checker.</summary>
    public bool IsBlackBox { get; init; }

    /// <summary>How many of a black-box case's workers poll instead of streaming.</summary>
    public int PollingWorkers { get; init; }

    /// <summary>The jumps in time of a black-box case, each of which is followed by another round of calls.</summary>
    public int[] DaysSkipped { get; init; } = [];
}
