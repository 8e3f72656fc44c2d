using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Sched.Sdk;
using Sched.Wire.Api.Json;

namespace Sched.Tests.BlackBox;

/// <summary>The .NET SDK. Calls for which it has its own rules use its methods, and the others its invoker.</summary>
internal sealed class SdkClient(string name, SchedClientOptions options) : IClient, IDisposable
{
    private static readonly Dictionary<string, Method<IMessage, IMessage>> Methods = V1.PublicCalls.All.ToDictionary(
        static method => method.Name,
        static method => new Method<IMessage, IMessage>(
            MethodType.Unary, method.Service.FullName, method.Name, MarshallerOf(method.InputType.Parser),
            MarshallerOf(method.OutputType.Parser)));

    private readonly SchedClient _client = new(options);

    public string Name => name;

    public int JobsToSplit => options.MaxJobsPerRequest + 1;

    /// <summary>A message in the JSON of the HTTP API.</summary>
    public static string JsonOf(IMessage message) =>
        Encoding.UTF8.GetString(JsonWriter.Write(message, withEmptyLists: false, isLine: true).Span).TrimEnd();

    public bool Supports(string method) => true;

    public async Task<Reply> CallAsync(string method, IMessage request)
    {
        try
        {
            var response = request switch
            {
                V1.SubmitJobsRequest submit when DeletionActor.ScratchNamespaceOf(submit) is null =>
                    await SubmitAsync(submit),
                V1.RequeueJobsRequest requeue => ResponseOf(
                    await _client.RequeueManyAsync(requeue.Ids, requeue.AllowDuplicateRun, requeue.StartOver)),
                V1.RescheduleJobsRequest change =>
                    ResponseOf(await _client.RescheduleManyAsync(change.Ids, change.Delay.ToTimeSpan())),
                _ => await _client.Invoker.AsyncUnaryCall(Methods[method], host: null, default, request),
            };
            return response is V1.ChangeSchedulesResponse { Results: [{ Error: { } error }] } && IsFull(error.Reason)
                ? default
                : new Reply(response);
        }
        catch (SchedException error)
        {
            return new Reply(null, error.IsTransient || IsFull(error.Reason) ? null : error.Reason);
        }
    }

    public void Dispose() => _client.Dispose();

    // A cluster that is out of space is treated as unavailable, so that the actors repeat the call.
    private static bool IsFull(string reason) => reason is ErrorReasons.DiskFull or ErrorReasons.LogFull;

    private static Marshaller<IMessage> MarshallerOf(MessageParser parser) =>
        Marshallers.Create(static message => message.ToByteArray(), parser.ParseFrom);

    private static V1.ChangeJobsResponse ResponseOf(IReadOnlyList<ChangeResult> results) => new()
    {
        Results =
        {
            results.Select(static result => result.Error switch
            {
                null => new V1.ChangeResult { Changed = new() { Id = result.Id } },
                { IsTransient: true } error => throw error,
                var error => new V1.ChangeResult { Error = new() { Reason = error.Reason } },
            }),
        },
    };

    private static V1.SubmitResult ResultOf(SubmittedJob? job, SchedException? error) =>
        job is not null ? new() { Submitted = new() { Duplicate = job.IsDuplicate, Revision = job.Revision } }
        : error!.IsTransient ? new()
        : new() { Error = new() { Reason = error.Reason } };

    // A single job takes another path through the SDK and the server than a list.
    private async Task<V1.SubmitJobsResponse> SubmitAsync(V1.SubmitJobsRequest submit)
    {
        JobRequest[] jobs = [.. submit.Jobs.Select(static job => JobRequest.FromJson(JsonOf(job)))];
        if (jobs is not [var only])
        {
            var results = await _client.TrySubmitManyAsync(jobs);
            return new() { Results = { results.Select(static result => ResultOf(result.Job, result.Error)) } };
        }

        try
        {
            return new() { Results = { ResultOf(await _client.SubmitAsync(only), null) } };
        }
        catch (SchedException error) when (!error.IsTransient)
        {
            return new() { Results = { ResultOf(null, error) } };
        }
    }
}
