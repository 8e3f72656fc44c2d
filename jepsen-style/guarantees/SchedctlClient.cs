using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.Tests.Production;
using Sched.V1;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>Makes each call with a new <c>schedctl</c> process.</summary>
internal sealed class SchedctlClient(string directory, string endpoints, string[] launcher) : IClient
{
    private const int UsageError = 2;

    public string Name => "schedctl";

    public int JobsToSplit => 1_001;

    public bool Supports(string method) => method is "SubmitJobs" or "CancelJobs" or "MoveJobs";

    public async Task<Reply> CallAsync(string method, IMessage request)
    {
        var result = await RunAsync(request switch
        {
            SubmitJobsRequest submit => ["submit", "--from", Write(submit)],
            CancelJobsRequest cancel => ["cancel", cancel.Ids[0], .. ForceOption(cancel.Force)],
            MoveJobsRequest move => ["move", move.Ids[0], "--to", move.Queue, .. ForceOption(move.Force)],
            _ => throw new ArgumentException($"{method} is not supported.", nameof(method)),
        });
        if (request is not SubmitJobsRequest { Jobs: var jobs })
        {
            return result.ExitCode == 0 ? new Reply(new Empty()) : default;
        }

        // The program prints one line per job, in order, but may stop early.
        var printed = result.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonNode.Parse(line)!)
            .Select(static line => (string?)line["reason"] ?? ((bool?)line["duplicate"] == true ? "duplicate" : "new"))
            .ToArray();
        return new Reply(new SubmitJobsResponse
        {
            Results = { jobs.Select((_, index) => SubmitResults.Parse(printed.ElementAtOrDefault(index) ?? "")) },
        });
    }

    private static string[] ForceOption(bool isForced) => isForced ? ["--force"] : [];

    private async Task<ProcessResult> RunAsync(string[] arguments)
    {
        string[] options = ["--namespace", WorkloadRunner.Namespace, "--output", "json"];
        using var program = new RunningProgram(
            launcher[0], [.. launcher[1..], Checkout.Schedctl, "job", .. arguments, .. options], endpoints);
        var result = await program.EndAsync();
        return result.ExitCode == UsageError
            ? throw new InvalidDataException($"schedctl failed: {result.Error}")
            : result;
    }

    private string Write(SubmitJobsRequest submit)
    {
        var path = Path.Combine(directory, $"{Guid.NewGuid()}.jsonl");
        File.WriteAllLines(path, submit.Jobs.Select(SdkClient.JsonOf));
        return path;
    }
}
