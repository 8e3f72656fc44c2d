using System.CommandLine;
using System.Globalization;
using System.Net;

namespace Sched.Server.Commands;

/// <summary>The ports that <c>schedd setup</c> configures.</summary>
internal sealed record SetupPorts(int Api, int Raft, int Peer, int Http)
{
    public static SetupPorts Usual { get; } = new(7070, 7071, 7072, 7073);

    public static Option[] NewOptions() =>
    [
        Arguments.NewOption("api-port", "PORT", $"The port for clients and workers. Default {Usual.Api}."),
        Arguments.NewOption("raft-port", "PORT", $"The port for the replicated log. Default {Usual.Raft}."),
        Arguments.NewOption("peer-port", "PORT", $"The port for peer RPCs. Default {Usual.Peer}."),
        Arguments.NewOption("http-port", "PORT", $"The port for health checks and metrics. Default {Usual.Http}."),
    ];

    /// <exception cref="InvalidDataException">A port is invalid, or two listeners share one.</exception>
    public static SetupPorts Read(ParseResult parsed)
    {
        (string Option, int Port)[] ports =
        [
            Of("api-port", Usual.Api), Of("raft-port", Usual.Raft), Of("peer-port", Usual.Peer),
            Of("http-port", Usual.Http),
        ];
        var shared = ports.GroupBy(static each => each.Port, static each => each.Option)
            .FirstOrDefault(static options => options.Count() > 1);
        return shared is null
            ? new SetupPorts(ports[0].Port, ports[1].Port, ports[2].Port, ports[3].Port)
            : throw new InvalidDataException(
                $"{string.Join(" and ", shared)} share the port {shared.Key}. Give each listener its own port.");

        (string, int) Of(string name, int usual) => ($"--{name}", Arguments.ValueOf(parsed, name) is not { } text
            ? usual
            : Parse(text) ?? throw new InvalidDataException(
                $"--{name}: '{text}' is not a port from 1 to {IPEndPoint.MaxPort}."));
    }

    /// <summary>Returns null if the text is not a port.</summary>
    public static int? Parse(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;
}
