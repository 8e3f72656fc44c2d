using System.Text.Json;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Gray;

/// <summary>The <c>gray</c> subcommand: faults that degrade nodes without stopping them.</summary>
internal static class GrayCommand
{
    public static Task<bool> RunAsync(ReadOnlyMemory<string> words, CancellationToken cancellation)
    {
        var arguments = Arguments.Parse(words.Span, "--schedd", "--mode", "--only");
        var schedd = arguments.Text("--schedd") ?? Checkout.Schedd;
        var form = arguments.Text("--mode") ?? "long";
        if (form is not ("short" or "long"))
        {
            throw new UsageException($"--mode must be short or long, not '{form}'.");
        }

        IGrayScenario[] all =
        [
            new ClockSkewScenario(schedd, "clock ahead", TimeSpan.FromHours(1)),
            new ClockSkewScenario(schedd, "clock behind", TimeSpan.FromMinutes(-10)),
            new AddressChangeScenario(schedd),
            new FrozenDiskScenario(schedd),
            new DiskPauseScenario(schedd),
            new RejoinScenario(schedd),
            new CpuThrottleScenario(schedd),
            .. form == "long" ? [new CpuContentionScenario(schedd)] : Array.Empty<IGrayScenario>(),
            new NoisyNeighborScenario(schedd),
        ];
        var only = arguments.Text("--only");
        var acts = all.Where(scenario => only is null || scenario.Name == only).ToArray();
        return acts.Length > 0
            ? TemporaryDirectory.UseAsync("sched-gray-", directory => PlayAsync(acts, form, directory, cancellation))
            : throw new UsageException($"--only must be one of {string.Join(", ", all.Select(static it => it.Name))}.");
    }

    private static async Task<bool> PlayAsync(
        IGrayScenario[] acts, string form, string directory, CancellationToken cancellation)
    {
        var results = new List<(string Name, ScenarioResult Result)>();
        foreach (var scenario in acts)
        {
            // The directory name must not contain spaces, because LD_PRELOAD treats them as separators.
            var own = Directory.CreateDirectory(Path.Combine(directory, scenario.Name.Replace(' ', '-'))).FullName;
            var result = await PlayAsync(scenario, own, form == "short", cancellation);
            Console.WriteLine($"{scenario.Name}: {result.Word}: {result.What}");
            results.Add((scenario.Name, result));
        }

        var wrong = results.Count(static it => !(it.Result.IsCorrect ?? Prerequisites.MayBeMissing));
        Console.WriteLine(JsonSerializer.Serialize(new
        {
            work = "gray",
            form,
            wrong,
            acts = results.Select(static it => new { act = it.Name, end = it.Result.Word, what = it.Result.What }),
        }));
        return wrong == 0;
    }

    // Runs one scenario. If its nodes fail to start or reject a job, this returns a failed result instead of throwing,
    // so that the remaining scenarios still run.
    private static async Task<ScenarioResult> PlayAsync(
        IGrayScenario grayScenario, string directory, bool isShort, CancellationToken cancellation)
    {
        try
        {
            return await grayScenario.RunAsync(directory, isShort, cancellation);
        }
        catch (Exception e) when (e is InvalidOperationException or SchedException)
        {
            return new ScenarioResult(IsCorrect: false, e.Message);
        }
    }
}
