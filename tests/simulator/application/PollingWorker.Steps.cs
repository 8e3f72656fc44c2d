using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.Tests.Simulator.Actors;

/// <content>
/// Steps and children, with the same saved state as the client libraries. Unlike those, this worker also sends requests
/// for a lost lease, and submits each child in a request of its own.
/// </content>
internal sealed partial class PollingWorker
{
    // Each step is its name, its status, and its value or cursor if it has one.
    private sealed record SavedSteps(List<string[]> Steps);

    private sealed class ScriptedLease(PollingWorker worker, LeasedJob job) : IScriptedLease
    {
        private readonly SavedSteps _state = job.SavedState.IsEmpty
            ? new SavedSteps([])
            : JsonSerializer.Deserialize<SavedSteps>(job.SavedState.Span, JsonSerializerOptions.Web)!;

        private long _saveNumber = job.SaveNumber;
        private string _step = "";

        public ReadOnlyMemory<byte> Payload => job.Payload.Memory;

        public string? Cursor => Saved?.ElementAtOrDefault(2);

        private string[]? Saved => _state.Steps.Find(step => step[0] == _step);

        public async Task<string> StepAsync(string name, Func<Task<string>> step)
        {
            _step = name;
            if (Saved is not [_, "done", var value])
            {
                value = await step();
                await SaveAsync([name, "done", value]);
            }

            return value;
        }

        public Task SaveCursorAsync(string cursor) => SaveAsync([_step, "started", cursor]);

        public Task WaitForAsync(string[] jobs, TimeSpan timeout) => Saved is [_, "waiting"]
            ? Task.CompletedTask
            : SaveAsync([_step, "waiting"], new() { Jobs = { jobs }, Timeout = Duration.FromTimeSpan(timeout) });

        public async Task<string?[]?> RunChildrenAsync(string name, Stage group, bool catches)
        {
            var jobs = Array.ConvertAll(group.Children!, child => new JobSpec
            {
                Type = Script.Type,
                Queue = Queues.Plain,
                Payload = child.ToPayload(),
                Delay = group.Ms > 0 ? JobGenerator.Ms(group.Ms) : null,
            });
            var call = new RunChildrenRequest { Lease = job.Lease, Name = name, Count = jobs.Length };
            call.Hash = HashOf(jobs);
            await SubmitAsync(call, jobs);
            var results = new List<string?>();
            while (results.Count < jobs.Length)
            {
                var list = new ListChildOutcomesRequest { Lease = job.Lease, Name = name, FirstIndex = results.Count };
                var page = await CallAsync((node, stop) => node.ListChildOutcomesAsync(list, cancellationToken: stop));
                results.AddRange(page.Outcomes.Select(static each => each.Status == TargetStatus.TargetSucceeded
                    ? JsonSerializer.Deserialize<string>(each.Result.Span)
                    : null));
            }

            if (catches || !results.Contains(null))
            {
                return [.. results];
            }

            await SendAsync(new(call) { Uncaught = true });
            return null;
        }

        private static ByteString HashOf(JobSpec[] jobs)
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var (length, type) = (new byte[sizeof(int)], ByteString.CopyFromUtf8(Script.Type));
            foreach (var part in jobs.SelectMany(job => new[] { type, job.Payload }))
            {
                BinaryPrimitives.WriteInt32BigEndian(length, part.Length);
                hash.AppendData(length);
                hash.AppendData(part.Span);
            }

            return ByteString.CopyFrom(hash.GetHashAndReset());
        }

        // Returns only if the group has finished.
        private async Task SubmitAsync(RunChildrenRequest call, JobSpec[] jobs)
        {
            var response = await SendAsync(call);
            var quotaBytes = response.State == ChildrenState.ChildrenNew
                ? (await SendAsync(new(call) { Jobs = { jobs }, ValidateOnly = true })).QuotaBytes
                : 0;
            while (response.State is ChildrenState.ChildrenNew or ChildrenState.ChildrenIncomplete)
            {
                var i = response.NextIndex;
                response = await SendAsync(new(call) { FirstIndex = i, Jobs = { jobs[i] }, QuotaBytes = quotaBytes });
            }

            if (response.State != ChildrenState.ChildrenFinished)
            {
                throw new Sdk.JobSuspendedException(job.Id);
            }
        }

        private async Task SaveAsync(string[] step, Suspension? wait = null)
        {
            _state.Steps.RemoveAll(each => each[0] == step[0]);
            _state.Steps.Add(step);
            var request = new SaveStateRequest
            {
                Lease = job.Lease,
                Number = ++_saveNumber,
                State = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(_state, JsonSerializerOptions.Web)),
                Wait = wait,
            };
            var response = await CallAsync((node, token) => node.SaveStateAsync(request, cancellationToken: token));
            if (wait is not null || response.WaitsForCapacity)
            {
                throw new Sdk.JobSuspendedException(job.Id);
            }

            if (response.Cancelling)
            {
                throw new OperationCanceledException();
            }
        }

        private Task<RunChildrenResponse> SendAsync(RunChildrenRequest request) =>
            CallAsync((node, token) => node.RunChildrenAsync(request, cancellationToken: token));

        private async Task<T> CallAsync<T>(
            Func<WorkerService.WorkerServiceClient, CancellationToken, AsyncUnaryCall<T>> start)
            where T : class
        {
            var (response, rejection) = await worker.RetryAsync(
                () => worker.CallAsync((node, token) => start(Workers(node), token), CallTimeout));
            return response ?? throw (rejection == Sdk.ErrorReasons.LeaseLost
                ? new OperationCanceledException()
                : new Sdk.SchedException(Sdk.ErrorCode.FailedPrecondition, rejection!, rejection!));
        }
    }
}
