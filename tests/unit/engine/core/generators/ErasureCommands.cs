using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Adds erasures and their searches. <see cref="RemovalCommands"/> adds their sweeps.</summary>
internal sealed class ErasureCommands(Random random, ReferenceModel model)
{
    private int _lastId;

    public Command[] Vary(Command[] commands)
    {
        List<Command> varied = [.. commands];
        foreach (var (number, start, step) in model.Bulk.Running)
        {
            if (start.Change.Kind == BulkKind.Erase && model.Bulk.ListUnswept(number) is null && random.Next(3) == 0)
            {
                Insert(random.Next(15) == 0 ? new StopBulkOperation(start.Namespace, start.Id) : Search(number, step));
            }
        }

        if (random.Next(100) == 0)
        {
            var action = new BulkAction(BulkKind.Erase) { Key = "key" };
            Insert(new StartBulkOperation("default", $"erasure-{++_lastId}", action, new("", 0, false), default));
        }

        return [.. varied];

        void Insert(Command command) => varied.Insert(random.Next(varied.Count + 1), command);
    }

    // The newest numbers include occurrences that have not started, pauses, and numbers that are still unused.
    private BulkStep Search(long number, long step)
    {
        var state = model.State;
        long[] seqs =
        [
            .. Pick(state.Runs.Values.Where(static run => run.IsLive).Select(static run => run.Seq), 5),
            .. Pick(state.Runs.Values.Where(static run => run.Group is not null).Select(static run => run.Seq), 2),
            .. Pick(state.Runs.Keys, 5),
            .. Pick(state.Batches.Select(static batch => batch.Number), 1),
            .. Pick(state.Schedules.Values.Select(static schedule => schedule.Revision), 1),
            .. Pick(state.Changes.EndedRevisions, 1),
            .. Pick(Enumerable.Range(-8, 10).Select(i => state.LastSeq + i).Where(static seq => seq > 0), 3),
        ];
        return random.Next(3) == 0
            ? new BulkStep(number, step, [], default)
            : new BulkStep(number, step, seqs, random.Next(2) == 0 ? default : new byte[] { 1 });
    }

    private IEnumerable<long> Pick(IEnumerable<long> seqs, int maxCount)
    {
        long[] all = [.. seqs];
        random.Shuffle(all);
        return all.Take(random.Next(maxCount + 1));
    }
}
