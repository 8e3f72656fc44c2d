using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Sched.Drivers;

/// <summary>The .NET load generator of bench/clients/features.py, which describes its protocol.</summary>
internal sealed class FeatureLoad
{
    private const int Callers = 64;

    // A caller pauses while this many of its repetitions are unfinished, so that submitting does not starve the worker.
    private const int MaxOpen = 16;

    private readonly ConcurrentDictionary<long, TaskCompletionSource> _unfinished = [];
    private long _lastNumber;

    public static async Task ServeAsync(string[] endpoints)
    {
        var load = new FeatureLoad();
        var features = await SchedFeatures.StartAsync(endpoints, load.Finish);
        Console.WriteLine(JsonSerializer.Serialize(features.Keys));
        while (Console.ReadLine()?.Split(' ') is [var operation, var name, var seconds])
        {
            var duration = TimeSpan.FromSeconds(double.Parse(seconds, CultureInfo.InvariantCulture));
            var result = await (operation == "rate"
                ? load.CountRepetitionsAsync(features[name], duration)
                : load.TimeAloneAsync(features[name], duration));
            Console.WriteLine(result.ToString(CultureInfo.InvariantCulture));
        }
    }

    private void Finish(long number)
    {
        if (_unfinished.TryRemove(number, out var done))
        {
            done.SetResult();
        }
    }

    // Returns when the caller's calls have returned, with the task of the repetition's end.
    private async Task<Task> StartAsync(Func<long, Task> feature)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var done = _unfinished[number] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await feature(number);
        return done.Task;
    }

    private async Task<double> CountRepetitionsAsync(Func<long, Task> feature, TimeSpan duration)
    {
        var (first, startedAt) = (_lastNumber, Stopwatch.GetTimestamp());
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            var open = new Queue<Task>();
            while (Stopwatch.GetElapsedTime(startedAt) < duration)
            {
                open.Enqueue(await StartAsync(feature));
                await (open.Count == MaxOpen ? open.Dequeue() : Task.CompletedTask);
            }

            await Task.WhenAll(open);
        }));
        return _lastNumber - first;
    }

    private async Task<double> TimeAloneAsync(Func<long, Task> feature, TimeSpan duration)
    {
        var (durationsMs, firstStartedAt) = (new List<double>(), Stopwatch.GetTimestamp());
        do
        {
            var startedAt = Stopwatch.GetTimestamp();
            await await StartAsync(feature);
            durationsMs.Add(Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds);
        }
        while (Stopwatch.GetElapsedTime(firstStartedAt) < duration);

        return durationsMs.Order().ElementAt(durationsMs.Count / 2);
    }
}
