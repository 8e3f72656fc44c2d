using System.Net;
using System.Net.Sockets;
using System.Text;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Portable;

/// <summary><c>schedctl worker run</c> with the system's shell.</summary>
internal static class WorkerScenarios
{
    // The script's child holds a connection to the test. Other jobs return their payload and ID, or fail with code 3.
    private const string PosixScript = """
        [ "$SCHED_JOB_TYPE" = hold ] && { "$1" "$2" hold "$3" & wait; }
        [ "$SCHED_JOB_TYPE" = fail ] && exit 3
        read -r line
        echo "$line $SCHED_JOB_ID" >"$SCHED_RESULT_FILE"
        """;

    private const string WindowsScript = """
        @echo off
        if %SCHED_JOB_TYPE%==hold %1 %2 hold %3
        if %SCHED_JOB_TYPE%==fail exit 3
        set /p line=
        echo %line% %SCHED_JOB_ID%>"%SCHED_RESULT_FILE%"
        """;

    public static async Task A_worker_runs_shell_commands_and_kills_their_descendants(Workspace workspace)
    {
        var client = workspace.Client;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var script = Path.Combine(workspace.Root, "job.cmd");
        await File.WriteAllTextAsync(
            script, (OperatingSystem.IsWindows() ? WindowsScript : PosixScript).ReplaceLineEndings());
        string[] shell = OperatingSystem.IsWindows() ? ["cmd", "/c", "call", script] : ["sh", script];
        await workspace.StartNodeAsync();
        workspace.StartSchedctl(
        [
            "worker", "run", "--queue", "default", "--grace", "1s", "--dead-on", "3", "--", .. shell, Workspace.Dotnet,
            typeof(WorkerScenarios).Assembly.Location, $"{((IPEndPoint)listener.LocalEndpoint).Port}",
        ]);

        await client.SubmitAsync(new JobRequest { Id = "ok", Type = "echo", Payload = "hello\n"u8.ToArray() });
        var echoed = await workspace.UntilStateAsync("ok", JobState.Succeeded);
        Assert.Equal("hello ok", Encoding.UTF8.GetString(echoed.Result.Span).Trim());

        await client.SubmitAsync(new JobRequest { Id = "bad", Type = "fail" });
        Assert.Equal(1, (await workspace.UntilStateAsync("bad", JobState.Dead)).Attempts);

        await client.SubmitAsync(new JobRequest { Id = "held", Type = "hold" });
        using var descendant = await listener.AcceptSocketAsync(workspace.Deadline);
        await client.CancelAsync("held");
        await UntilClosedAsync(descendant, workspace.Deadline);
        await workspace.UntilStateAsync("held", JobState.Cancelled);
    }

    private static async Task UntilClosedAsync(Socket socket, CancellationToken token)
    {
        try
        {
            Assert.Equal(0, await socket.ReceiveAsync(new byte[1], token));
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.ConnectionReset)
        {
            // Windows resets the connections of a killed process.
        }
    }
}
