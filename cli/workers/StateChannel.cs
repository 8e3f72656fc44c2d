using System.Net.Sockets;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// Gives one command its job's saved state: a file to read it from, and a Unix socket that <c>job save</c> sends new
/// state to. The worker makes the save, so the command needs no credentials.
/// </summary>
internal sealed class StateChannel : IAsyncDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly CancellationTokenSource _closing = new();
    private readonly JobContext _job;
    private readonly Task _serving;

    /// <param name="job">The running job.</param>
    /// <param name="pathPrefix">A path in a private directory that no other command uses.</param>
    public StateChannel(JobContext job, string pathPrefix)
    {
        (_job, StateFile, SocketPath) = (job, pathPrefix + ".state", pathPrefix + ".sock");
        WriteStateFile();
        _serving = ServeAsync();
    }

    /// <summary>The file with the state as the attempt began.</summary>
    public string StateFile { get; }

    public string SocketPath { get; }

    /// <summary>Whether a save has told the command to stop.</summary>
    public bool HasRequestedStop { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await _serving;
        _closing.Dispose();
        ResultDirectory.TryDelete(() => File.Delete(StateFile));
    }

    private void WriteStateFile()
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        using var file = new FileStream(StateFile, options);
        file.Write(_job.SavedState.Span);
    }

    // Listens before it first yields, and so before the command starts. Disposing the listener deletes its file.
    private async Task ServeAsync()
    {
        try
        {
            using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint(SocketPath));
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(SocketPath, OwnerOnly);
            }

            listener.Listen();
            while (true)
            {
                using var connection = await listener.AcceptAsync(_closing.Token);
                await SaveProtocol.AnswerAsync(connection, SaveAsync, _closing.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The command has exited.
        }
        catch (Exception error) when (error is SocketException or ArgumentException or PlatformNotSupportedException)
        {
            // The path is too long, or the system has no Unix sockets. Most commands never save, so the job still runs,
            // and 'job save' reports that it cannot connect.
        }
    }

    private async Task<ErrorReport?> SaveAsync(V1.SaveStateRequest request)
    {
        try
        {
            await _job.SaveStateAsync(request.State.Memory, request.Step, _closing.Token);
            return null;
        }
        catch (OperationCanceledException) when (!_closing.IsCancellationRequested)
        {
            HasRequestedStop = true;
            return SaveProtocol.Stop;
        }
        catch (SchedException error)
        {
            return ErrorReport.Of(error) with { ExitCode = ExitCodes.Rejected };
        }
        catch (ArgumentException error)
        {
            return SaveProtocol.Invalid(CommandContext.SentenceOf(error));
        }
    }
}
