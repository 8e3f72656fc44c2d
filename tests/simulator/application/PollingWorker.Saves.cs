using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.Tests.Simulator.Actors;

/// <content>Saves, children and suspensions. Unlike the SDK, this worker also sends them for a lost lease.</content>
internal sealed partial class PollingWorker
{
    private Task<(SaveStateResponse? Response, string? Rejection)> SendAsync(SaveStateRequest request) =>
        CallAsync((node, token) => Workers(node).SaveStateAsync(request, cancellationToken: token), CallTimeout);

    private Task<(SubmitJobsResponse? Response, string? Rejection)> SendAsync(SubmitJobsRequest request) => CallAsync(
        (node, token) => new JobService.JobServiceClient(node).SubmitJobsAsync(request, cancellationToken: token),
        CallTimeout);

    private sealed class ScriptedLease(PollingWorker worker, LeasedJob job) : IScriptedLease
    {
        private long _saveNumber = job.SaveNumber;

        public ReadOnlyMemory<byte> Payload => job.Payload.Memory;

        public ReadOnlyMemory<byte> SavedState => job.SavedState.Memory;

        public async Task SaveAsync(byte[] state)
        {
            if (await SaveAsync(state, wait: null) is not { Cancelling: false })
            {
                throw new OperationCanceledException();
            }
        }

        public async Task<(string Id, bool IsDuplicate)> SubmitChildAsync(string name, ByteString payload)
        {
            var child = new JobSpec
            {
                Id = name,
                ParentLease = job.Lease,
                Type = Script.Type,
                Queue = Queues.Plain,
                Payload = payload,
            };
            var reply = await worker.RetryAsync(() => worker.SendAsync(new SubmitJobsRequest { Jobs = { child } }));
            return reply.Response?.Results[0].Submitted is { } submitted
                ? (submitted.Id, submitted.Duplicate)
                : throw new OperationCanceledException();
        }

        public async Task SuspendAsync(byte[] state, IReadOnlyList<string> jobs, TimeSpan timeout)
        {
            var wait = new Suspension { Jobs = { jobs }, Timeout = Duration.FromTimeSpan(timeout) };
            if (await SaveAsync(state, wait) is null)
            {
                await worker.AckAsync(new AckLeaseRequest { Lease = job.Lease, Retry = "Not suspended." });
            }
        }

        // Returns null for a rejection.
        private async Task<SaveStateResponse?> SaveAsync(byte[] state, Suspension? wait)
        {
            var request = new SaveStateRequest
            {
                Lease = job.Lease,
                Number = ++_saveNumber,
                State = ByteString.CopyFrom(state),
                Wait = wait,
            };
            return (await worker.RetryAsync(() => worker.SendAsync(request))).Response;
        }
    }
}
