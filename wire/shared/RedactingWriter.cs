using System.Text;

namespace Sched;

/// <summary>A program's error output, without the API tokens that a user has typed in the wrong place.</summary>
/// <param name="output">Receives the text. It is not disposed.</param>
public sealed class RedactingWriter(TextWriter output) : TextWriter(output.FormatProvider)
{
    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => output.Write(value);

    public override void Write(string? value) => output.Write(SecretText.RedactTokens(value ?? ""));

    public override void WriteLine(string? value) => output.WriteLine(SecretText.RedactTokens(value ?? ""));

    public override Task WriteAsync(string? value) => output.WriteAsync(SecretText.RedactTokens(value ?? ""));

    public override Task WriteLineAsync(string? value) => output.WriteLineAsync(SecretText.RedactTokens(value ?? ""));

    public override void Flush() => output.Flush();
}
