using Sched.Engine;
using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>The digest reflects the latest fingerprint of each run, regardless of update order.</summary>
public sealed class RunDigestTests
{
    private static readonly ChunkPool Pool = new();

    [Fact]
    public void The_digest_does_not_depend_on_the_order_of_changes()
    {
        Assert.Equal(
            DigestAfter(static (runs, first, second) =>
            {
                runs.EditRow(first).AttemptCount = 3;
                runs.EditRow(second).AttemptCount = 4;
            }),
            DigestAfter(static (runs, first, second) =>
            {
                runs.EditRow(second).AttemptCount = 1;
                runs.EditRow(first).AttemptCount = 2;
                runs.EditRow(second).AttemptCount = 4;
                runs.FlushStateHash();
                runs.EditRow(first).AttemptCount = 9;
                runs.EditRow(first).AttemptCount = 3;
            }));
    }

    [Fact]
    public void A_finished_run_leaves_nothing_in_the_digest()
    {
        using var runs = NewTable(out var entry);
        var (first, second) = (Add(runs, 1), Add(runs, 2));
        runs.EditRow(first).AttemptCount = 3;
        runs.EditRow(second).AttemptCount = 4;
        foreach (var (seq, slot) in new[] { (1, first), (2, second) })
        {
            runs.MarkFinished(seq);
            runs.RemoveRow(slot);
        }

        runs.FlushStateHash();

        Assert.Equal(0UL, entry.StateHash);
    }

    private static ulong DigestAfter(Action<RunTable, int, int> changes)
    {
        using var runs = NewTable(out var entry);
        changes(runs, Add(runs, 1), Add(runs, 2));
        runs.FlushStateHash();
        Assert.NotEqual(0UL, entry.StateHash);
        return entry.StateHash;
    }

    private static RunTable NewTable(out ApplyContext entry) => new(entry = new ApplyContext(), Pool);

    private static int Add(RunTable runs, long seq)
    {
        runs.MarkLive(seq);
        return runs.AddRow(Ticket.Create(seq, 0, 1_000, 0, 0, TicketKind.Job, isPlain: true), RunState.Ready);
    }
}
