using Google.Protobuf;

namespace Sched.Tests.Simulator.Actors;

/// <summary>What a scripted handler can do with its lease. A rejected save or child throws an exception.</summary>
internal interface IScriptedLease
{
    ReadOnlyMemory<byte> Payload { get; }

    ReadOnlyMemory<byte> SavedState { get; }

    Task SaveAsync(byte[] state);

    Task<(string Id, bool IsDuplicate)> SubmitChildAsync(string name, ByteString payload);

    /// <summary>Ends the lease. This may throw, if that is how the worker learns of it.</summary>
    Task SuspendAsync(byte[] state, IReadOnlyList<string> jobs, TimeSpan timeout);
}
