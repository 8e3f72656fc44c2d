using System.Globalization;
using Sched.Sdk;

namespace Sched.Drivers;

/// <summary>The features of <see cref="FeatureLoad"/>. A payload starts with the number of its repetition.</summary>
internal static class SchedFeatures
{
    private const int Slots = 200;
    private const int Children = 10;
    private const int LargeBytes = 32_000;

    private static readonly int SmallBytes =
        int.Parse(Environment.GetEnvironmentVariable("PAYLOAD_BYTES") ?? "100", CultureInfo.InvariantCulture);

    private static readonly string StepValue = new('x', SmallBytes);
    private static readonly string[] Steps = ["a", "b", "c", "d", "e"];
    private static readonly JobRequest Leaf = NewJob("leaf", 0);
    private static readonly JobRequest Later = Leaf with { Delay = TimeSpan.FromDays(1) };

    /// <summary>Starts the workers. A feature or its last handler calls <paramref name="finish"/>.</summary>
    public static async Task<Dictionary<string, Func<long, Task>>> StartAsync(string[] endpoints, Action<long> finish)
    {
        var key = Convert.ToBase64String(new byte[32]);
        var codec = new AesGcmCodec(new Dictionary<string, string?> { ["k"] = key }, "k", key);
        var (client, encrypting) = (Connect("default", null), Connect("encrypted", codec));
        var waiting = await client.SubmitAsync(Later);
        return new()
        {
            ["plain"] = n => client.SubmitAsync(NewJob("plain", n)),
            ["large"] = n => client.SubmitAsync(NewJob("plain", n, LargeBytes)),
            ["encrypted"] = n => encrypting.SubmitAsync(NewJob("plain", n) with { Queue = "encrypted" }),
            ["unique"] = n => client.SubmitAsync(NewJob("plain", n) with { Unique = new() { Key = $"{n}" } }),
            ["retry"] = n => client.SubmitAsync(NewJob("flaky", n)),
            ["result"] = Finishing(async _ => await client.GetResultAsync((await client.SubmitAsync(Leaf)).Id)),
            ["steps"] = n => client.SubmitAsync(NewJob("steps", n)),
            ["children"] = n => client.SubmitAsync(NewJob("parent", n)),
            ["signal"] = async n => await client.SignalAsync(
                (await client.SubmitAsync(NewJob("approval", n))).Id, "go", "true"u8.ToArray()),
            ["follow-up"] = n => client.SubmitAsync(Leaf with { OnSuccess = NewJob("plain", n) }),
            ["dependency"] = async n => await client.SubmitAsync(
                NewJob("plain", n) with { After = new() { Jobs = [(await client.SubmitAsync(Leaf)).Id] } }),
            ["cancel"] = Finishing(async _ => await client.CancelAsync((await client.SubmitAsync(Later)).Id)),
            ["read"] = Finishing(_ => client.GetAsync(waiting.Id)),
            ["schedule"] = Finishing(async n =>
            {
                await client.Schedules.PutAsync(
                    new() { Name = $"s{n}", Times = new() { Cron = ["0 8 1 1 *"] }, Job = Leaf });
                await client.Schedules.DeleteAsync($"s{n}");
            }),
        };

        Func<long, Task> Finishing(Func<long, Task> call) => async n =>
        {
            await call(n);
            finish(n);
        };

        // The worker runs until the process exits. If it fails, the benchmark times out waiting for the jobs.
        SchedClient Connect(string queue, IPayloadCodec? each)
        {
            var options = new JobWorkerOptions { Endpoints = endpoints, Queues = [queue], Slots = Slots, Codec = each };
            _ = new JobWorker(options, (job, token) => RunAsync(job, finish, token)).RunAsync(CancellationToken.None);
            return new SchedClient(new SchedClientOptions { Endpoints = endpoints, Codec = each });
        }
    }

    private static JobRequest NewJob(string type, long number, int? bytes = null)
    {
        var payload = new byte[Math.Max(sizeof(long), bytes ?? SmallBytes)];
        BitConverter.TryWriteBytes(payload, number);
        return new JobRequest { Type = type, Payload = payload };
    }

    private static async ValueTask<JobResult> RunAsync(JobContext job, Action<long> finish, CancellationToken token)
    {
        var number = BitConverter.ToInt64(job.Payload.Span);
        switch (job.Type)
        {
            case "leaf":
                return JobResult.Success("1"u8);
            case "flaky" when number % 5 == 0 && job.Attempt == 1:
                return JobResult.Retry(TimeSpan.FromMilliseconds(1), "The first attempt fails.");
            case "steps":
                foreach (var name in Steps)
                {
                    await job.StepAsync(name, static () => StepValue, token);
                }

                break;
            case "parent":
                await job.RunChildrenAsync<int>("c", Enumerable.Repeat(Leaf, Children), token);
                break;
            case "approval":
                await job.WaitForSignalAsync<bool>("go", cancellationToken: token);
                break;
        }

        finish(number);
        return JobResult.Success();
    }
}
