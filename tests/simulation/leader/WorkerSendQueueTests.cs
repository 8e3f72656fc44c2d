using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Tests.Model;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class WorkerSendQueueTests : IDisposable
{
    private readonly EngineHost _host = new(new InMemoryJobStore());
    private readonly HeldReader _reader = new();
    private readonly List<string> _sent = [];
    private readonly List<string> _names = [];
    private readonly WorkerSendQueue _outbox;

    public WorkerSendQueueTests()
    {
        var time = new VirtualTime(new DateTimeOffset(2026, 3, 1, 11, 0, 0, TimeSpan.Zero));
        Apply(
            clockMs: 1, new Genesis(0, new HashKey(1, 2), Guid.NewGuid(), FeatureLevels.MaxSupported),
            new PutQueue(JobEngine.DefaultNamespace, "mail", RunPolicy.Default));
        var source = new PayloadSource(
            _host, _reader, new LeaderClock(time), time, new LeaderOptions(),
            NullLogger.Instance);
        _outbox = new WorkerSendQueue(
            new Sink(_sent, _names), source, static _ => new TaskCompletionSource().Task, static _ => { },
            NullLogger.Instance);
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public void A_block_that_needs_the_disk_does_not_delay_others()
    {
        _outbox.Enqueue(Block(1));
        _outbox.Enqueue(Block(2));
        _reader.Answer(2);
        Assert.Equal(["block 2"], _sent);
        _reader.Answer(1);
        Assert.Equal(["block 2", "block 1"], _sent);
    }

    [Fact]
    public void A_notice_waits_only_for_earlier_leases_of_its_own_worker()
    {
        _outbox.Enqueue(Block(1));
        _outbox.Enqueue(Notice(1));
        _outbox.Enqueue(Block(2));
        _outbox.Enqueue(Notice(2));
        _reader.Answer(2);
        Assert.Equal(["block 2"], _sent);
        _reader.Answer(1);
        Assert.Equal(["block 2", "block 1", "notice 1", "notice 2"], _sent);
    }

    [Fact]
    public void A_resend_holds_back_later_notices_and_reads_nothing_once_its_connection_is_closed()
    {
        LeaseView[] leases = [new(1, Block(1).Runs[0], new FencingToken(1), 1_000, 2_000)];
        var resend = _outbox.PrepareResend(leases);
        _outbox.Enqueue(Notice(1));
        Assert.Empty(_sent);

        _outbox.CloseSilently();
        Assert.True(resend().IsCompletedSuccessfully);
    }

    [Fact]
    public void The_connection_is_closed_when_too_many_recalls_wait_for_earlier_leases()
    {
        _outbox.Enqueue(Block(1));
        for (var i = 0; i <= WorkerSendQueue.MaxPendingNotices; i++)
        {
            _outbox.SendRecall(["mail"], []);
        }

        Assert.Equal(["ended NOT_LEADER"], _sent);
    }

    [Fact]
    public void A_notice_does_not_wait_for_the_return_of_a_corrupt_lease()
    {
        var job = new NewJob { DueIsDelay = true, Spec = new JobSpec() };
        Apply(clockMs: 1, new SubmitJobs(JobEngine.DefaultNamespace, ["mail"], [job]));
        _outbox.Enqueue(Block(1));
        _outbox.Enqueue(Notice(2));
        _reader.AnswerWithoutRecord(1);
        Assert.Equal(["notice 2"], _sent);
    }

    [Fact]
    public void A_recall_waits_for_earlier_leases()
    {
        _outbox.Enqueue(Block(1));
        _outbox.SendRecall(["mail"], [1]);
        _reader.Answer(1);
        Assert.Equal(["block 1", "recall mail"], _sent);
    }

    [Fact]
    public void Nothing_is_sent_after_disconnect()
    {
        _outbox.Enqueue(Block(1));
        _outbox.Enqueue(Notice(1));
        _outbox.CloseWithReason(DisconnectReason.NotLeader);
        _outbox.Enqueue(Block(2));
        _reader.Answer(1);
        Assert.Equal(["ended NOT_LEADER"], _sent);
    }

    [Fact]
    public void A_worker_receives_the_current_names_for_a_reused_queue_number()
    {
        _outbox.Enqueue(Block(1));
        _reader.Answer(1);
        Apply(clockMs: 1, new DeleteQueue(JobEngine.DefaultNamespace, "mail"));
        Apply(
            Limits.MinRetentionMs + 1, new PutNamespace("shop", CreateQueues: true),
            new PutQueue("shop", "bills", RunPolicy.Default));

        _outbox.Enqueue(Block(2));
        _reader.Answer(2);

        Assert.Equal(["default/mail", "shop/bills"], _names);
    }

    private void Apply(long clockMs, params Command[] commands) => _host.RunLocked(engine =>
    {
        var header = new EntryHeader(engine.LastAppliedIndex + 1, 1, clockMs, 1);
        var results = new Result[commands.Length];
        engine.Apply(in header, commands, results, new Effects());
        Assert.All(results, result => Assert.Equal(ResultCode.Done, result.Code));
    });

    private static LeaseBlock Block(long seq) =>
        new(1, 1, new FencingToken(seq), [new LeasedRun(seq, 1, 0, 0, 0, IsCancelling: false)], 1_000, 2_000);

    private static LeaseNotice[] Notice(long seq) =>
        [new LeaseNotice(1, seq, new FencingToken(seq), LeaseNoticeKind.Cancelling)];

    /// <summary>Completes each read only when the test releases it.</summary>
    private sealed class HeldReader : IPayloadReader
    {
        private readonly Dictionary<long, TaskCompletionSource<JobRecord[]>> _reads = [];

        public Task<JobRecord[]> ReadJobsAsync(long[] seqs)
        {
            var read = new TaskCompletionSource<JobRecord[]>();
            _reads.Add(Assert.Single(seqs), read);
            return read.Task;
        }

        public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => throw new NotSupportedException();

        public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => throw new NotSupportedException();

        public void Answer(long seq) => _reads[seq].SetResult([new JobRecord { Seq = seq }]);

        public void AnswerWithoutRecord(long seq) => _reads[seq].SetResult(new JobRecord[1]);
    }

    private sealed class Sink(List<string> sent, List<string> names) : IWorkerSink
    {
        public void SendLeases(DeliveredBlock block)
        {
            sent.Add($"block {Assert.Single(block.Runs).Job.Seq}");
            names.Add($"{block.NamespaceName}/{block.QueueName}");
        }

        public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices) =>
            sent.Add($"notice {Assert.Single(notices).RunSeq}");

        public void SendDrain() => sent.Add("drain");

        public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
            sent.Add($"recall {Assert.Single(queues)}");

        public void OnClosed(string reason) => sent.Add($"ended {reason}");
    }
}
