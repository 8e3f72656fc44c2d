using System.Net;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Sched.Raft;
using Sched.V1;

namespace Sched.Server.Peers;

/// <summary>Downloads the files of another node's checkpoint from its peer listener.</summary>
internal sealed class PeerCheckpointSource(PeerTls? tls) : ICheckpointSource
{
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> DownloadFileAsync(
        string address,
        long checkpointIndex,
        string path,
        long offset,
        long length,
        [EnumeratorCancellation] CancellationToken token)
    {
        // Send the request even if the file is fully downloaded, because requests keep the other node from deleting the
        // checkpoint.
        using var channel = PeerChannel.Open(IPEndPoint.Parse(address), tls);
        var request = new ReadFileRequest { Checkpoint = checkpointIndex, Path = path, Offset = offset };
        using var call = new PeerService.PeerServiceClient(channel).ReadFile(request, cancellationToken: token);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(token))
        {
            yield return chunk.Data.Memory;
        }
    }
}
