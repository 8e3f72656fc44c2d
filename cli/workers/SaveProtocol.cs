using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// The exchange between <c>job save</c> and its worker, one per connection. The request is a
/// <see cref="V1.SaveStateRequest"/> after its length, so that a killed sender never saves half a request. The response
/// is the exit code, the reason and the message, separated by spaces.
/// </summary>
internal static class SaveProtocol
{
    /// <summary>The outcome of a save after which the command must exit.</summary>
    public static ErrorReport Stop { get; } = new(
        ExitCodes.JobStopping,
        "JOB_STOPPING",
        "The job was cancelled, timed out or lost its lease, or its worker is stopping. Exit with a nonzero code.");

    public static ErrorReport Invalid(string message) => new(ExitCodes.Rejected, ErrorReasons.InvalidField, message);

    /// <summary>Asks the worker to save. Returns null if the command may continue.</summary>
    /// <exception cref="SocketException">No worker listens at the path.</exception>
    public static async Task<ErrorReport?> SendAsync(string path, V1.SaveStateRequest request, CancellationToken stop)
    {
        var body = request.ToByteArray();
        if (body.Length > ushort.MaxValue)
        {
            return Invalid($"The state is {request.State.Length} bytes, at most 4 KiB. Save a reference instead.");
        }

        var length = new byte[sizeof(ushort)];
        BinaryPrimitives.WriteUInt16LittleEndian(length, (ushort)body.Length);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), stop);
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        try
        {
            await stream.WriteAsync(length, stop);
            await stream.WriteAsync(body, stop);
            return (await reader.ReadToEndAsync(stop)).Split(' ', 3) switch
            {
                ["0"] => null,
                ["1", var reason, var message] => new ErrorReport(ExitCodes.Rejected, reason, message),
                _ => Stop,
            };
        }
        catch (IOException)
        {
            return Stop;
        }
    }

    /// <summary>Reads one request, and responds with the outcome of <paramref name="save"/>.</summary>
    public static async Task AnswerAsync(
        Socket connection, Func<V1.SaveStateRequest, Task<ErrorReport?>> save, CancellationToken stop)
    {
        await using var stream = new NetworkStream(connection);
        try
        {
            var length = new byte[sizeof(ushort)];
            await stream.ReadExactlyAsync(length, stop);
            var body = new byte[BinaryPrimitives.ReadUInt16LittleEndian(length)];
            await stream.ReadExactlyAsync(body, stop);
            var report = await save(V1.SaveStateRequest.Parser.ParseFrom(body));
            var response = report is null ? "0" : $"{report.ExitCode} {report.Reason} {report.Message}";
            await stream.WriteAsync(Encoding.UTF8.GetBytes(response), stop);
        }
        catch (IOException)
        {
            // The sender was killed or its request is malformed, so nothing waits for a response.
        }
    }
}
