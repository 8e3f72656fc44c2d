using System.Globalization;
using Google.Protobuf;
using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>
/// The unit of the load, with every kind of job. No ordered key, batch, family or dependency spans two groups, so each
/// group can be checked alone. Its name has the planned time of its submission, and starts the IDs of its jobs.
/// </summary>
/// <param name="maxDelay">The longest delay of a job.</param>
internal sealed class JobGroup(long number, long plannedUs, TimeSpan maxDelay)
{
    /// <summary>The number of jobs, including the batch's two follow-ups and the parent's children.</summary>
    public const int Size = 50;

    private const int ImmediateJobs = 17;
    private const int DelayedJobs = 5;
    private const int JobsPerKind = 4;
    private const int Children = 5;
    private const string ImmediateMark = "-immediate";

    // The size of an approval's payload, signal and step value. Every hundredth is close to the limit.
    private const int UsualPadding = 5_000;
    private const int LargePadding = 250_000;
    private const int GroupsPerLargeApproval = 100;

    // These keys have neither an order nor a limit, so groups can share them.
    private const int Tenants = 10_000;

    private static readonly ByteString Succeeding = new Script([BehaviorOf(HandlerOutcome.Success)]).ToPayload();

    // Half of the attempts fail, so about one in eight of these jobs becomes dead.
    private static readonly ByteString Flaky =
        new Script([BehaviorOf(HandlerOutcome.Retry), BehaviorOf(HandlerOutcome.Success)]).ToPayload();

    // A group of children between two steps. The parent is flaky too, so that later attempts find all three finished.
    private static readonly ByteString Family =
        new Script([BehaviorOf(HandlerOutcome.Retry), BehaviorOf(HandlerOutcome.Success)])
        {
            Stages =
            [
                new Stage(Ms: 0),
                new Stage(Ms: 0) { Children = [.. Enumerable.Repeat(Script.Parse(Succeeding.Span), Children)] },
                new Stage(Ms: 0),
            ],
        }.ToPayload();

    public string Name { get; } = $"g{number}.{plannedUs}";

    private string ApprovalId => $"{Name}-approval";

    private int Padding => number % GroupsPerLargeApproval == 1 ? LargePadding : UsualPadding;

    /// <summary>Returns the group of a job ID, or null if the cluster chose the ID, which is then a UUID.</summary>
    public static string? NameOf(string id) => id.StartsWith('g') ? id[..id.AsSpan().IndexOfAny('-', '/')] : null;

    /// <summary>Returns the planned submission time, or null for a job that has a reason to start later.</summary>
    public static long? PlannedStartUsOf(string id) => id.Contains(ImmediateMark, StringComparison.Ordinal)
        ? long.Parse(NameOf(id)!.Split('.')[1], CultureInfo.InvariantCulture)
        : null;

    /// <summary>A job without an ID, whose handler succeeds.</summary>
    public static JobSpec NewBasic(string queue = Queues.Plain) =>
        new() { Type = Script.Type, Queue = queue, ContentType = "application/json", Payload = Succeeding };

    /// <summary>The jobs outside the batch.</summary>
    public JobSpec[] NewJobs() =>
    [
        .. Enumerable.Range(0, ImmediateJobs).Select(i => new JobSpec(NewBasic())
        {
            Id = $"{Name}{ImmediateMark}{i}",
            Key = $"tenant-{((number * ImmediateJobs) + i) % Tenants}",
        }),
        .. Enumerable.Range(1, DelayedJobs).Select(i => new JobSpec(NewBasic())
        {
            Id = $"{Name}-delayed{i}",
            Delay = JobGenerator.Ms((long)maxDelay.TotalMilliseconds * i / DelayedJobs),
        }),
        .. Enumerable.Range(0, JobsPerKind).SelectMany(i => new JobSpec[]
        {
            new(NewBasic()) { Id = $"{Name}-flaky{i}", Payload = Flaky },
            new(NewBasic(Queues.Block)) { Id = $"{Name}-block{i}", Key = Name },
            new(NewBasic(Queues.Continue))
            {
                Id = $"{Name}-continue{i}",
                Key = Name,
                Payload = i == 0 ? Flaky : Succeeding,
            },
        }),
        new JobSpec(NewBasic()) { Id = $"{Name}-a" },
        new JobSpec(NewBasic()) { Id = $"{Name}-b", After = new() { Jobs = { $"{Name}-a" } } },
        new JobSpec(NewBasic()) { Id = $"{Name}-c", After = new() { Jobs = { $"{Name}-a", $"{Name}-b" } } },
        new JobSpec(NewBasic()) { Id = $"{Name}-parent", Payload = Family },
        new JobSpec(NewBasic()) { Id = ApprovalId, Payload = NewApproval().ToPayload() },
    ];

    /// <summary>The signal for which one of the jobs waits.</summary>
    public SignalJobRequest NewSignal() => new()
    {
        Id = ApprovalId,
        Name = Stage.NameOf(0),
        Value = ByteString.CopyFromUtf8($"\"{PaddedNumber.Format(number, Padding)}\""),
    };

    public OpenBatchRequest NewBatch() => new()
    {
        Name = Name,
        OnSuccess = new JobSpec(NewBasic()) { Labels = { [Labels.Role] = Labels.OnBatchSuccess } },
        OnFinish = new JobSpec(NewBasic()) { Labels = { [Labels.Role] = Labels.OnBatchFinish } },
    };

    public JobSpec[] NewBatchJobs() =>
        [.. Enumerable.Range(0, JobsPerKind).Select(i => new JobSpec(NewBasic()) { Id = $"member{i}", Batch = Name })];

    private static Behavior BehaviorOf(HandlerOutcome outcome) => new($"{outcome}", Ms: 0);

    // Waits for a signal for as long as the group may take, sleeps, and runs a step.
    private Script NewApproval() => new([BehaviorOf(HandlerOutcome.Success)])
    {
        Stages =
        [
            new Stage((int)SoakClient.FinishTimeout.TotalMilliseconds) { AwaitsSignal = true },
            new Stage(Ms: 1_000) { Sleeps = true },
            new Stage(Ms: 0) { ValuePadding = Padding },
        ],
        Padding = new string('x', Padding),
    };
}
