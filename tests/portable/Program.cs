using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Sched.Tests.Portable;

// As a job's command: connects to the test, ignores requests to stop, and runs until it is killed.
if (args is ["hold", var port])
{
    using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, static signal => signal.Cancel = true);
    using var quit = PosixSignalRegistration.Create(PosixSignal.SIGQUIT, static signal => signal.Cancel = true);
    using var test = new TcpClient();
    await test.ConnectAsync(IPEndPoint.Parse($"127.0.0.1:{port}"));
    return test.GetStream().ReadByte();
}

Func<Workspace, Task>[] scenarios =
[
    NodeScenarios.A_killed_node_restarts_from_its_checkpoint,
    NodeScenarios.A_node_exits_with_its_parent_and_deletes_its_temporary_data,
    NodeScenarios.Only_Linux_accepts_production_commands,
    WorkerScenarios.A_worker_runs_shell_commands_and_kills_their_descendants,
    HostingScenarios.AddSched_starts_and_stops_its_node,
    HostingScenarios.SchedTest_runs_a_delayed_job,
];

// Arguments select the scenarios whose names contain one of them.
Console.WriteLine($"{RuntimeInformation.OSDescription}, {RuntimeInformation.FrameworkDescription}");
var failures = 0;
foreach (var scenario in scenarios.Where(each => args.Length == 0 || args.Any(each.Method.Name.Contains)))
{
    var start = Stopwatch.GetTimestamp();
    try
    {
        using (var workspace = new Workspace())
        {
            await scenario(workspace).WaitAsync(workspace.Deadline);
        }

        Console.WriteLine($"PASS {scenario.Method.Name} ({Stopwatch.GetElapsedTime(start).TotalSeconds:F0} s)");
    }
    catch (Exception error)
    {
        failures++;
        Console.WriteLine($"FAIL {scenario.Method.Name}\n{error}");
    }
}

return failures;
