using System.Text.Json.Nodes;
using JobPlace = Sched.Tests.Integration.Options.EntryPoint<Sched.Sdk.JobRequest>;
using JobRow = Sched.Tests.Integration.Options.OptionCase<Sched.Sdk.JobRequest>;

namespace Sched.Tests.Integration.Options;

/// <summary>The Node client APIs that accept job options. One process submits all test cases.</summary>
internal static class ClientEntryPoints
{
    private const string Rejected = "rejected";

    // The options that cannot be set on a job that calls a function. Its payload is built from the function's
    // arguments.
    private static readonly string[] NotOfFunction = ["payload"];

    public static JobPlace[] All { get; } =
    [
        Node("submit", "sched.submit(type, payload, rest)"),
        Node("sched.job", "sched.job(type, fields, () => {}).later()") with { Rejects = NotOfFunction },
        Node("later", "sched.job(type, {}, () => {}).later(null, fields)") with { Rejects = NotOfFunction },
        Node("addToBatch", """sched.addToBatch("open", [member]).then(() => "open/" + member.id)"""),
    ];

    /// <param name="name">The entry point's name.</param>
    /// <param name="submit">An expression that submits a job and returns its id.</param>
    private static JobPlace Node(string name, string submit) => Script(
        $"Node: {name}", (context, jobs) => context.NodeAsync(
            $$"""
            import { Sched } from "./schedclient.js";
            for (const [number, job] of JSON.parse(process.argv[1]).entries()) {
              const [sched, member, { type, ...fields }] = [new Sched(), { id: `${number}`, ...job }, job];
              const { payload, ...rest } = fields;
              try {
                console.log(await {{submit}});
              } catch (error) {
                if (!(error instanceof TypeError) && error.reason !== "INVALID_FIELD") throw error;
                console.log("{{Rejected}}");
              }
            }
            """,
            jobs));

    private static JobPlace Script(string name, Func<OptionFixture, string, Task<string[]>> run) =>
        new(name, JobPlace.InJson, async (OptionFixture context, JobRow[] rows) =>
        {
            var ids = await run(context, new JsonArray([.. rows.Select(JobOptionCases.ToJob)]).ToJsonString());
            return await Task.WhenAll(ids.Select(async id => id == Rejected ? null : await context.ReadJobAsync(id)));
        });
}
