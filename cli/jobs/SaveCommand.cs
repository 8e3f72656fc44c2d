using System.CommandLine;
using System.Net.Sockets;
using Google.Protobuf;
using Sched.Cli.Workers;

namespace Sched.Cli.Jobs;

/// <summary><c>job save</c>: a command of <c>worker run</c> saves its job's state through its worker.</summary>
internal static class SaveCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var value = new Argument<string?>("state")
        {
            Description = "The state, up to 4 KiB, or '-' for standard input. Default with --step: empty.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var step = new Option<string?>("--step") { Description = "The name of the current step.", HelpName = "NAME" };
        var command = new Command("save", "In a command of 'worker run': saves state for the job's later attempts.")
        {
            value, step,
        };
        command.SetAction(async (parsed, stop) =>
        {
            var request = Read(environment, parsed.GetValue(value), parsed.GetValue(step));
            var report = await SendAsync(environment, request, stop);
            return report?.Write(environment.Error, parsed.GetValue(globals.Output) == OutputFormat.Json)
                ?? ExitCodes.Ok;
        });
        return command;
    }

    private static V1.SaveStateRequest Read(CliEnvironment environment, string? value, string? step) => new()
    {
        Step = step ?? "",
        State = value switch
        {
            null when step is null => throw new UsageException("The state is missing. Specify it, or use --step."),
            null => ByteString.Empty,
            "-" => ByteString.CopyFrom(InputFile.ReadBytes(environment, value, "state")),
            _ => ByteString.CopyFromUtf8(value),
        },
    };

    private static async Task<ErrorReport?> SendAsync(
        CliEnvironment environment, V1.SaveStateRequest request, CancellationToken stop)
    {
        var path = environment.Variable("SCHED_STATE_SOCKET") ?? throw new UsageException(
            "SCHED_STATE_SOCKET is not set. Run 'job save' in a command that 'schedctl worker run' has started.");
        try
        {
            return await SaveProtocol.SendAsync(path, request, stop);
        }
        catch (Exception error) when (error is SocketException or ArgumentException or PlatformNotSupportedException)
        {
            return new ErrorReport(
                ExitCodes.Rejected,
                "NO_WORKER",
                $"Cannot connect to the worker at '{path}', so nothing was saved. Check that the job is still running, "
                + "and that the worker's TMPDIR is at most 60 characters long.");
        }
    }
}
