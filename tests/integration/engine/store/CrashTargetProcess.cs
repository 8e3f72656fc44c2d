using System.Globalization;
using Sched.Tests.Nodes;

namespace Sched.Tests.Integration.Store;

/// <summary>Runs tests/programs/store-victim, a program that writes to a store until the test kills it.</summary>
internal sealed class CrashTargetProcess(string directory) : IDisposable
{
    private readonly RunningProgram _program = new(
        Checkout.Built("StoreVictim", "Sched.Tests.StoreVictim"), [directory]);

    /// <summary>
    /// Waits until the process has verified all stored records. Returns the log index at which it resumes writing.
    /// </summary>
    public async Task<long> VerifiedAsync() =>
        long.Parse(await _program.WaitForOutputAfterAsync("VERIFIED "), CultureInfo.InvariantCulture);

    /// <summary>Waits until the process has written a checkpoint, from which the next process continues.</summary>
    public Task CheckpointedAsync() => _program.WaitForOutputAsync("CHECKPOINT");

    /// <summary>Kills the process and returns the store errors that it found.</summary>
    public async Task<string[]> KillAsync()
    {
        var hadEnded = _program.HasExited;
        _program.Kill();
        var end = await _program.EndAsync();
        return
        [
            .. hadEnded ? [$"it ended by itself with code {end.ExitCode}"] : Array.Empty<string>(),
            .. end.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            .. end.Out.Split('\n').Where(static line => line.StartsWith("BROKEN", StringComparison.Ordinal)),
        ];
    }

    public void Dispose() => _program.Dispose();
}
