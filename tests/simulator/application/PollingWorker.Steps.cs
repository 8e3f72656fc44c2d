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
/// Steps and children. Unlike the client libraries, this worker also sends requests for a lost lease, and submits each
/// child in a request of its own.
/// </content>
internal sealed partial class PollingWorker
{
    private sealed class ScriptedLease(PollingWorker worker, LeasedJob job) : IScriptedLease
    {
        private readonly Dictionary<string, Step> _steps = [];
        private bool _isLoaded = !job.HasSaved;
        private long _saveNumber = job.SaveNumber;
        private string _step = "";

        public ReadOnlyMemory<byte> Payload => job.Payload.Memory;

        public string? Cursor =>
            Saved is { Value.IsEmpty: false } step ? JsonSerializer.Deserialize<string>(step.Value.Span) : null;

        private Step? Saved => _steps.GetValueOrDefault(_step);

        public async Task<string> StepAsync(string name, Func<Task<string>> step) =>
            (await RunOnceAsync(name, async () => await SaveAsync(NewSave(StepState.StepFinished, await step()))))!;

        public Task SleepAsync(string name, TimeSpan duration) => RunOnceAsync(
            name, () => SaveAsync(new(NewSave(StepState.StepFinished)) { Sleep = Duration.FromTimeSpan(duration) }));

        public Task<string?> WaitForSignalAsync(string name, TimeSpan timeout) => RunOnceAsync(name, () => SaveAsync(
            new(NewSave(StepState.StepWaiting)) { Signal = new() { Timeout = Duration.FromTimeSpan(timeout) } }));

        public Task SaveCursorAsync(string cursor) => SaveAsync(NewSave(StepState.StepStarted, cursor));

        public Task WaitForAsync(string[] jobs, TimeSpan timeout) => Saved?.State == StepState.StepWaiting
            ? Task.CompletedTask
            : SaveAsync(new(NewSave(StepState.StepWaiting))
            {
                Wait = new() { Jobs = { jobs }, Timeout = Duration.FromTimeSpan(timeout) },
            });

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

        // Returns the step's value.
        private async Task<string?> RunOnceAsync(string name, Func<Task> finish)
        {
            for (var list = new ListStepsRequest { Lease = job.Lease }; !_isLoaded; _isLoaded = list.FirstIndex == 0)
            {
                var page = await CallAsync((node, stop) => node.ListStepsAsync(list, cancellationToken: stop));
                page.Steps.ToList().ForEach(step => _steps[step.Name] = step);
                list.FirstIndex = page.NextIndex;
            }

            _step = name;
            await (Saved?.State == StepState.StepFinished ? Task.CompletedTask : finish());
            return Cursor;
        }

        private SaveStepRequest NewSave(StepState state, string? value = null) => new()
        {
            Lease = job.Lease,
            Number = ++_saveNumber,
            Step = new()
            {
                Name = _step,
                State = state,
                Value = ByteString.CopyFromUtf8(value is null ? "" : $"\"{value}\""),
            },
        };

        private async Task SaveAsync(SaveStepRequest request)
        {
            var response = await CallAsync((node, token) => node.SaveStepAsync(request, cancellationToken: token));
            _steps[_step] = response.Step ?? request.Step;
            if (response.Suspended)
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
