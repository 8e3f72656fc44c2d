using Grpc.Core;
using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Workers;

/// <content>
/// Receives job output from workers. It does not run on the leader's scheduler, so that it cannot delay other requests.
/// </content>
internal sealed partial class WorkerEndpoint
{
    private const long OutputLengthWhenNotLeased = -1;

    public override async Task<SendOutputResponse> SendOutput(SendOutputRequest request, ServerCallContext context)
    {
        ApiErrors.ThrowIf(WorkerMapper.Validate(request));
        ApiErrors.ThrowIf(node.Runtime.IsLeading ? null : route.CreateNoLeaderError());
        var isLeased = CheckOutputLeases(request, RequestDefaults.NamespaceOrDefault(request.Namespace));
        var pieces = request.Pieces.Where((_, i) => isLeased[i]).ToArray();
        var lengths = new Queue<long>(await outputs.AppendAsync(pieces));
        return new SendOutputResponse
        {
            Lengths = { isLeased.Select(isMine => isMine ? lengths.Dequeue() : OutputLengthWhenNotLeased) },
        };
    }

    // Checks that the session holds each piece's lease, so that a worker cannot write to another worker's output.
    private bool[] CheckOutputLeases(SendOutputRequest request, string ns)
    {
        var session = node.Runtime.Workers.FindSessionNumber(request.Session);
        return node.Host.Read(engine => request.Pieces.Select(piece =>
            engine.Runs.FindStartedRun(piece.JobSeq) is { State: RunState.Leased } run
            && run.LeaseToken.Value == piece.FencingToken && run.SessionNumber == session
            && engine.Namespaces.GetName(engine.Queues.GetNamespaceNumber(run.QueueNumber)) == ns).ToArray());
    }
}
