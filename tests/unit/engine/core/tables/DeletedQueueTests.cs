using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Deleted queues are released when their retention ends, even if no queue is ever created again.</summary>
public sealed class DeletedQueueTests
{
    [Fact]
    public void The_slot_of_a_deleted_namespace_is_released_as_time_advances()
    {
        using var cluster = new NearLimitEngine();
        for (var i = 1; i < Limits.MaxNamespaces; i++)
        {
            cluster.Apply(new PutNamespace($"n{i}", null));
        }

        cluster.Apply(new PutQueue("n1", "q", RunPolicy.Default), new DeleteNamespace("n1"));
        Assert.Equal(ResultCode.TooManyNamespaces, cluster.Apply(new PutNamespace("new", null)).Code);

        cluster.ClockMs = Limits.MinRetentionMs;
        cluster.Apply(new AdvanceTime(cluster.ClockMs));

        Assert.Equal(ResultCode.Done, cluster.Apply(new PutNamespace("new", null)).Code);
    }
}
