using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Adds bulk removals and moves that mark jobs in several steps, and all operations' sweeps.</summary>
internal sealed class RemovalCommands(Random random, ReferenceModel model)
{
    private const string IdPrefix = "removal-";

    private int _lastId;

    public Command[] Vary(Command[] commands)
    {
        List<Command> varied = [.. commands];
        foreach (var (number, start, step) in model.Bulk.Running.Where(_ => random.Next(3) == 0))
        {
            if (model.Bulk.ListUnswept(number) is { } marked)
            {
                Insert(Sweep(number, step, marked[..random.Next(1, marked.Length + 1)]));
            }
            else if (start.Id.StartsWith(IdPrefix, StringComparison.Ordinal))
            {
                Insert(random.Next(15) == 0 ? new StopBulkOperation(start.Namespace, start.Id) : Search(number, step));
            }
        }

        if (random.Next(60) == 0)
        {
            BulkKind[] kinds = [BulkKind.Cancel, BulkKind.Delete, BulkKind.Move];
            var action = new BulkAction(kinds[random.Next(3)], "queue-0", IsForced: random.Next(2) == 0);
            var states = (ushort)(random.Next(2) * random.Next(1 << 9));
            var scope = new BulkScope("", states, IsFailedOnly: random.Next(8) == 0);
            Insert(new StartBulkOperation("default", $"{IdPrefix}{++_lastId}", action, scope, default));
        }

        return [.. varied];

        void Insert(Command command) => varied.Insert(random.Next(varied.Count + 1), command);
    }

    // The leader leaves out the jobs whose records it cannot read.
    private BulkStep Sweep(long number, long step, long[] seqs) =>
        BulkStep.Sweep(number, step, Array.FindAll(seqs, _ => random.Next(20) > 0), seqs[^1]);

    private BulkStep Search(long number, long step)
    {
        var runs = model.State.Runs.Values.Where(run => random.Next(run.IsLive || run.IsUndoable ? 4 : 40) == 0);
        return new BulkStep(
            number, step, [.. runs.TakeLast(random.Next(20)).Select(static run => run.Seq)],
            random.Next(3) == 0 ? default : new byte[] { 1 });
    }
}
