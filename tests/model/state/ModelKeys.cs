using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Tracks which job holds each unique key.</summary>
internal sealed class ModelKeys
{
    // The jobs that acquired each key, newest last. A job that finishes unsuccessfully is removed, so the key reverts
    // to the previous job.
    private readonly Dictionary<(string Namespace, string Key), List<ModelRun>> _takers = [];

    // The job that acquired each key last, or to which the key has reverted.
    private readonly Dictionary<(string Namespace, string Key), ModelRun> _lastHolders = [];

    /// <summary>The job that had a key last, even if it has finished; null if there is none.</summary>
    public ModelRun? LastHolderOf(string space, ReadOnlyMemory<byte> key) =>
        _lastHolders.GetValueOrDefault((space, Encoding.UTF8.GetString(key.Span)));

    public bool HasLostKey(ModelRun run) =>
        run.Spec.Spec.Unique is { } rule && LastHolderOf(run.Queue.Namespace, rule.Key) != run;

    /// <summary>Whether cancelling a job would return its key to an older job.</summary>
    public bool WouldReturnKey(ModelRun run) => TakersOf(run) is [.., { IsLive: true }, var last] && last == run;

    /// <summary>The unfinished job that holds a unique key; null if there is none.</summary>
    public ModelRun? HolderOf(string space, UniqueRule? unique) =>
        TakersOf(space, unique) is [.., { IsLive: true } last] ? last : null;

    /// <summary>The holder of a key and the unfinished jobs that the key would revert to, newest first.</summary>
    public ModelRun[] JobsOf(string space, ReadOnlyMemory<byte> key) =>
        [.. Enumerable.Reverse(TakersOf(space, new UniqueRule(key, 0, 0))).TakeWhile(static run => run.IsLive)];

    /// <summary>Whether a caller may replace or cancel the holder of a key.</summary>
    public static bool MayDisplace(long owner, ModelRun holder) =>
        owner == 0 || owner == holder.Spec.Spec.Unique!.Owner;

    /// <summary>The next unfinished or succeeded job that acquired the same key; null if there is none.</summary>
    public ModelRun? NewerThan(ModelRun run)
    {
        var takers = TakersOf(run);
        var place = takers.IndexOf(run);
        return place >= 0 && place + 1 < takers.Count ? takers[place + 1] : null;
    }

    /// <summary>
    /// Returns the older job with the same key that must finish before this job starts; null if there is none.
    /// </summary>
    public ModelRun? AwaitedBy(ModelRun run)
    {
        var takers = TakersOf(run);
        return takers.Take(takers.IndexOf(run)).FirstOrDefault(static older => older.IsLive && IsAlone(older));
    }

    public void Take(ModelRun run)
    {
        if (run.Spec.Spec.Unique is not { } rule)
        {
            return;
        }

        var takers = TakersOf(run);
        if (!takers.Exists(static taker => taker.IsLive))
        {
            takers = _takers[(run.Queue.Namespace, Text(rule))] = [];
        }

        takers.Add(run);
        _lastHolders[(run.Queue.Namespace, Text(rule))] = run;
    }

    /// <summary>Gives a requeued job its key, or the place before the job that holds it.</summary>
    public void TakeBack(ModelRun run)
    {
        if (TakersOf(run) is [.., { IsLive: true }] takers)
        {
            takers.Insert(takers.Count - 1, run);
        }
        else
        {
            Take(run);
        }
    }

    /// <summary>The newer job with the same key that must wait for this one; null if there is none.</summary>
    public ModelRun? WaiterFor(ModelRun run) => IsAlone(run) && NewerThan(run) is { IsLive: true } newer ? newer : null;

    /// <summary>Records that a job finished. Returns the job that it was blocking; null if there is none.</summary>
    public ModelRun? End(ModelRun run)
    {
        var takers = TakersOf(run);
        var hasBlocked = IsAlone(run) && NewerThan(run) is not null;
        if (run.State != RunState.Succeeded && takers.Remove(run) && run.ReplacedBy == 0
            && takers is [.., { IsLive: true } holder])
        {
            _lastHolders[(run.Queue.Namespace, Text(run.Spec.Spec.Unique!))] = holder;
        }

        return hasBlocked && takers[^1].IsPaused && AwaitedBy(takers[^1]) is null ? takers[^1] : null;
    }

    private static bool IsAlone(ModelRun run) => run.Spec.Spec.Unique is { Scope: UniqueScope.WhileActive };

    private List<ModelRun> TakersOf(ModelRun run) => TakersOf(run.Queue.Namespace, run.Spec.Spec.Unique);

    private List<ModelRun> TakersOf(string space, UniqueRule? unique) =>
        unique is { } rule && _takers.TryGetValue((space, Text(rule)), out var takers) ? takers : [];

    private static string Text(UniqueRule rule) => Encoding.UTF8.GetString(rule.Key.Span);
}
