using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Server.Telemetry;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>Counts the jobs that clients submit to this node, by their outcome.</summary>
internal sealed class SubmissionCounter : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var jobs = request switch
        {
            SubmitJobRequest or SetJobByUniqueKeyRequest => 1,
            SubmitJobsRequest many => many.Block?.Lengths.Count ?? many.Jobs.Count,
            _ => 0,
        };
        return jobs == 0 || RequestClass.IsFromPeer(context)
            ? continuation(request, context)
            : CountOutcomesAsync(continuation(request, context), jobs);
    }

    private static async Task<TResponse> CountOutcomesAsync<TResponse>(Task<TResponse> call, int jobs)
    {
        var (accepted, duplicate) = (0, 0);
        try
        {
            var response = await call;
            (accepted, duplicate) = response switch
            {
                SubmitJobResponse one => (1, IsDuplicate(one) ? 1 : 0),
                SubmitJobsResponse { BlockResult: null, Results: var results } => (
                    results.Count(static result => result.Submitted is not null),
                    results.Count(static result => IsDuplicate(result.Submitted))),
                _ => (jobs, 0),
            };
            return response;
        }
        finally
        {
            RequestMetrics.RecordSubmittedJobs(accepted - duplicate, duplicate, jobs - accepted);
        }
    }

    private static bool IsDuplicate(SubmitJobResponse? job) =>
        job is { Duplicate: true } or { Existing: true } or { Superseded: true };
}
