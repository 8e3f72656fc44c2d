namespace Sched.Server.Platform;

/// <summary>Reads a file that no other user of the machine may read, such as the cluster's secret.</summary>
internal static class PrivateFile
{
    public const string FileNameRequiredMessage = "requires a file name, not the file's content.";

    private const int MaxFileChars = 64 << 10;

    private const UnixFileMode ForbiddenPermissions =
        UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.GroupWrite;

    /// <summary>
    /// True if a setting contains the secret or key itself instead of a file name, in which case it must not be
    /// printed.
    /// </summary>
    public static bool LooksLikeSecret(string name) =>
        name.Contains("PRIVATE KEY", StringComparison.Ordinal)
        || name.Split().Any(
            static word => word.Length >= SecretAuthority.SecretBytes && word.All(char.IsAsciiHexDigit));

    /// <param name="setting">The setting that names the file.</param>
    /// <param name="path">The file.</param>
    /// <exception cref="InvalidDataException">The file cannot be used. The message says what to do.</exception>
    public static string Read(string setting, string path)
    {
        if (LooksLikeSecret(path))
        {
            throw new InvalidDataException($"--{setting} {FileNameRequiredMessage}");
        }

        try
        {
            using var file = File.OpenRead(path);

            // Check the open handle, because the path may be a symlink with different permissions.
            if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(file.SafeFileHandle) & ForbiddenPermissions) != 0)
            {
                throw new InvalidDataException(
                    $"--{setting}: other users can read or change '{path}'. Run: chmod 600 {path}");
            }

            using var reader = new StreamReader(file);
            var text = new char[MaxFileChars];
            return new string(text, 0, reader.ReadBlock(text));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new InvalidDataException($"--{setting}: '{path}' cannot be read: {e.Message}", e);
        }
    }
}
