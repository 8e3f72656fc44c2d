using System.Globalization;
using Sched.Sdk;
using Sched.Tests.Integration.Http;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Workers receive a run's scheduled fire time in the schedule's time zone.</summary>
[Collection(nameof(HttpWorkerNode))]
public sealed class TimeZoneLeaseTests(OneNode node)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static TheoryData<string, string> Occurrences => new()
    {
        { "Asia/Tokyo", "2025-07-01T08:00:00+09:00" },
        { "America/New_York", "2025-07-01T08:00:00-04:00" },
        { "America/St_Johns", "2025-01-15T08:00:00-03:30" },
        { "UTC", "2025-07-01T08:00:00+00:00" },
    };

    [Theory]
    [MemberData(nameof(Occurrences))]
    public async Task An_SDK_worker_receives_the_local_fire_time(string zone, string local)
    {
        var queue = await BackfillAsync("sdk", zone, local);
        var started = new TaskCompletionSource<JobContext>(TaskCreationOptions.RunContinuationsAsynchronously);
        var worker = new JobWorker(new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [queue] });
        worker.On("digest", (job, _) =>
        {
            started.TrySetResult(job);
            return ValueTask.FromResult(JobResult.Success());
        });
        using var stop = new CancellationTokenSource();
        var running = worker.RunAsync(stop.Token);

        var job = await started.Task.WaitAsync(TimeSpan.FromMinutes(1), Stop);

        Assert.Equal((zone, local), (job.TimeZone, $"{job.ScheduledFireTime:yyyy-MM-ddTHH:mm:sszzz}"));
        await stop.CancelAsync();
        await running;
    }

    [Theory]
    [MemberData(nameof(Occurrences))]
    public async Task An_HTTP_worker_receives_the_local_fire_time(string zone, string local)
    {
        var queue = await BackfillAsync("http", zone, local);
        using var http = new PlainHttp(node.Http);

        var (_, response) = await http.PostAsync($"/v1/queues/{queue}:poll", """{"wait": "20s"}""");

        var job = response["jobs"]![0]!;
        Assert.Equal((zone, local), ($"{job["time_zone"]}", $"{job["scheduled_fire_time_local"]}"));
        await http.PostAsync($"/v1/leases/{job["lease"]}", """{"success": null}""");
        var (_, next) = await http.PostAsync($"/v1/queues/{queue}:poll", """{"wait": "20s"}""");
        Assert.Equal(zone, (string?)next["jobs"]![0]!["headers"]!["sched-parent-time-zone"] ?? "UTC");
    }

    [Fact]
    public async Task A_shell_worker_receives_the_local_fire_time()
    {
        var queue = await BackfillAsync("shell", "Asia/Tokyo", "2025-07-01T08:00:00+09:00");
        var file = Path.Combine(node.Dir, "digest");

        using var worker = node.Start(
            "worker", "run", "--queue", queue, "--type", "digest", "--", "sh", "-c",
            $"echo $SCHED_SCHEDULED_FIRE_TIME $SCHED_TIME_ZONE >{file}.new && mv {file}.new {file}");

        await Raft.Eventually.Holds(() => File.Exists(file), "the job runs");
        Assert.Equal("2025-07-01T08:00:00.000+09:00 Asia/Tokyo\n", await File.ReadAllTextAsync(file, Stop));
    }

    /// <summary>Starts one past occurrence of a schedule, and returns its queue.</summary>
    private async Task<string> BackfillAsync(string worker, string zone, string local)
    {
        var name = $"{worker}-{zone.Split('/')[^1]}";
        var time = DateTimeOffset.Parse(local, CultureInfo.InvariantCulture);
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [node.Endpoint] });
        var schedule = new ScheduleRequest
        {
            Name = name,
            Times = ScheduleTimes.Daily(new TimeOnly(8, 0), zone),
            Job = new JobRequest { Type = "digest", Queue = name, OnSuccess = new() { Type = "archive" } },
        };
        await client.Schedules.PutAsync(schedule, Stop);
        await client.Schedules.BackfillAsync(name, time.AddHours(-1), time.AddHours(1), cancellationToken: Stop);
        return name;
    }
}
