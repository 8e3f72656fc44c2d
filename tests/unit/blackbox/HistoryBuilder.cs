using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.BlackBox;

/// <summary>Builds a history whose jobs are submitted at 10 ms, and read at 10 s.</summary>
internal sealed class HistoryBuilder
{
    private readonly History _history = new(static () => At(0)) { ClockTolerance = TimeSpan.Zero };
    private readonly WorkerProcess _worker = new("worker", 1);

    public static DateTimeOffset At(int ms) => DateTimeOffset.UnixEpoch.AddMilliseconds(ms);

    public Observations Observe() => new(_history);

    public void AssertViolation(Func<Observations, IEnumerable<Finding>> rule, bool isViolation) =>
        Assert.Equal(isViolation, rule(Observe()).Any());

    public void Add(int atMs, IMessage request, IMessage? response = null) => _history.Calls.Add(
        new Call("client", "", request, At(atMs)) { End = At(atMs + 1), Reply = new Reply(response ?? new Empty()) });

    /// <summary>Adds a handler that runs for 100 ms.</summary>
    public HandlerRun AddRun(string id, long token, int startMs, int attempt = 1) => _history.AddRun(
        new HandlerRun(_worker, id, Queues.Plain, token, attempt, At(startMs))
        {
            End = At(startMs + 100),
            Outcome = HandlerOutcome.Success,
        });

    /// <summary>Returns the final read's response, whose Spec is also that of the submission.</summary>
    public Job AddJob(string id, JobState state, params Stage[] stages)
    {
        var job = AddRead(id, state, stages);
        var accepted = new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } };
        Add(10, new SubmitJobsRequest { Jobs = { job.Spec } }, accepted);
        return job;
    }

    /// <summary>Adds the final read of a job that no client has submitted, and returns its response.</summary>
    public Job AddRead(string id, JobState state, params Stage[] stages)
    {
        var payload = new Script([]) { Stages = stages.Length > 0 ? stages : null }.ToPayload();
        var spec = new JobSpec { Id = id, Queue = Queues.Plain, Payload = payload };
        var job = new Job { Spec = spec, State = state, SubmittedAt = Timestamp.FromDateTimeOffset(At(10)) };
        Add(10_000, new GetJobRequest { Id = id }, job);
        return job;
    }
}
