using System.Runtime.CompilerServices;
using DotNext.IO.Log;
using DotNext.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using Sched.Raft;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>Detects a DotNext upgrade that changes the non-public members that Sched uses.</summary>
public sealed class DotNextAdapterTests
{
    private const string Adapter = "raft/DotNextAdapter.cs";
    private const string Advice = $"This version of DotNext is incompatible. Update {Adapter}.";

    [Fact]
    public void The_timeout_fields_exist_and_the_log_interface_can_be_implemented()
    {
        var error = Record.Exception(
            static () => RuntimeHelpers.RunClassConstructor(typeof(DotNextAdapter).TypeHandle));

        Assert.True(error is null, $"{Advice} {error?.GetBaseException().Message}");
    }

    [Fact]
    public void The_log_reader_of_a_leader_exposes_its_peer()
    {
        var contract = typeof(ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>>);
        var readers = typeof(RaftCluster).Assembly.GetTypes().Where(type => type.GetInterfaces().Contains(contract));

        var exposesPeer = readers.Any(
            static type => type.IsAssignableTo(typeof(IPeer)) || DotNextAdapter.FindPeerField(type) is not null);

        Assert.True(exposesPeer, $"{Advice} No log reader has the field that holds its peer.");
    }

    [Fact]
    public void Only_the_adapter_accesses_non_public_members() => Assert.Equal(
        [Adapter],
        from path in Repository.Files(".cs")
        where path.StartsWith("raft/", StringComparison.Ordinal)
        let text = File.ReadAllText(Repository.Absolute(path))
        where text.Contains("System.Reflection", StringComparison.Ordinal)
            || text.Contains("UnsafeAccessor", StringComparison.Ordinal)
        select path);
}
