using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Http;
using Sched.Server.Requests;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

public sealed class MulticallResultsTests
{
    private const int LargeBytes = 200_000;

    private readonly PumpedScheduler _pump = new();
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _allCalls = new();

    // One client can hold two large results.
    private readonly PerClientQuota _quota = new(4 * 5 * LargeBytes / 2);

    [Fact]
    public void Results_wait_briefly_for_a_slower_call_and_not_at_all_for_the_last()
    {
        using var results = Create(count: 3);
        var first = Take(results);
        results.Add(Result(2), isReadOnly: true);
        _pump.RunAll();
        results.Add(Result(0), isReadOnly: true);
        _pump.RunAll();
        Assert.False(first.IsCompleted);

        _time.Advance(MulticallResults.MaxDelay);
        Assert.Equal([0, 2], _pump.Run(first)!.Results.Select(static result => result.Index).Order());

        results.Add(Result(1), isReadOnly: true);
        _allCalls.SetResult();
        Assert.Equal(1, Assert.Single(_pump.Run(Take(results))!.Results).Index);
        Assert.Null(_pump.Run(Take(results)));
    }

    [Fact]
    public void Beyond_the_quota_only_the_results_of_reads_become_errors_and_small_results_go_first()
    {
        using var results = Create(count: 4);
        for (var index = 0; index < 4; index++)
        {
            results.Add(Result(index, LargeBytes), isReadOnly: index < 3);
        }

        _allCalls.SetResult();
        MulticallResponse[] messages = [_pump.Run(Take(results))!, _pump.Run(Take(results))!];

        Assert.Equal(
            [(0, "OVERLOADED"), (LargeBytes, null), (LargeBytes, null), (LargeBytes, null)],
            messages.SelectMany(static each => each.Results)
                .Select(static it => (it.Response.Length, it.Error?.Reason)));
        Assert.True(_quota.TryAcquire("client", _quota.MaxPerClient));
    }

    [Fact]
    public void Results_that_are_never_sent_return_their_quota()
    {
        using (var results = Create(count: 1))
        {
            results.Add(Result(0, LargeBytes), isReadOnly: true);
            Assert.False(_quota.TryAcquire("client", _quota.MaxPerClient));
        }

        Assert.True(_quota.TryAcquire("client", _quota.MaxPerClient));
    }

    private static MulticallResult Result(int index, int bytes = 2) =>
        new() { Index = index, Response = ByteString.CopyFrom(new byte[bytes]) };

    private MulticallResults Create(int count) => new(
        count,
        (held, bytes) => held.TryReserve(_quota, "client", bytes) ? null : ApiErrors.MemoryQuotaExceeded("client", 0),
        _time);

    private Task<MulticallResponse?> Take(MulticallResults results) => Task.Factory.StartNew(
        () => results.TakeAsync(_allCalls.Task), CancellationToken.None, TaskCreationOptions.None, _pump).Unwrap();
}
