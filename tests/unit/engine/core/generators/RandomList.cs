using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>
/// A random list of log entries. Each entry is generated after the previous one was applied, because it depends on the
/// results.
/// </summary>
internal sealed class RandomList(int seed, Action<ModelCheckedEngine>? observe = null) : IDisposable
{
    /// <summary>From this seed on, lists also have bulk cancellations and their undos.</summary>
    public const int FirstSeedWithUndos = 1_000_000_000;

    private const int EntriesBetweenLooks = 20;

    private readonly ModelCheckedEngine _engine = new();
    private readonly List<Entry> _entries = [];

    /// <summary>
    /// Generates a list of log entries and checks it against the reference model. On failure, the message contains the
    /// shortest list that still fails. Shrinking can take minutes; <c>SCHED_SHRINK=0</c> reports the original failure
    /// instead.
    /// </summary>
    /// <param name="observe">Called after each entry. An exception here fails the test without shrinking.</param>
    public static IReadOnlyList<Entry> Run(int seed, Action<ModelCheckedEngine>? observe = null)
    {
        using var list = new RandomList(seed, observe);
        try
        {
            list.Generate();
            new Drain(list._engine, list.Apply).Run();
            list._engine.CheckViews();
            return list._entries;
        }
        catch (Exception fault) when (fault is not Xunit.Sdk.XunitException)
        {
            if (Environment.GetEnvironmentVariable("SCHED_SHRINK") == "0")
            {
                throw new ModelMismatchException($"Seed {seed}: {fault.Message}\n{list._entries[^1]}", fault);
            }

            var small = new EntryShrinker(entries => ErrorOf(entries) is not null).Shrink(list._entries);
            var reason = ErrorOf(small) ?? fault;
            throw new ModelMismatchException($"Seed {seed}: {reason.Message}\n{string.Join('\n', small)}", reason);
        }
    }

    /// <summary>Runs a seed's random log entries, but skips the final phase that drains the engine.</summary>
    public static void RunWithoutDrain(int seed, Action<ModelCheckedEngine> observe)
    {
        using var list = new RandomList(seed, observe);
        list.Generate();
    }

    public void Dispose() => _engine.Dispose();

    private void Generate()
    {
        var generator = new CommandGenerator(seed, _engine.State);
        var undos = seed >= FirstSeedWithUndos ? new UndoCommands(new Random(seed + 4), _engine.Model) : null;
        var removals = new RemovalCommands(new Random(seed + 5), _engine.Model);
        var retries = new RetriedCalls(new Random(seed + 6));
        var erasures = new ErasureCommands(new Random(seed + 7), _engine.Model);
        var commandsLeft = new Random(seed).Next(300, 1_000);
        _engine.FeatureLevel = generator.FeatureLevel;
        Apply(0, generator.Bootstrap());
        while (commandsLeft > 0)
        {
            var clockMs = Math.Max(0, generator.NextClockMs());
            clockMs = undos?.VaryClock(clockMs) ?? clockMs;
            var commands = generator.Next(clockMs);
            _engine.FeatureLevel = generator.FeatureLevel;
            commandsLeft -= commands.Length;
            var canUndo = undos is not null && generator.FeatureLevel >= FeatureLevels.Version1;
            commands = canUndo ? undos!.Vary(commands) : commands;
            Apply(
                clockMs, generator.FeatureLevel >= 3 ? retries.Vary(erasures.Vary(removals.Vary(commands))) : commands);
        }
    }

    private Result[] Apply(long clockMs, params Command[] commands)
    {
        _entries.Add(_engine.NextEntry(clockMs, commands));
        var results = _engine.Apply(_entries[^1]);
        if (_entries.Count % EntriesBetweenLooks == 0)
        {
            _engine.CheckViews();
        }

        observe?.Invoke(_engine);

        return results;
    }

    private static Exception? ErrorOf(IReadOnlyList<Entry> entries)
    {
        using var engine = new ModelCheckedEngine();
        try
        {
            foreach (var entry in entries)
            {
                engine.Apply(entry);
                engine.CheckViews();
            }

            return null;
        }
        catch (Exception fault)
        {
            return fault;
        }
    }
}
