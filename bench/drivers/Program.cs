using System.Diagnostics;
using System.Text.Json;
using Sched.ClusterBench.Peers;
using Sched.Drivers;

if (args is ["features", _, var endpoints])
{
    await FeatureLoad.ServeAsync(endpoints.Split(','));
    return 0;
}

// Started by 'cluster-bench compare'. DriverProtocol.cs describes the arguments, requests and responses.
if (args is not [var system, var address])
{
    await Console.Error.WriteLineAsync("Usage: Sched.Drivers sched|hangfire|quartz ADDRESS");
    return 2;
}

IDriver driver = system switch
{
    "sched" => new SchedDriver(address.Split(',')),
    "hangfire" => new HangfireDriver(address),
    "quartz" => await QuartzDriver.ConnectAsync(address),
    _ => throw new ArgumentException($"Unknown system '{system}'."),
};

while (Console.ReadLine() is { } line)
{
    var request = JsonSerializer.Deserialize<DriverRequest>(line, JsonSerializerOptions.Web)!;
    object response = request.Operation switch
    {
        "version" => FileVersionInfo.GetVersionInfo(driver.Library.Location).ProductVersion!.Split('+')[0],
        "work" => await DoneAsync(driver.StartWorkersAsync()),
        "submit" when request.Submission is { JobsPerSecond: > 0 } load => await new OpenLoop(driver, load).RunAsync(),
        "submit" => await new Callers(driver, request.Submission!).RunAsync(),
        "time" => await TimeAsync(driver, request.Submission!),
        "schedule" => await DoneAsync(driver.PutSchedulesAsync(Job.Range(0, request.Count, request.DueMs))),
        "count" => await driver.CountUnfinishedAsync(),
        "wait" => await DoneAsync(StartLog.WaitForAsync(request.Count)),
        "starts" => StartLog.Take(request.Window),
        _ => throw new ArgumentException($"Unknown operation '{request.Operation}'."),
    };
    Console.WriteLine(JsonSerializer.Serialize(response, JsonSerializerOptions.Web));
}

return 0;

static Task<SubmitStats> TimeAsync(IDriver client, Submission submission) => SubmitTimer.RunAsync(
    submission.MaxSeconds, number => client.SubmitAsync(Job.Range(number, 1, submission.DueMs)[0]));

static async Task<bool> DoneAsync(Task operation)
{
    await operation;
    return true;
}
