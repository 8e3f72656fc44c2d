using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>The RPCs that pause and resume queues.</summary>
internal sealed partial class QueueEndpoint
{
    public override Task<PutQueueResponse> PauseQueue(PauseQueueRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateName("name", request.Name)
                | PauseRequests.Validate(request.Note, request.Until, request.Duration, request.Source));
            var endMs = await PauseRequests.GetEndMsAsync(
                node, request.Until, request.Duration, context.CancellationToken);
            return await SetQueuePauseAsync(request, endMs, request.Note, context);
        });

    public override Task<PutQueueResponse> ResumeQueue(PauseQueueRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateName("name", request.Name)
                | FieldValidator.ValidateText("note", request.Note, FieldRanges.PauseQueueRequest.NoteLength)
                | PolicyValidator.ValidateEnum("source", request.Source)
                | (request.EndCase == PauseQueueRequest.EndOneofCase.None
                    ? null
                    : InvalidField(
                        request.Until is null ? "duration" : "until", "to resume later, pass it to PauseQueue.")));
            return SetQueuePauseAsync(request, endMs: 0, note: "", context);
        });

    private async Task<PutQueueResponse> SetQueuePauseAsync(
        PauseQueueRequest request, long endMs, string note, ServerCallContext context)
    {
        var (ns, name) = (RequestDefaults.NamespaceOrDefault(request.Namespace), request.Name);
        var source = PauseRequests.AuthorizeSource(request.Source, Caller.FromContext(context), ns);

        // Only the PauseQueue command works at every feature level.
        Command pause = source == Engine.PauseSource.Operator && (endMs is 0 or PauseMapper.NoEndMs)
            ? new PauseQueue(ns, name, endMs > 0) { Note = note }
            : new SetPause(ns, name, "", source, endMs) { Note = note };
        var response = await ProposeQueueChangeAsync(pause, ns, name, context);
        response.Pauses.Add(node.Host.Read(engine => QueueIdResolver.Find(engine, ns, name) is { } queue
            ? PauseMapper.ListPauses(engine, queue, key: "")
            : []));
        return response;
    }
}
