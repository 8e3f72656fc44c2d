using System.CommandLine;
using System.Globalization;
using System.Net;

namespace Sched.Server.Commands;

/// <summary>The ports that <c>schedd setup</c> configures.</summary>
internal sealed record SetupPorts(int Api, int Raft, int Peer, int Http)
{
    public static SetupPorts Default { get; } = new(7070, 7071, 7072, 7073);

    public static Option[] CreateCliOptions() =>
    [
        Arguments.CreateOption("api-port", "PORT", $"The port for clients and workers. Default {Default.Api}."),
        Arguments.CreateOption("raft-port", "PORT", $"The port for the replicated log. Default {Default.Raft}."),
        Arguments.CreateOption("peer-port", "PORT", $"The port for peer RPCs. Default {Default.Peer}."),
        Arguments.CreateOption("http-port", "PORT", $"The port for health checks and metrics. Default {Default.Http}."),
    ];

    /// <exception cref="InvalidDataException">A port is invalid, or two listeners share one.</exception>
    public static SetupPorts FromArguments(ParseResult parsed)
    {
        (string Option, int Port)[] ports =
        [
            Of("api-port", Default.Api), Of("raft-port", Default.Raft), Of("peer-port", Default.Peer),
            Of("http-port", Default.Http),
        ];
        var shared = ports.GroupBy(static each => each.Port, static each => each.Option)
            .FirstOrDefault(static options => options.Count() > 1);
        return shared is null
            ? new SetupPorts(ports[0].Port, ports[1].Port, ports[2].Port, ports[3].Port)
            : throw new InvalidDataException(
                $"{string.Join(" and ", shared)} share the port {shared.Key}. Give each listener its own port.");

        (string, int) Of(string name, int defaultPort) =>
            ($"--{name}", Arguments.GetLastValue(parsed, name) is not { } text
                ? defaultPort
                : ParsePort(text) ?? throw new InvalidDataException(
                    $"--{name}: '{text}' is not a port from 1 to {IPEndPoint.MaxPort}."));
    }

    /// <summary>Returns null if the text is not a port.</summary>
    public static int? ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;
}
