using Grpc.Core;
using Microsoft.Data.Sqlite;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Hosting;

/// <content>The order of a unique key's operations, if some of them have no version.</content>
public sealed partial class OutboxTests
{
    // A bar is the start of one of the relay's transactions. A job that may have been discarded must leave the table
    // before the next operation is sent, or a crash would repeat it afterwards.
    [Theory]
    [InlineData("cancel reject", "| cancel reject")]
    [InlineData("cancel existing", "| cancel existing")]
    [InlineData("reject cancel", "| reject | cancel")]
    [InlineData("reject set", "| reject | set")]
    [InlineData("set reject", "| set reject")]
    [InlineData("reject existing cancel", "| reject+existing | cancel")]
    [InlineData("cancel set reject", "| cancel | set reject")]
    public void The_operations_of_a_unique_key_are_sent_in_order(string operations, string expected)
    {
        var requests = new List<string>();
        using var shop = new FakeApplication(new JobCatalog(), null, sched => sched.Outbox = _ =>
        {
            requests.Add("|");
            return new SqliteConnection(_database);
        });
        CommitOnKey(shop, operations);
        requests = ServeKey(shop);

        while (Count("sched_outbox") > 0)
        {
            Assert.NotEqual(0, Relay(shop));
        }

        Assert.Equal(expected, string.Join(' ', requests));
    }

    [Theory]
    [InlineData("reject", "cancel")]
    [InlineData("reject", "set")]
    [InlineData("cancel", "reject")]
    [InlineData("set", "reject")]
    [InlineData("existing", "reject")]
    public void An_operation_waits_for_an_earlier_one_of_its_unique_key_in_another_page(string first, string second)
    {
        using var shop = Start();
        CommitOnKey(shop, first);
        Commit(shop, static jobs => jobs.EnqueueMany(Enumerable.Repeat(new OrderPlaced(0), 300)));
        CommitOnKey(shop, second);
        var requests = ServeKey(shop, first, StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded);

        Relay(shop);

        Assert.Equal([first], requests.Distinct());
        requests = ServeKey(shop);
        Relay(shop);
        Assert.Equal($"{first}+{second}", string.Join('+', requests));
    }

    [Theory]
    [InlineData("reject", "cancel", "reject cancel", "")]
    [InlineData("reject", "set", "reject set", "")]
    [InlineData("cancel", "reject", "cancel", "cancel reject")]
    public void A_restart_does_not_repeat_a_rejected_operation_after_a_later_one(
        string first, string second, string before, string after)
    {
        using var shop = Start();
        CommitOnKey(shop, $"{first} {second}");
        var requests = ServeKey(shop, first, StatusCode.PermissionDenied, ErrorReasons.PermissionDenied);
        Relay(shop);
        Relay(shop);
        Assert.Equal(before, string.Join(' ', requests));

        using var next = Start();
        requests = ServeKey(next);
        Relay(next);

        Assert.Equal((after, 0), (string.Join(' ', requests), Count("sched_outbox")));
    }

    [Fact]
    public void A_job_that_an_older_application_has_stored_without_a_key_hash_is_ordered_too()
    {
        using var shop = Start();
        CommitOnKey(shop, "cancel reject");
        Run("UPDATE sched_outbox SET key_hash = NULL WHERE version = 0");
        var requests = ServeKey(shop);

        Relay(shop);

        Assert.Equal(["cancel", "reject"], requests);
    }

    [Fact]
    public void A_job_with_a_unique_key_but_no_version_gets_no_header()
    {
        using var shop = Start();
        CommitOnKey(shop, "reject");

        Assert.Empty(RelayOne(shop).Headers);
    }

    // Commits each of the named operations on one unique key. A job's ID is its operation's name.
    private void CommitOnKey(FakeApplication shop, string operations)
    {
        foreach (var name in operations.Split(' '))
        {
            var onConflict = name switch
            {
                "set" => UniqueConflict.Latest,
                "existing" => UniqueConflict.ReturnExisting,
                _ => UniqueConflict.Reject,
            };
            Commit(shop, name == "cancel"
                ? static jobs => jobs.CancelByUniqueKey("u")
                : jobs => jobs.Enqueue(
                    new OrderPlaced(1), new() { Id = name, UniqueKey = "u", OnConflict = onConflict }));
        }
    }

    // Accepts all operations but one. The returned list receives the names of each request's operations on the key.
    private List<string> ServeKey(
        FakeApplication shop, string failing = "", StatusCode code = default, string reason = "")
    {
        var requests = new List<string>();
        shop.Cluster.Serve = call =>
        {
            if (call.Request<object>() is not V1.SubmitJobsRequest request)
            {
                requests.Add("cancel");
                return failing == "cancel" ? throw FakeCluster.Error(code, reason) : new V1.CancelByUniqueKeyResponse();
            }

            if (request.Jobs.Where(static job => job.Unique is not null).ToList() is [_, ..] jobs)
            {
                requests.Add(string.Join('+', jobs.Select(static job => job.Id)));
            }

            var response = Accept(call);
            foreach (var result in response.Results.Where(each => each.Submitted.Id == failing))
            {
                result.Error = new V1.ItemError { Code = (int)code, Reason = reason };
            }

            return response;
        };
        return requests;
    }
}
