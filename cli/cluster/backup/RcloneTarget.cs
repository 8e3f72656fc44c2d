using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Sched.Cli.Cluster;

/// <summary>
/// Stores a copy through rclone. It names each file, because rclone's own comparison lists the whole copy and, on S3,
/// sends a request per file for its modification time.
/// </summary>
/// <param name="root">The repository's directory.</param>
/// <param name="remote">A path as rclone takes it, such as <c>offsite:sched-repository</c>.</param>
internal sealed class RcloneTarget(string root, string remote) : ICopyTarget
{
    // See "Exit Code" in rclone's manual. The copy's directory does not exist before the first upload.
    private const int DirectoryNotFound = 3;

    public async Task<Dictionary<string, long>> ListAsync(CancellationToken stop)
    {
        var listing = await RunAsync(
            ["lsf", "--recursive", "--files-only", "--fast-list", "--format=sp", "--", remote], [], stop);
        var lengths = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var line in listing.Split('\n'))
        {
            if (line.Split(';', 2) is [var size, var name]
                && long.TryParse(size, CultureInfo.InvariantCulture, out var length))
            {
                lengths[name] = length;
            }
        }

        return lengths;
    }

    public Task UploadAsync(IReadOnlyList<string> names, CancellationToken stop) => names.Count == 0
        ? Task.CompletedTask
        : RunAsync(
            ["copy", "--files-from-raw=-", "--no-traverse", "--no-check-dest", "--", Path.GetFullPath(root), remote],
            names, stop);

    public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken stop) => names.Count == 0
        ? Task.CompletedTask
        : RunAsync(["delete", "--files-from-raw=-", "--", remote], names, stop);

    private static async Task<string> RunAsync(string[] words, IReadOnlyList<string> names, CancellationToken stop)
    {
        using var rclone = Start(words);
        var (output, errors) = (rclone.StandardOutput.ReadToEndAsync(stop), rclone.StandardError.ReadToEndAsync(stop));
        try
        {
            await Task.WhenAll(SendAsync(rclone.StandardInput, names, stop), output, errors);
            await rclone.WaitForExitAsync(stop);
        }
        finally
        {
            rclone.Kill();
        }

        return rclone.ExitCode == 0 || (rclone.ExitCode == DirectoryNotFound && words[0] == "lsf")
            ? await output
            : throw new IOException(
                $"'rclone {words[0]}' exited with {rclone.ExitCode}: {(await errors).TrimEnd().Split('\n')[^1]}");
    }

    // The caller retries, with a warning. A prompt for the password of rclone.conf would never be answered.
    private static Process Start(string[] words)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("rclone", ["--retries=1", "--ask-password=false", .. words])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        }
        catch (Win32Exception e)
        {
            throw new IOException($"--copy-to requires rclone on the PATH. Install it. {e.Message}", e);
        }
    }

    private static async Task SendAsync(StreamWriter input, IReadOnlyList<string> names, CancellationToken stop)
    {
        try
        {
            await using (input)
            {
                await input.WriteAsync(string.Join('\n', names).AsMemory(), stop);
            }
        }
        catch (IOException)
        {
            // rclone has exited early, and its exit code and its message tell why.
        }
    }
}
