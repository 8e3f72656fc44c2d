using Google.Protobuf.Collections;
using Grpc.Core;
using Sched.Server.Peers;
using Sched.V1;

namespace Sched.Server.Output;

/// <summary>Stores job output on this node and one other, and reads it back.</summary>
/// <param name="localStore">This node's output store; null in the simulator.</param>
/// <param name="peers">The other members.</param>
/// <param name="time">The clock.</param>
internal sealed class OutputReplicator(OutputStore? localStore, PeerTable peers, TimeProvider time)
{
    // The maximum number of concurrent copy requests to peers; further copies are dropped. A peer that missed output
    // receives it along with the next piece.
    private const int MaxConcurrentCopies = 64;

    // The maximum number of pieces per request, which limits a request to one megabyte.
    private const int MaxPiecesPerRequest = 16;

    private static readonly TimeSpan PeerRequestTimeout = TimeSpan.FromSeconds(2);

    private int _activeCopyCount;

    /// <summary>
    /// Stores the pieces locally and waits up to two seconds for one peer to store them too. For each piece, returns
    /// how much output this node now has for that lease.
    /// </summary>
    public async Task<long[]> AppendAsync(IReadOnlyList<OutputPiece> pieces)
    {
        if (localStore is null || pieces.Count == 0)
        {
            return OutputStore.GetLengthsAsIfStored(pieces);
        }

        var lengths = await localStore.AppendAsync(pieces);
        var copies = GetReachablePeers().Select(link => TryCopyToPeerAsync(link, localStore, pieces)).ToList();
        while (copies.Count > 0)
        {
            var completed = await Task.WhenAny(copies);
            if (await completed)
            {
                break;
            }

            copies.Remove(completed);
        }

        return lengths;
    }

    /// <summary>Reads the output at or after an offset; empty if there is no more.</summary>
    public async Task<GetOutputResponse> ReadAsync(long token, long offset, CancellationToken cancelled)
    {
        var piece =
            localStore is null ? new OutputPiece { Offset = offset } : await localStore.ReadAsync(token, offset);
        return localStore is null || !piece.Data.IsEmpty
            ? new GetOutputResponse { FencingToken = token, Offset = piece.Offset, Data = piece.Data }
            : await ReadFromPeersAsync(token, offset, cancelled);
    }

    // Reads output from the other members. This node may lack it if it became leader after the output was written.
    private async Task<GetOutputResponse> ReadFromPeersAsync(long token, long offset, CancellationToken cancelled)
    {
        var request = new GetOutputRequest { FencingToken = token, Offset = offset };
        foreach (var link in GetReachablePeers())
        {
            using var timeout = new CallTimeout(PeerRequestTimeout, time, cancelled);
            try
            {
                var found = await CreatePeerClient(link).ReadOutputAsync(request, cancellationToken: timeout.Token);
                if (!found.Data.IsEmpty)
                {
                    return found;
                }
            }
            catch (Exception e) when (e is RpcException or OperationCanceledException)
            {
                cancelled.ThrowIfCancellationRequested();
            }
        }

        return new GetOutputResponse { FencingToken = token, Offset = offset };
    }

    private IEnumerable<PeerLink> GetReachablePeers() => peers.PeerLinks.Where(static link => link.IsReachable);

    private static PeerService.PeerServiceClient CreatePeerClient(PeerLink link) => new(link.Invoker);

    // Returns false if the member did not receive everything.
    private async Task<bool> TryCopyToPeerAsync(PeerLink link, OutputStore store, IReadOnlyList<OutputPiece> pieces)
    {
        if (Interlocked.Increment(ref _activeCopyCount) > MaxConcurrentCopies)
        {
            Interlocked.Decrement(ref _activeCopyCount);
            return false;
        }

        using var timeout = new CallTimeout(PeerRequestTimeout, time, CancellationToken.None);
        try
        {
            while (pieces.Count > 0)
            {
                var request = new SendOutputRequest { Pieces = { pieces.Take(MaxPiecesPerRequest) } };
                var response = await CreatePeerClient(link).CopyOutputAsync(request, cancellationToken: timeout.Token);
                pieces =
                [
                    .. await FindMissingPiecesAsync(store, request.Pieces, response.Lengths),
                    .. pieces.Skip(MaxPiecesPerRequest),
                ];
            }

            return true;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            return false;
        }
        finally
        {
            Interlocked.Decrement(ref _activeCopyCount);
        }
    }

    // Finds the output that a member is missing, for example because it was unreachable earlier.
    private static async Task<List<OutputPiece>> FindMissingPiecesAsync(
        OutputStore store, IReadOnlyList<OutputPiece> sent, RepeatedField<long> lengths)
    {
        var missing = new List<OutputPiece>();
        foreach (var (piece, length) in sent.Zip(lengths))
        {
            if (length < piece.Offset + piece.Data.Length
                && await store.ReadAsync(piece.FencingToken, length) is { Data.IsEmpty: false } next)
            {
                missing.Add(next);
            }
        }

        return missing;
    }
}
