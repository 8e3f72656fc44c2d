using Sched.Engine;

namespace Sched.Tests.Fakes;

/// <summary>Reports which records <see cref="StoreModel"/> still needs after the last applied entry.</summary>
internal sealed class ModelRecordLiveness(Func<long> applied) : IRecordLiveness
{
    public bool[] AreRunsNeeded(ReadOnlyMemory<long> runs) => Map(runs, StoreModel.IsNeeded);

    public bool[] AreOutcomesRetained(ReadOnlyMemory<OutcomeRecord> ends) =>
        Map(ends, static (end, index) => StoreModel.IsRetained(end.Seq, index));

    public bool IsRetained(in SessionRecord session) => true;

    public bool IsRetained(in OutcomePage page) => true;

    public bool IsRetained(in PeriodRecord period) => true;

    private bool[] Map<T>(ReadOnlyMemory<T> items, Func<T, long, bool> holds)
    {
        var index = applied();
        return [.. items.ToArray().Select(item => holds(item, index))];
    }
}
