using Grpc.Core;

namespace Sched.Server.Requests;

/// <summary>Transport-level stream operations that gRPC does not expose.</summary>
internal static class Streams
{
    /// <summary>The time that a client has to read each part of a backup, whose destination may be slow.</summary>
    public static readonly TimeSpan BackupSendTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Cancels a pending read.</summary>
    public static void CancelRead(ServerCallContext context) =>
        context.GetHttpContext().Request.BodyReader.CancelPendingRead();

    /// <summary>Aborts the stream. Data that was not read is lost.</summary>
    public static void Abort(ServerCallContext context) => context.GetHttpContext().Abort();
}
