using Grpc.Core;
using Sched.Engine;

namespace Sched.Server.Requests;

/// <summary>
/// Whether payloads and results are removed from a request's response. Authorization sets it from the caller's role,
/// and a later step changes it if it knows more, such as who owns the job.
/// </summary>
internal sealed class ResponseRedaction
{
    public bool IsEnabled { get; set; }

    /// <summary>Returns the request's redaction. It has no effect if the request names no namespace.</summary>
    public static ResponseRedaction FromContext(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<ResponseRedaction>() ?? new ResponseRedaction();

    /// <summary>For a response about one job: a caller may read the contents of its own job.</summary>
    public static void DisableForJobOwner(ServerCallContext context, in JobRecord job)
    {
        var redaction = FromContext(context);
        redaction.IsEnabled = redaction.IsEnabled && !Caller.FromContext(context).IsOwner(in job);
    }
}
