using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Jobs with a start deadline of one minute, which are submitted while cluster time may be wrong.</summary>
public sealed class LatenessTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();

    private long ReadyCount => _leader.Read(static engine => engine.Queues.GetView(1).ReadyCount);

    public void Dispose() => _leader.Dispose();

    [Theory]
    [InlineData(0, 61, 0)]
    [InlineData(240, -120, 2)]
    [InlineData(240, 0, 2)]
    [InlineData(240, 55, 2)]
    [InlineData(240, 61, 0)]
    [InlineData(3_600, 1, 2)]
    public void A_job_is_only_as_late_as_it_is_by_the_agreed_time(int leadSeconds, int lateSeconds, long ready)
    {
        _leader.ClocksAhead = TimeSpan.FromSeconds(-leadSeconds);
        _leader.SteerClock(_leader.ClocksAhead);
        var block = CreateBlock(_leader.Runtime.NowMs - (1_000L * (leadSeconds + lateSeconds)));

        Assert.Equal(ResultCode.Done, Submit(block.Split().Slice(..1))[0]);
        Assert.Equal([ResultCode.Duplicate, ResultCode.Done], Submit(block));

        Assert.Equal(ready, ReadyCount);
    }

    [Fact]
    public void No_job_is_late_while_the_clocks_disagree()
    {
        _leader.DoClocksDisagree = true;
        _leader.SteerClock(TimeSpan.Zero);

        Submit(CreateBlock(_leader.Runtime.NowMs - 240_000));

        Assert.Equal(2, ReadyCount);
    }

    private static SubmitBlock CreateBlock(long dueMs) => new("default", "q", new JobBlock
    {
        UuidHighBits = 1,
        FirstUuidLowBits = 0,
        DueMs = dueMs,
        SharedSpec = new JobSpec { StartDeadlineMs = 60_000 },
        ContentHashes = Enumerable.Repeat((byte)1, 2 * JobBlock.BytesPerHash).ToArray(),
        Lengths = new byte[2 * JobBlock.BytesPerLength],
        BodySuffixes = default,
    });

    private ResultCode[] Submit(Command command)
    {
        ItemResult[] items = [];
        _leader.Run(async () => items = (await _leader.Runtime.ProposeAsync("test", command)).Result.Items);
        return Array.ConvertAll(items, static item => item.Code);
    }
}
