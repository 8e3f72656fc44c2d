using System.CommandLine;
using Google.Protobuf;

namespace Sched.Cli.Jobs;

/// <summary><c>job signal</c>: sends a signal to a job.</summary>
internal static class SignalCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var id = new Argument<string>("id") { Description = "The job ID." };
        var name = new Argument<string>("name") { Description = "The name that the job's handler waits for." };
        var value = new Argument<string?>("value")
        {
            Description = "JSON or plain text, up to 256 KiB, or '-' for standard input. Default: true.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("signal", "Sends a signal to a job that waits for it, or will.") { id, name, value };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var request = new V1.SignalJobRequest
            {
                Namespace = context.RequestedNamespace,
                Id = parsed.GetValue(id),
                Name = parsed.GetValue(name),
                Value = Read(environment, parsed.GetValue(value)),
            };
            var response = await context.CallAsync(context.Jobs.SignalJobAsync(request, cancellationToken: stop));
            context.Printer.Result(
                new() { ["id"] = request.Id, ["name"] = request.Name, ["duplicate"] = response.Duplicate },
                PlainText.Line(response.Duplicate
                    ? $"Job '{request.Id}' already had the signal '{request.Name}'."
                    : $"Sent the signal '{request.Name}' to job '{request.Id}'."));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static ByteString Read(CliEnvironment environment, string? value)
    {
        try
        {
            return value is null
                ? ByteString.Empty
                : ByteString.CopyFrom(
                    SignalText.ToJson(value == "-" ? InputFile.ReadText(environment, value, "value") : value));
        }
        catch (FormatException error)
        {
            throw new UsageException(error.Message);
        }
    }
}
