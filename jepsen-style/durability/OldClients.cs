using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Submits, runs and reads jobs with the old version's <c>schedctl</c>, which contains that version's SDK. One worker
/// process runs through all rounds.
/// </summary>
internal sealed class OldClients : IDisposable
{
    private const string Queue = "old-clients";

    private static readonly TimeSpan SubmitInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    // The responses may have fields that the old version lacks, and the puts change objects that may have them.
    private static readonly string[] Commands =
    [
        "cluster status", "queue list", $"job list --queue {Queue}", $"queue put {Queue} --max-attempts 20",
        "namespace put default --create-queues true",
    ];

    private readonly string _schedctl;
    private readonly ProductionCluster _cluster;
    private readonly RunningProgram _worker;
    private Task<List<string>>? _submitting;
    private volatile bool _isStopping;

    public OldClients(string schedctl, ProductionCluster cluster)
    {
        (_schedctl, _cluster) = (schedctl, cluster);
        _worker = Start($"worker run --queue {Queue} --slots 4 -- true");
    }

    /// <summary>Starts a process that submits jobs until <see cref="CheckAsync"/>.</summary>
    public void StartSubmitting()
    {
        _isStopping = false;
        _submitting = SubmitAsync();
    }

    /// <summary>Stops submitting, and returns the number of jobs, all of which the old worker has run.</summary>
    /// <exception cref="InvalidOperationException">A command failed, or a job did not succeed.</exception>
    public async Task<int> CheckAsync()
    {
        _isStopping = true;
        var ids = await _submitting!;
        using var client = _cluster.NewClient();
        foreach (var id in ids)
        {
            if (!await Eventually.HoldsAsync(
                async () => (await client.GetAsync(id)).State == JobState.Succeeded, Timeout))
            {
                throw new InvalidOperationException($"The old worker did not run {id}: {_worker.Text}");
            }
        }

        foreach (var command in Commands.Append($"job get {ids[^1]} --wait"))
        {
            using var program = Start(command);
            await RequireSuccessAsync(program, command);
        }

        return ids.Count;
    }

    public void Dispose()
    {
        _isStopping = true;
        _worker.Dispose();
    }

    private async Task<List<string>> SubmitAsync()
    {
        const string Command = "job submit --from -";
        using var program = Start(Command);
        var ids = new List<string>();
        do
        {
            ids.Add($"old-{Guid.NewGuid():N}");
            program.WriteLine($$"""{"id": "{{ids[^1]}}", "type": "t", "queue": "{{Queue}}"}""");
            await Task.Delay(SubmitInterval);
        }
        while (!_isStopping && !program.HasExited);

        await RequireSuccessAsync(program, Command);
        return ids;
    }

    private static async Task RequireSuccessAsync(RunningProgram program, string command)
    {
        await program.EndInputAsync(Timeout);
        var result = await program.EndAsync();
        if (result.ExitCode != 0)
        {
            throw new InvalidOperationException(
                $"The old 'schedctl {command}' exited with code {result.ExitCode}: {result.Text}");
        }
    }

    private RunningProgram Start(string command) => RunningProgram.WithInput(
        "/usr/bin/env",
        [$"SCHED_TOKEN={_cluster.Tokens.Admin}", $"SCHED_CA_FILE={_cluster.CaFile}", _schedctl, .. command.Split(' ')],
        string.Join(',', _cluster.Endpoints),
        directory: "");
}
