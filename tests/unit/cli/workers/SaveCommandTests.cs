using System.Net.Sockets;
using Sched.Cli;
using Sched.Cli.Output;
using Sched.Cli.Workers;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>job save</c>, and the worker's end of its socket.</summary>
public sealed class SaveCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("save-").FullName;
    private readonly Terminal _terminal = new() { Input = "piped" };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_command_can_read_and_save_until_its_attempt_ends()
    {
        var job = JobContext.ForTest(savedState: "17"u8.ToArray());
        await using (var channel = new StateChannel(job, Path.Combine(_directory, "1")))
        {
            _terminal.Variables["SCHED_STATE_SOCKET"] = channel.SocketPath;
            Assert.Equal("17", await File.ReadAllTextAsync(channel.StateFile, Stop));
            Assert.Equal(ExitCodes.Ok, await _terminal.RunAsync("job save 18"));
            Assert.Equal(ExitCodes.Ok, await _terminal.RunAsync("job save 19"));
        }

        Assert.Empty(Directory.GetFileSystemEntries(_directory));
        Assert.Equal(ExitCodes.Rejected, await _terminal.RunAsync("job save 20"));
    }

    [Theory]
    [InlineData("job save 18 --step load", "18", "load", ExitCodes.Ok)]
    [InlineData("job save -", "piped", "", ExitCodes.Rejected)]
    [InlineData("job save --step send", "", "send", ExitCodes.JobStopping)]
    public async Task The_worker_receives_the_state_and_decides_the_exit_code(
        string line, string state, string step, int exitCode)
    {
        var path = _terminal.Variables["SCHED_STATE_SOCKET"] = Path.Combine(_directory, "socket");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        var report = exitCode == ExitCodes.Ok ? null : new ErrorReport(exitCode, "REASON", "A message.");

        var running = _terminal.RunAsync(line);
        using (var connection = await listener.AcceptAsync(Stop))
        {
            await SaveProtocol.AnswerAsync(
                connection,
                request =>
                {
                    Assert.Equal((state, step), (request.State.ToStringUtf8(), request.Step));
                    return Task.FromResult(report);
                },
                Stop);
        }

        Assert.Equal(exitCode, await running);
    }

    [Theory]
    [InlineData("job save")]
    [InlineData("job save 18")]
    public async Task A_save_without_a_state_or_a_worker_is_a_usage_error(string line) =>
        Assert.Equal(ExitCodes.Usage, await _terminal.RunAsync(line));
}
