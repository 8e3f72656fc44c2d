using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>The labels by which the checker recognizes the jobs that the cluster creates.</summary>
internal static class Labels
{
    /// <summary>The kind of a follow-up: one of the four values below.</summary>
    public const string Role = "role";

    public const string OnSuccess = "on_success";
    public const string OnDead = "on_dead";
    public const string OnBatchSuccess = "batch.on_success";
    public const string OnBatchFinish = "batch.on_finish";

    /// <summary>The label by which bulk operations select jobs.</summary>
    public const string Group = "group";

    /// <summary>A number that differs for each put of a schedule.</summary>
    public const string Definition = "definition";
}

/// <summary>The application's queues.</summary>
internal static class Queues
{
    public const string Plain = "plain";
    public const string Block = "block";
    public const string Continue = "continue";

    /// <summary>An ordered queue that only workers with the outbox serve.</summary>
    public const string Outbox = "outbox";

    /// <summary>An ordered queue that only <c>schedctl worker run</c> serves.</summary>
    public const string Shell = "shell";

    /// <summary>An ordered queue that only <c>schedctl worker http</c> serves.</summary>
    public const string Http = "http";

    /// <summary>A queue without a worker, for jobs that only make a call large.</summary>
    public const string Filler = "filler";

    /// <summary>The number of attempts in every queue's retry policy.</summary>
    public const int MaxAttempts = 3;

    /// <summary>The queues that every worker serves.</summary>
    public static string[] Shared { get; } = [Plain, Block, Continue];

    public static Ordering OrderingOf(string queue) => queue switch
    {
        Block => Ordering.Block,
        Continue or Outbox or Shell or Http => Ordering.Continue,
        _ => Ordering.None,
    };
}
