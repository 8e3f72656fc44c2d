using Google.Protobuf;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// The <c>Idempotency-Key</c> header, which HTTP libraries send to make their automatic retries safe. A request with
/// the header is either safe to repeat, or rejected.
/// </summary>
internal static class IdempotencyKey
{
    private const string Header = "Idempotency-Key";
    private const string IdFieldName = "id";

    /// <summary>Derives the IDs that a request lacks from its header if it has one, or else from its number.</summary>
    public static void Apply(HttpRequest http, HttpRoute route, IMessage request, long number)
    {
        var values = http.Headers[Header];
        if (values.Count == 0)
        {
            // The client libraries retry every submission, even one that an application has written by hand.
            if (request is SubmitJobRequest or SubmitJobsRequest or SetJobByUniqueKeyRequest && number > 0)
            {
                DeriveIds(route, request, $"request-{number}");
            }

            return;
        }

        var key = values.ToString().Trim('"');
        if (values.Count > 1 || key.Length == 0)
        {
            throw ApiErrors.InvalidField(Header, "it is empty or repeated. Send exactly one key.").ToException();
        }

        if (RpcOptions.Find(route.RpcPath)?.IsSafeToRepeat(request) == false)
        {
            throw ApiErrors.InvalidField(
                Header, $"{route.RpcMethod.Name} cannot recognize a retry. Remove the header.").ToException();
        }

        DeriveIds(route, request, key);
    }

    private static void DeriveIds(HttpRoute route, IMessage request, string key)
    {
        if (request is SubmitJobsRequest many)
        {
            foreach (var (position, job) in many.Jobs.Index())
            {
                SetIdIfEmpty(job, $"{key}.{position}");
            }
        }
        else if (route.BodyField is "" or "*")
        {
            SetIdIfEmpty(request, key);
        }
        else if (request.Descriptor.FindFieldByName(route.BodyField).Accessor.GetValue(request) is IMessage body)
        {
            SetIdIfEmpty(body, key);
        }
    }

    private static void SetIdIfEmpty(IMessage message, string id)
    {
        if (message.Descriptor.FindFieldByName(IdFieldName)?.Accessor is { } accessor
            && accessor.GetValue(message) is "")
        {
            accessor.SetValue(message, id);
        }
    }
}
