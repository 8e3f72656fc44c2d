using System.Globalization;
using System.Text.Json.Nodes;

namespace Sched.Cli.Queues;

/// <summary>
/// Prints the result of <c>queue put</c>, <c>queue pause</c>, <c>queue resume</c> and <c>namespace put</c>.
/// </summary>
internal static class PutResultPrinter
{
    public static void Print(Printer printer, string name, long revision) =>
        printer.Result(
            new JsonObject { ["name"] = name, ["revision"] = revision },
            ("name", name), ("revision", revision.ToString(CultureInfo.InvariantCulture)));

    public static void Print(Printer printer, string name, V1.PutQueueResponse response) =>
        printer.Result(
            new JsonObject
            {
                ["name"] = name,
                ["revision"] = response.Revision,
                ["pauses"] = new JsonArray([.. response.Pauses.Select(JsonFields.Of)]),
            },
            ("name", name),
            ("revision", response.Revision.ToString(CultureInfo.InvariantCulture)),
            ("paused", PauseText.Lines(response.Pauses)));
}
