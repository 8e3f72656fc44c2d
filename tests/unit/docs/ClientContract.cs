using System.Text.RegularExpressions;
using Sched.Server.Http;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Tests.Docs;

/// <summary>Generates the routes, reasons and limits for the clients that have no protobuf descriptors.</summary>
internal static partial class ClientContract
{
    private static readonly (string Name, IEnumerable<string> Items)[] Lists =
    [
        ("NON_IDEMPOTENT_ROUTES", HttpRoute.AllRoutes
            .Where(static route => !RpcOptions.Find(RpcOptions.PathOf(route.RpcMethod))!.IsIdempotent)
            .Select(static route => $"{route.HttpVerb} {PathField().Replace(route.PathTemplate, "[^/]+")}")
            .Order(StringComparer.Ordinal)),
        ("NOT_APPLIED_REASONS",
            Contract.Reasons.Where(static reason => reason.IsNotApplied).Select(static reason => reason.Name)),
    ];

    // Only the limits that these clients apply themselves. The cluster checks all others.
    private static readonly (string Name, long Value)[] Limits =
    [
        ("MAX_ACKS_PER_REQUEST", Contract.RangesOf("AckLeasesRequest.acks").Length!.Value.Max),
        ("MAX_CALLS_PER_REQUEST", Contract.RangesOf("MulticallRequest.calls").Length!.Value.Max),
        ("MAX_CONTINUATIONS", Nesting.MaxFollowUps),
        ("MAX_HEADERS", Contract.RangesOf("JobSpec.headers").Length!.Value.Max),
        ("MAX_HEADER_BYTES", Contract.RangesOf("JobSpec.headers").TotalBytes!.Value.Max),
        ("MAX_JOBS_PER_POLL", Contract.RangesOf("PollJobsRequest.max").Number!.Value.Max),
        ("MAX_JOBS_PER_REQUEST", Contract.RangesOf("SubmitJobsRequest.jobs").Length!.Value.Max),
        ("MAX_KEYS_PER_PAGE", Contract.RangesOf("ListKeysRequest.page_size").Number!.Value.Max),
        ("MAX_PAYLOAD_BYTES", Contract.RangesOf("JobSpec.payload").Length!.Value.Max),
        ("MAX_PROGRESS_NOTE_CHARS", Contract.RangesOf("JobProgress.note").Length!.Value.Max),
        ("MAX_RESULT_BYTES", Sched.Engine.Limits.MaxResultBytes),
        ("MAX_SESSION_TTL_MS", Contract.RangesOf("PollJobsRequest.session_ttl").Duration!.Value.MaxMs),
        ("MIN_SESSION_TTL_MS", Contract.RangesOf("PollJobsRequest.session_ttl").Duration!.Value.MinMs),
    ];

    public static string GeneratePython() => Contract.Lines(
    [
        .. Contract.Header("#"),
        .. Limits.Select(static limit => $"{limit.Name} = {Contract.Literal(limit.Value)}"),
        .. Lists.SelectMany(static list =>
            (string[])["", $"{list.Name} = (", .. list.Items.Select(static item => $"    \"{item}\","), ")"]),
        "",
        "RETRYABLE_BY_REASON = {",
        .. Contract.Reasons.Select(static reason => $"    \"{reason.Name}\": {reason.IsRetryable},"),
        "}",
    ]);

    public static string GenerateTypeScript() => Contract.Lines(
    [
        .. Contract.Header("//"),
        .. Limits.Select(static limit => $"export const {limit.Name} = {Contract.Literal(limit.Value)};"),
        .. Lists.SelectMany(static list => (string[])
        [
            "", "// biome-ignore format: Generated.", $"export const {list.Name} = [",
            .. list.Items.Select(static item => $"  \"{item}\","), "];",
        ]),
        "",
        "export const RETRYABLE_BY_REASON: ReadonlyMap<string, boolean> = new Map([",
        .. Contract.Reasons.Select(static reason => $"  [\"{reason.Name}\", {Contract.Literal(reason.IsRetryable)}],"),
        "]);",
    ]);

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex PathField();
}
