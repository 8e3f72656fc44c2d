using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>
/// Makes a job that cannot be parsed fail alone in a request for several jobs. Only the job's ID remains, so the
/// leader rejects it and its dependents like any invalid job. The response then gets the parse error at that position.
/// </summary>
internal sealed class MalformedJobs
{
    // Each error costs time and memory, so a request with more fails as a whole.
    private const int MaxFieldErrors = 2_000;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = Nesting.MaxLevels };

    private readonly List<(int Position, JobSpec Parsed, JsonFieldException Error)> _errors = [];

    /// <summary>Builds a request from the body, without its malformed jobs if there are any.</summary>
    /// <exception cref="JsonFieldException">The request fails as a whole.</exception>
    public IMessage CreateRequest(
        HttpRoute route, IReadOnlyDictionary<string, string> path, IQueryCollection query, ReadOnlyMemory<byte> body)
    {
        try
        {
            return route.CreateRequest(path, query, body);
        }
        catch (JsonFieldException) when (route.RpcMethod.InputType == SubmitJobsRequest.Descriptor)
        {
            if (TryReplaceWithEmptyJobs(body) is var (replaced, jobCount)
                && route.CreateRequest(path, query, replaced) is SubmitJobsRequest request
                && request.Jobs.Count == jobCount)
            {
                foreach (var (position, job, _) in _errors)
                {
                    request.Jobs[position] = new() { Id = job.Id, Batch = job.Batch };
                }

                return request;
            }

            throw;
        }
    }

    /// <summary>Puts the parse errors into the response to the request.</summary>
    public void SetErrors(IMessage response)
    {
        foreach (var (position, _, error) in _errors)
        {
            ((SubmitJobsResponse)response).Results[position].Error = JsonCall.ToApiError(error).ToItemError();
        }
    }

    // Returns null if the request must fail as a whole.
    private (byte[] Body, int JobCount)? TryReplaceWithEmptyJobs(ReadOnlyMemory<byte> body)
    {
        body = body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        try
        {
            using var document = JsonDocument.Parse(body, Options);
            if (!document.RootElement.TryGetProperty("jobs", out var jobs)
                || jobs.GetArrayLength() is < 2 or > Engine.Limits.MaxJobsPerSubmit)
            {
                return null;
            }

            var (replaced, fieldErrors) = (body.ToArray(), 0);
            foreach (var (position, job) in jobs.EnumerateArray().Index())
            {
                var (path, parsed) = ($"jobs[{position}]", new JobSpec());
                if (TryRead(job, parsed, path) is not { } error)
                {
                    continue;
                }

                fieldErrors += error.All.Count;
                var json = JsonMarshal.GetRawUtf8Value(job);
                if (fieldErrors > MaxFieldErrors || IsIdUnreadable(job, parsed)
                    || !body.Span.Overlaps(json, out var offset))
                {
                    return null;
                }

                // Only the braces remain.
                replaced.AsSpan(offset + 1, json.Length - 2).Fill((byte)' ');
                _errors.Add((position, parsed, error));
            }

            return (replaced, jobs.GetArrayLength());
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The body is not a JSON object with a list of jobs.
            return null;
        }
    }

    // Reads the valid fields, and returns the error of the others.
    private static JsonFieldException? TryRead(JsonElement job, JobSpec parsed, string path)
    {
        try
        {
            JsonReader.Read(job, parsed, path);
            return null;
        }
        catch (JsonFieldException error)
        {
            return error;
        }
    }

    // Without its full ID, the job's dependents cannot be found. Also true if the job is not an object.
    private static bool IsIdUnreadable(JsonElement job, JobSpec parsed) =>
        job.ValueKind != JsonValueKind.Object || IsUnread(job, "id", parsed.Id) || IsUnread(job, "batch", parsed.Batch);

    // The field is malformed, or the reader gave up before it because of too many errors.
    private static bool IsUnread(JsonElement job, string field, string parsed) =>
        parsed.Length == 0 && job.TryGetProperty(field, out var value) && value.GetRawText() is not ("null" or "\"\"");
}
