using System.Buffers;
using System.Runtime.CompilerServices;
using Sched.Engine;
using Sched.Leader;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>The work that the leader does for one namespace is bounded, and does not hold up another.</summary>
public sealed class NamespaceIsolationTests : IDisposable
{
    private const string Noisy = "default";
    private const string Quiet = "quiet";
    private const int JobBytes = Limits.MaxPayloadBytes;
    private const int Slots = 512;

    // The grants that a session can get before the first of them is applied.
    private const long BytesInFlight = 4 * Limits.MaxBytesPerGrant;

    private readonly FaultFreeLeader _leader = new(nextBulkStep: static view =>
        Task.FromResult(new BulkStep(view.Number, view.AppliedStepCount + 1, [], new byte[1])));

    public NamespaceIsolationTests() => _leader.Run(() => _leader.PutNamespaceAsync(Quiet));

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_worker_gets_no_more_jobs_until_it_reads_its_connection()
    {
        Submit(Noisy, Slots, new JobSpec { Body = new byte[JobBytes] });
        var reading = new TaskCompletionSource();

        var worker = Connect(Noisy, reading.Task);

        const long Max = DeliveryBacklog.MaxBytesPerSession;
        Assert.InRange(worker.Leases.Count * JobBytes, Max, Max + BytesInFlight);
        reading.SetResult();
        _leader.Rest(TimeSpan.FromMilliseconds(900));
        Assert.Equal(Slots, worker.Leases.Count);
    }

    [Fact]
    public void Workers_that_do_not_read_stop_the_deliveries_of_only_their_own_namespace()
    {
        const long Max = DeliveryBacklog.MaxBytesPerNamespace;
        Submit(Noisy, 3 * Slots, new JobSpec { Body = new byte[JobBytes] });
        Submit(Quiet, 1, default);

        var leased = Enumerable.Range(0, 20).Sum(_ => Connect(Noisy, new TaskCompletionSource().Task).Leases.Count);

        Assert.InRange(leased * JobBytes, Max, Max + BytesInFlight);
        Assert.Single(Connect(Quiet, Task.CompletedTask).Leases);
    }

    [Fact]
    public void A_closed_connection_is_not_retained_behind_the_resend_to_a_worker_that_does_not_read()
    {
        Submit(Noisy, 3 * Slots, new JobSpec { Body = new byte[JobBytes] });
        var never = new TaskCompletionSource().Task;
        var workers = Enumerable.Range(0, 20).Select(_ => Connect(Noisy, never, mayBeClosed: true)).ToList();
        Resume(workers[0], never, disconnects: false);

        var closed = Resume(workers[1], Task.CompletedTask, disconnects: true);
        _leader.Rest(TimeSpan.FromSeconds(1));

        GC.Collect();
        Assert.False(closed.IsAlive);
    }

    [Fact]
    public void A_follow_up_waits_neither_for_another_namespaces_follow_ups_nor_for_its_submits()
    {
        const int Floods = 40;
        var body = new ArrayBufferWriter<byte>();
        new JobBody("first", "", [], [], default).Write(body);
        var spec = new JobSpec { Body = body.WrittenMemory, OnSuccess = World.FollowUp };
        Submit(Noisy, Slots, spec);
        Submit(Quiet, 1, spec);
        var (noisy, quiet) = (Connect(Noisy, Task.CompletedTask), Connect(Quiet, Task.CompletedTask));
        var order = new List<(string Namespace, bool IsFollowUp)>();
        _leader.Applied += applied => order.AddRange(applied.Entry.Commands.OfType<SubmitJobs>()
            .Select(static submit => (submit.Namespace, submit.Jobs[0].SourceFollowUp is not null)));

        _leader.Run(() => Task.WhenAll(
        [
            .. Enumerable.Range(0, Floods).Select(_ => ProposeAsync(Noisy, 3, new() { Body = new byte[JobBytes] })),
            SucceedAsync(noisy), SucceedAsync(quiet),
        ]));
        _leader.Rest(TimeSpan.FromSeconds(10));

        var earlier = order[..order.IndexOf((Quiet, true))];
        Assert.InRange(earlier.Count(static each => each.IsFollowUp), 0, Slots / 4);
        Assert.InRange(earlier.Count(static each => !each.IsFollowUp), 0, Floods - 1);
    }

    [Fact]
    public void Namespaces_take_turns_at_bulk_steps()
    {
        var quiet = 0L;
        _leader.Run(async () =>
        {
            await Task.WhenAll(StartAsync(Noisy, "a"), StartAsync(Noisy, "b"), StartAsync(Noisy, "c"));
            quiet = (await StartAsync(Quiet, "a")).Result.ReturnValue;
        });
        var steps = new List<long>();
        _leader.Applied += applied =>
            steps.AddRange(applied.Entry.Commands.OfType<BulkStep>().Select(static step => step.Change));

        _leader.Rest(TimeSpan.FromSeconds(2));

        Assert.Equal(6, steps[^12..].Count(each => each == quiet));
        Assert.Equal(4, steps[^12..].Distinct().Count());

        Task<AppliedCommand> StartAsync(string ns, string id) => _leader.Runtime.ProposeAsync(
            "test", new StartBulkOperation(ns, id, new(BulkKind.Cancel), new BulkScope("", 0, false), default));
    }

    private void Submit(string ns, int count, JobSpec spec) => _leader.Run(() => ProposeAsync(ns, count, spec));

    private Task<AppliedCommand> ProposeAsync(string ns, int count, JobSpec spec) => _leader.Runtime.ProposeAsync(
        "test", new SubmitJobs(ns, ["q"], [.. Enumerable.Repeat(new NewJob { Spec = spec }, count)]));

    private Task<AppliedCommand> SucceedAsync(HoldingWorker worker) => _leader.Runtime.ProposeAsync(
        "test",
        new AckRuns(
            worker.Session.SessionNumber, FencingToken.None, 0, default,
            [.. worker.Leases.Select(static each => new AckItem(each.Run.Seq, each.Token, AckType.Success, default))]));

    private HoldingWorker Connect(string ns, Task reading, bool mayBeClosed = false)
    {
        var worker = new HoldingWorker(_leader, "q") { Namespace = ns, Reading = reading, MayBeClosed = mayBeClosed };
        _leader.Run(() => worker.ConnectAsync(Slots, Slots * JobBytes));
        return worker;
    }

    // Resumes a worker's session without listing its leases. Returns a weak reference to the new connection's sink.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference Resume(HoldingWorker worker, Task reading, bool disconnects)
    {
        var sink = new HoldingWorker(_leader, "q") { Reading = reading };
        var hello = new WorkerHello(
            Noisy, ["q"], "holding", "1", Limits.MaxSessionTtlMs, worker.Session.SessionIdText, [], []);
        _leader.Run(async () =>
        {
            var connection = await _leader.Runtime.Workers.OpenWorkerSessionAsync("test", hello, sink);
            if (disconnects)
            {
                connection.OnDisconnected();
            }
        });
        return new WeakReference(sink);
    }
}
