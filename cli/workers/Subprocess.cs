using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Sched.Platform;

namespace Sched.Cli.Workers;

/// <summary>The exit code and output of a process.</summary>
internal sealed record ProcessResult(int ExitCode, byte[] Out, byte[] Error);

/// <summary>Runs a local process to completion. Ctrl-C at the terminal does not reach it.</summary>
internal static class Subprocess
{
    /// <exception cref="UsageException">The program cannot be started.</exception>
    [SuppressMessage("Reliability", "CA2025", Justification = "The tasks end before the pipes are disposed.")]
    public static async Task<ProcessResult> RunAsync(IReadOnlyList<string> command, ReadOnlyMemory<byte> input)
    {
        using var process = Start(command);
        await using var stdin = process.Input;
        await using var stdout = process.Output;
        await using var stderr = process.ErrorOutput;
        Task<byte[]>[] outputs = [ReadAsync(stdout), ReadAsync(stderr)];
        try
        {
            await stdin.WriteAsync(input);
        }
        catch (IOException)
        {
            // The process exited without reading all input. Its exit code shows whether that is an error.
        }

        await stdin.DisposeAsync();
        var written = await Task.WhenAll(outputs);
        return new ProcessResult(process.WaitForExit(), written[0], written[1]);
    }

    private static IProcessTree Start(IReadOnlyList<string> command)
    {
        try
        {
            return HostSystem.Current.Start(command, new Dictionary<string, string>());
        }
        catch (Win32Exception error)
        {
            throw new UsageException($"'{command[0]}' cannot be started: {error.Message.TrimEnd('.')}.", error);
        }
    }

    private static async Task<byte[]> ReadAsync(Stream from)
    {
        using var bytes = new MemoryStream();
        await from.CopyToAsync(bytes);
        return bytes.ToArray();
    }
}
