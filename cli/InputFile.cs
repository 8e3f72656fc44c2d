using System.CommandLine;
using System.Text;

namespace Sched.Cli;

/// <summary>
/// A file named by the user, or standard input for '-'. Text is UTF-8, or what its byte-order mark declares. Any other
/// text is rejected, because replacing the invalid bytes would silently alter the submitted data.
/// </summary>
internal sealed class InputFile : IDisposable
{
    // Marks the position of invalid bytes. Unicode reserves this noncharacter for a program's internal use.
    private const char Invalid = '\uFDD0';

    private static readonly Encoding MarkingUtf8 = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{Invalid}"));

    private readonly StreamReader _reader;
    private readonly string _name;
    private int _line;

    private InputFile(Stream stream, string name)
    {
        _reader = new StreamReader(stream, MarkingUtf8);
        _name = name;
    }

    /// <param name="environment">Provides standard input.</param>
    /// <param name="file">A path, or '-'.</param>
    /// <param name="option">The option's name, for the error message if the file cannot be read.</param>
    public static InputFile Open(CliEnvironment environment, string file, string option) =>
        new(OpenStream(environment, file, option), NameOf(file));

    /// <summary>The whole file as text.</summary>
    public static string ReadText(CliEnvironment environment, string file, string option)
    {
        using var input = new InputFile(new MemoryStream(ReadBytes(environment, file, option)), NameOf(file));
        return input.Check(input._reader.ReadToEnd(), firstLine: 1);
    }

    /// <summary>Reads a secret from a file, without the trailing newline.</summary>
    public static string ReadSecret(CliEnvironment environment, FileInfo file, Option option) =>
        ReadText(environment, file.FullName, option.Name).Trim();

    /// <summary>The whole file as bytes.</summary>
    public static byte[] ReadBytes(CliEnvironment environment, string file, string option)
    {
        using var stream = OpenStream(environment, file, option);
        try
        {
            using var bytes = new MemoryStream();
            stream.CopyTo(bytes);
            return bytes.ToArray();
        }
        catch (IOException error)
        {
            throw new UsageException($"{option}: {error.Message}", error);
        }
    }

    /// <summary>The file's name in messages.</summary>
    public static string NameOf(string file) => file == "-" ? "standard input" : file;

    /// <summary>The next line; null at the end.</summary>
    public async ValueTask<string?> ReadLineAsync(CancellationToken stop) =>
        await _reader.ReadLineAsync(stop) is { } line ? Check(line, ++_line) : null;

    public void Dispose() => _reader.Dispose();

    private static Stream OpenStream(CliEnvironment environment, string file, string option)
    {
        try
        {
            return file == "-" ? environment.In : File.OpenRead(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{option}: {error.Message}", error);
        }
    }

    // No text has a NUL character, but UTF-16 without a byte-order mark is full of them.
    private string Check(string text, int firstLine)
    {
        var at = text.AsSpan().IndexOfAny(Invalid, '\0');
        if (at < 0)
        {
            return text;
        }

        var before = text.AsSpan(0, at);
        throw new UsageException(
            $"{_name}, line {firstLine + before.Count('\n')}, column {at - before.LastIndexOf('\n')}: this is not "
            + "UTF-8 text. Save it as UTF-8.");
    }
}
