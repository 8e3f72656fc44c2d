using Grpc.Core;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Why a call or an item was rejected.</summary>
/// <param name="Code">The status code.</param>
/// <param name="Reason">The error reason.</param>
/// <param name="Message">The human-readable message.</param>
/// <param name="Facts">The metadata.</param>
/// <param name="Field">The paths of the invalid fields.</param>
internal sealed record Rejection(
    StatusCode Code, string Reason, string Message, IReadOnlyDictionary<string, string> Facts, string Field)
{
    public static Rejection Of(RpcException error)
    {
        var answer = ErrorTrailer.Read(error);
        Assert.True(answer is not null, $"{error.StatusCode} without details: {error.Status.Detail}");
        return Of(answer);
    }

    public static Rejection Of(ItemError error) => new(
        (StatusCode)error.Code, error.Reason, error.Message, error.Metadata.AsReadOnly(),
        string.Join(' ', error.Fields.Select(static field => field.Path)));

    /// <summary>Awaits a call that must be rejected.</summary>
    public static async Task<Rejection> OfAsync<T>(Task<T> call) =>
        Of(await Assert.ThrowsAsync<RpcException>(() => call));

    /// <summary>
    /// Awaits the rejection of a request that may be too large. Retries if the client sees only a stream reset, which
    /// can happen when the server responds while the client is still writing.
    /// </summary>
    public static async Task<Rejection> OfAsync<T>(Func<Task<T>> call)
    {
        const int MaxTries = 5;
        for (var tries = 1; ; tries++)
        {
            var error = await Assert.ThrowsAsync<RpcException>(call);
            if (error.Trailers.Count > 0 || tries == MaxTries)
            {
                return Of(error);
            }
        }
    }
}
