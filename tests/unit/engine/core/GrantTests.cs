using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>How a grant divides a session's credit among its queues. The reference model does not check this.</summary>
public sealed class GrantTests
{
    [Fact]
    public void A_grant_serves_all_queues_of_its_session_equally()
    {
        using var engine = Bootstrapped("a", "b", "c");
        Submit(engine, ("a", 100), ("b", 100), ("c", 100));

        var perQueue = Grant(engine, window: 30);

        Assert.Equal([10, 10, 10], perQueue.Values);
    }

    [Fact]
    public void Credit_that_one_queue_does_not_use_goes_to_the_others()
    {
        using var engine = Bootstrapped("a", "b", "c");
        Submit(engine, ("a", 100), ("b", 2), ("c", 100));

        var perQueue = Grant(engine, window: 60);

        Assert.Equal(60, perQueue.Values.Sum());
        Assert.Equal(2, perQueue.Values.Min());
        Assert.InRange(perQueue.Values.Max(), 29, 39);
    }

    [Fact]
    public void Small_grants_alternate_between_queues()
    {
        using var engine = Bootstrapped("a", "b", "c");
        Submit(engine, ("a", 100), ("b", 100), ("c", 100));

        var queues = Enumerable.Range(1, 6).Select(window => Assert.Single(Grant(engine, window)).Key).ToList();

        Assert.Equal(3, queues.Take(3).Distinct().Count());
        Assert.Equal(queues.Take(3), queues.Skip(3));
    }

    [Fact]
    public void One_grant_is_at_most_one_frame()
    {
        using var engine = Bootstrapped("a");
        Submit(engine, ("a", 700));

        var granted = Enumerable.Range(0, 4).Select(_ => Grant(engine, window: 650).Values.Sum()).ToList();

        Assert.Equal([Limits.MaxRunsPerGrant, Limits.MaxRunsPerGrant, 650 - (2 * Limits.MaxRunsPerGrant), 0], granted);
    }

    [Fact]
    public void A_session_has_at_most_sixteen_queues()
    {
        using var engine = new ModelCheckedEngine();
        engine.Apply(0, ModelCheckedEngine.Genesis);
        string[] queues = [.. Enumerable.Range(0, Limits.MaxQueuesPerSession + 1).Select(i => $"queue-{i}")];

        Assert.Equal(ResultCode.TooManyQueues, engine.Apply(0, Open(queues))[0].Code);
        Assert.Equal(ResultCode.Done, engine.Apply(0, Open(queues[1..]))[0].Code);
    }

    private static ModelCheckedEngine Bootstrapped(params string[] queues)
    {
        var engine = new ModelCheckedEngine();
        engine.Apply(0, ModelCheckedEngine.Genesis, Open(queues));
        return engine;
    }

    private static OpenSession Open(string[] queues) => new(new SessionId(1, 1), "default", queues, 15_000, "worker");

    private static void Submit(ModelCheckedEngine engine, params (string Queue, int Count)[] jobs)
    {
        foreach (var (queue, count) in jobs)
        {
            engine.Apply(1_000, new SubmitJobs("default", [queue], [.. Enumerable.Repeat(new NewJob(), count)]));
        }
    }

    private static Dictionary<uint, int> Grant(ModelCheckedEngine engine, int window)
    {
        engine.Apply(1_000, new GrantLeases(1, window, window, 1L << 20));
        return engine.Effects.GrantedLeases
            .GroupBy(block => block.Queue)
            .ToDictionary(queue => queue.Key, queue => queue.Sum(block => block.Runs.Length));
    }
}
