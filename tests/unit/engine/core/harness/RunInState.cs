using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Brings a run into a named state, in which the test can try any event.</summary>
internal sealed class RunInState : IDisposable
{
    private const long BeginMs = 1_000;
    private const long LaterMs = 50_000;

    private static readonly FencingToken Other = new(99);
    private static readonly JobRef[] Job = [new("job"u8.ToArray())];

    private readonly ModelCheckedEngine _engine = new();
    private readonly uint _session;
    private long _clockMs = BeginMs;
    private FencingToken _current = new(1);

    /// <param name="happening">The event under test. Setup needs it only for deadline events.</param>
    public RunInState(string state, string happening)
    {
        var policy = new RunPolicy(MaxAttempts: state == "Exhausted" ? 2 : 3, BackoffMs: 100, BackoffMaxMs: 1_000)
        {
            RunTimeoutMs = happening == "lease deadline" || state == "Exhausted" ? 10_000 : 0,
        };
        Apply(ModelCheckedEngine.Genesis);
        Apply(new PutQueue("default", "mail", policy));
        _session = Open();
        Submit(state, happening);
        foreach (var step in StepsTo(state))
        {
            Do(step);
        }
    }

    /// <summary>All run states, in the order in which state-table.txt lists them.</summary>
    public static string[] States { get; } =
    [
        "Scheduled", "Scheduled after retry", "Scheduled after expiry", "Scheduled after snooze",
        "Ready", "Ready after expiry", "Ready after release",
        "Leased", "Leased once", "Cancelling",
        "Succeeded", "Dead", "Exhausted", "Unknown",
        "Cancelled", "Cancelled after expiry", "Cancelled by retry", "Cancelled by force", "Expired",
    ];

    /// <summary>All events, in the order in which state-table.txt lists them.</summary>
    public static string[] Happenings { get; } =
    [
        "due", "grant to another", "success", "retry", "fail", "snooze", "unsupported type", "cancel ack",
        "success with another token", "fail with another token", "success without a token",
        "success of another session", "success of the reopened session",
        "release", "release when started", "release with another token",
        "expiry", "expiry when started", "lease deadline", "start deadline",
        "cancel", "cancel by force", "change due", "requeue", "requeue with a double run", "move", "delete",
    ];

    /// <summary>The run's current state, final or not.</summary>
    public RunState State => _engine.StateOf(1);

    /// <summary>
    /// Applies one event. Returns the result for the run itself, or <see cref="ResultCode.None"/> if there is none.
    /// </summary>
    public ResultCode Do(string happening) => happening switch
    {
        "due" or "lease deadline" or "start deadline" => PassTime(),
        "grant" => Grant(_session),
        "second grant" => GrantAfterBackoff(),
        "grant to another" => Grant(Open()),
        "success" => Ack(_current, AckType.Success),
        "retry" => Ack(_current, AckType.Retry),
        "fail" => Ack(_current, AckType.Fail),
        "snooze" => Ack(_current, AckType.Snooze),
        "unsupported type" => Ack(_current, AckType.UnsupportedType),
        "cancel ack" => Ack(_current, AckType.Cancel),
        "success with another token" => Ack(Other, AckType.Success),
        "fail with another token" => Ack(Other, AckType.Fail),
        "success without a token" => Ack(FencingToken.None, AckType.Success),
        "success of another session" => Ack(_current, AckType.Success, Open(client: 8)),
        "success of the reopened session" => Ack(_current, AckType.Success, Open()),
        "release" => Release(_current, []),
        "release when started" => Release(_current, [_current]),
        "release with another token" => Release(Other, []),
        "expiry" => Expire([]),
        "expiry when started" => Expire([_current]),
        "cancel" => Ask(new CancelJobs("default", Job, Force: false)),
        "cancel by force" => Ask(new CancelJobs("default", Job, Force: true)),
        "change due" =>
            Ask(new RescheduleJobs("default", Job, 2 * LaterMs, DueIsDelay: false, AllowDuplicateRun: false)),
        "requeue" => Ask(new RequeueJobs("default", Job, AllowDuplicateRun: false)),
        "requeue with a double run" => Ask(new RequeueJobs("default", Job, AllowDuplicateRun: true)),
        "delete" => Ask(new DeleteJobs("default", Job)),
        "move" => Ask(new MoveJobs("default", Job, "bills")),
        _ => throw new ArgumentOutOfRangeException(nameof(happening), happening, "No such event."),
    };

    public void Dispose() => _engine.Dispose();

    private static string[] StepsTo(string state) => state switch
    {
        "Scheduled" or "Ready" => [],
        "Scheduled after retry" => ["grant", "retry"],
        "Scheduled after expiry" => ["grant", "expiry when started"],
        "Scheduled after snooze" => ["grant", "snooze"],
        "Ready after expiry" => ["grant", "expiry"],
        "Ready after release" => ["grant", "release"],
        "Leased" or "Leased once" => ["grant"],
        "Cancelling" => ["grant", "cancel"],
        "Succeeded" => ["grant", "success"],
        "Dead" => ["grant", "fail"],
        "Exhausted" => ["grant", "retry", "second grant", "lease deadline"],
        "Unknown" => ["grant", "expiry"],
        "Cancelled" => ["cancel"],
        "Cancelled after expiry" => ["grant", "expiry", "cancel"],
        "Cancelled by retry" => ["grant", "cancel", "retry"],
        "Cancelled by force" => ["grant", "cancel by force"],
        "Expired" => ["due"],
        _ => throw new ArgumentOutOfRangeException(nameof(state), state, "No such state."),
    };

    private Result Apply(Command command) => _engine.Apply(_clockMs, command)[0];

    private ResultCode Ask(Command command) => Apply(command).Items[0].Code;

    private uint Open(ulong client = 7) => (uint)Apply(
        new OpenSession(new SessionId(client, (ulong)_clockMs), "default", ["mail"], 15_000, "worker")).ReturnValue;

    private void Submit(string state, string happening)
    {
        var job = new NewJob
        {
            Id = "job"u8.ToArray(),
            DueMs = state is "Scheduled" or "Cancelled" ? BeginMs + 5_000 : BeginMs,
            Spec = new JobSpec
            {
                StartDeadlineMs = state == "Expired" || happening == "start deadline" ? 20_000 : 0,
                Policy = state is "Leased once" or "Unknown"
                    ? RunPolicy.Unset with { Delivery = Delivery.AtMostOnce }
                    : null,
            },
        };
        Apply(new SubmitJobs("default", ["mail"], [job]));
    }

    private ResultCode PassTime()
    {
        _clockMs = LaterMs;
        Apply(new AdvanceTime(LaterMs));
        return ResultCode.None;
    }

    private ResultCode Grant(uint session)
    {
        Apply(new GrantLeases(session, 1, 1, 1_000));
        return ResultCode.None;
    }

    private ResultCode GrantAfterBackoff()
    {
        _clockMs += 1_000;
        _current = _current.Plus(1);
        Apply(new AdvanceTime(_clockMs));
        return Grant(_session);
    }

    private ResultCode Ack(FencingToken token, AckType ackType, uint session = 0) => Ask(new AckRuns(
        session > 0 ? session : _session, default, 0, default, [new AckItem(1, token, ackType, default)]));

    private ResultCode Release(FencingToken token, FencingToken[] started) =>
        Ask(new ReleaseRuns(_session, [new RunRef(1, token)]) { Started = started });

    private ResultCode Expire(FencingToken[] started)
    {
        Apply(new ExpireSession(_session, started));
        return ResultCode.None;
    }
}
