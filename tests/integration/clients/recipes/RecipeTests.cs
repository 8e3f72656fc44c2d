extern alias saas;

using System.Net;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Recipes;

/// <summary>The recipes of docs/develop/recipes.md, through the sample's HTTP endpoints.</summary>
public sealed class RecipeTests : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    private SaasApp _app = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private SchedTest Test => _app.Sched;

    public async ValueTask InitializeAsync() => _app = await SaasApp.StartAsync();

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    // Each script runs for its own user. A step sets (s) or cancels (c), and is rolled back if it is in upper case.
    // After a space, a day has passed and the outbox is empty.
    [Fact]
    public async Task A_reminder_follows_the_last_committed_operation()
    {
        (string Script, int[] Days)[] cases =
        [
            ("s", [3]), ("ss", [3]), ("s s", [4]), ("sc", []), ("s c", []), ("c", []), ("scs", [3]), ("s c s", [5]),
            ("S", []), ("s S", [3]), ("s C", [3]), ("s c S", []), ("S s", [4]), ("s   s", [3, 6]),
        ];
        var users = Array.ConvertAll(cases, static _ => Guid.NewGuid());

        for (var day = 0; day < 8; day++)
        {
            foreach (var (user, (script, _)) in users.Zip(cases))
            {
                foreach (var step in script.Split(' ').ElementAtOrDefault(day) ?? "")
                {
                    await ChangeCartAsync(user, step);
                }
            }

            await Test.AdvanceAsync(Day);
        }

        Assert.All(users.Zip(cases), each => Assert.Equal(
            each.Second.Days.Select(static day => day * Day),
            _app.CallsTo("mail").Where(call => call.Request == $"reminder for {each.First}").Select(call => call.At)));
    }

    [Fact]
    public async Task A_digest_has_its_users_local_date_and_follows_daylight_saving_time()
    {
        await _app.PostAsync("/users", new { Mail = "aiko", Zone = "Asia/Tokyo" });
        await _app.PostAsync("/users", new { Mail = "ben", Zone = "America/New_York" }, tenant: "globex");

        await Test.AdvanceAsync(2 * Day);

        // In Tokyo, 08:00 is on the previous UTC day. New York's clocks move forward on March 14.
        Assert.Equal(
            [
                (1, "globex", "digest of 2027-03-12 to ben"), (11, "acme", "digest of 2027-03-13 to aiko"),
                (25, "globex", "digest of 2027-03-13 to ben"), (35, "acme", "digest of 2027-03-14 to aiko"),
                (48.0, "globex", "digest of 2027-03-14 to ben"),
            ],
            _app.CallsTo("mail").Select(static call => (call.At.TotalHours, call.Tenant, call.Request)));
    }

    [Fact]
    public async Task A_digest_moves_stops_and_resumes_with_its_user_and_an_unknown_zone_changes_nothing()
    {
        var id = await _app.PostAsync("/users", new { Mail = "aiko", Zone = "Asia/Tokyo" });
        await Test.AdvanceAsync(Day);
        await _app.PostAsync("/users", new { id, Mail = "aiko2", Zone = "UTC" });
        using var typo = await _app.SendAsync(HttpMethod.Post, "/users", new { id, Mail = "x", Zone = "Asia/Tokio" });
        await Test.AdvanceAsync(Day);
        await _app.PostAsync("/users", new { id, Mail = "aiko2" });
        await Test.AdvanceAsync(Day);
        await _app.PostAsync("/users", new { id, Mail = "aiko3", Zone = "UTC" });
        await Test.AdvanceAsync(Day);

        Assert.False(typo.IsSuccessStatusCode);
        Assert.Equal(
            [
                (11.0, "digest of 2027-03-13 to aiko"), (44, "digest of 2027-03-14 to aiko2"),
                (92, "digest of 2027-03-16 to aiko3"),
            ],
            _app.CallsTo("mail").Select(static call => (call.At.TotalHours, call.Request)));
    }

    [Fact]
    public async Task Each_tenants_calls_are_half_a_second_apart_whatever_the_other_tenants_backlog()
    {
        await _app.PostAsync("/crm/sync", Enumerable.Range(1, 8), tenant: "acme");
        await Test.AdvanceAsync(1_200 * Millisecond);
        await _app.PostAsync("/crm/sync", Enumerable.Range(1, 3), tenant: "globex");
        await Test.AdvanceAsync(TimeSpan.FromMinutes(1));

        var times = _app.CallsTo("crm").ToLookup(static call => call.Tenant, static call => call.At.TotalMilliseconds);
        Assert.Equal([0, 500, 1_000, 1_500, 2_000, 2_500, 3_000, 3_500], times["acme"]);
        Assert.Equal([1_200, 1_700, 2_200], times["globex"]);
    }

    [Fact]
    public async Task An_import_streams_its_progress_retries_a_row_and_reports_bad_rows_once()
    {
        _app.OnCall = static call => call is { Request: "Ben <ben@example.org>", At.Ticks: 0 }
            ? throw new IOException("The service is down.")
            : Task.CompletedTask;
        var name = await _app.PostAsync(
            "/imports?to=boss", "Anna,anna@example.org\r\nno mail\r\n\r\nBen,ben@example.org\r\na,b,c\r\n");

        var bad = await Assert.ThrowsAsync<SchedAssertionException>(Test.RunDueAsync);
        using var response = await _app.SendAsync(HttpMethod.Get, $"/imports/{name}");
        await using var updates = SaasApp.EventsOf<ImportUpdate>(response).GetAsyncEnumerator(Cancelled);
        Assert.True(await updates.MoveNextAsync());
        Assert.Equal(new ImportUpdate(Jobs: 4, Succeeded: 1, Failed: 2), updates.Current);
        Assert.Empty(_app.CallsTo("mail"));

        await Test.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(new ImportUpdate(Jobs: 4, Succeeded: 2, Failed: 2), await LastAsync(updates));
        Assert.Equal([($"{name}/2", 1), ($"{name}/5", 1)], bad.Jobs.Select(job => (job.Id, job.Attempts)).Order());
        Assert.Equal(["acme", "acme"], _app.CallsTo("contacts").Select(static call => call.Tenant));
        Assert.Equal(
            [("acme", "2 bad rows to boss")], _app.CallsTo("mail").Select(call => (call.Tenant, call.Request)));
    }

    [Fact]
    public async Task An_empty_import_is_reported()
    {
        await _app.PostAsync("/imports?to=boss", "\n");
        await Test.RunDueAsync();

        Assert.Equal("0 bad rows to boss", Assert.Single(_app.CallsTo("mail")).Request);
    }

    [Fact]
    public async Task An_order_ships_only_if_a_webhook_arrives_before_the_timeout()
    {
        var orders = new List<string>();
        while (orders.Count < 6)
        {
            orders.Add(await _app.PostAsync("/orders?mail=anna"));
        }

        var (early, twice, last, at, late, never) = (orders[0], orders[1], orders[2], orders[3], orders[4], orders[5]);
        await PayAsync(early); // Its timeout is still in the outbox.
        await Test.AdvanceAsync(TimeSpan.FromHours(1));
        await PayAsync(twice, twice);
        await Test.AdvanceAsync(TimeSpan.FromHours(23) - Millisecond);
        await PayAsync(last);
        await Test.RunDueAsync();
        Assert.Equal(["shipped", "shipped", "shipped", "unpaid"], await StatusesAsync(early, twice, last, at));
        Assert.Equal(3, (await Test.ListEnqueuedAsync<saas::Settle>()).Count(static each => !each.Job.IsFinished));

        await Test.AdvanceAsync(Millisecond);
        await PayAsync(at);
        await Test.AdvanceAsync(TimeSpan.FromHours(1));
        await PayAsync(late, twice, $"{Guid.NewGuid()}");
        await Test.AdvanceAsync(Day);

        Assert.Equal(
            ["shipped", "shipped", "shipped", "expired", "expired", "expired"],
            await StatusesAsync(early, twice, last, at, late, never));
        Assert.Equal((6, 6), (_app.CallsTo("mail").Length, _app.CallsTo("payments").Length));
    }

    [Fact]
    public async Task An_order_that_is_rolled_back_leaves_no_job()
    {
        _app.FailNextCommit();
        using var response = await _app.SendAsync(HttpMethod.Post, "/orders?mail=anna");

        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        Assert.Equal(0, await _app.QueryAsync(static db => db.Orders.CountAsync(Cancelled)));
        await Test.AssertNotEnqueuedAsync<saas::Confirm>();
        await Test.AssertNotEnqueuedAsync<saas::Charge>();
        await Test.AssertNotEnqueuedAsync<saas::Settle>();
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_large_document_outlasts_its_dead_job_and_is_deleted_after_thirty_days()
    {
        var text = new string('ж', 300_000);
        _app.OnCall = static call => call.At < Day ? throw new JobFailedException("No index.") : Task.CompletedTask;
        await _app.PostAsync("/documents", text);
        var dead = await Assert.ThrowsAsync<SchedAssertionException>(Test.RunDueAsync);

        await Test.AdvanceAsync(13 * Day);
        await _app.PostAsync("/documents", "recent");
        await Test.Services.GetRequiredService<SchedClient>().RequeueAsync(
            Assert.Single(dead.Jobs).Id, cancellationToken: Cancelled);
        await Test.AdvanceAsync(17 * Day);
        Assert.Equal(2, await _app.QueryAsync(static db => db.Blobs.CountAsync(Cancelled)));
        await Test.AdvanceAsync(Day);

        Assert.Equal(
            ["recent", text], _app.CallsTo("search").Select(call => call.Request).OrderBy(each => each.Length));
        Assert.Equal("recent", (await _app.QueryAsync(static db => db.Blobs.SingleAsync(Cancelled))).Text);
    }

    [Fact]
    public async Task A_quote_streams_its_progress_and_repeated_requests_share_one_run()
    {
        var (path, stock) = ($"/quotes/{Guid.NewGuid()}", new TaskCompletionSource());
        _app.OnCall = call => call.Request == "item 2" ? stock.Task : Task.CompletedTask;
        var price = _app.PostAsync(path, new { Items = 2 });
        using var response = await _app.SendAsync(HttpMethod.Post, $"{path}/progress", new { Items = 2 });
        await using var updates = SaasApp.EventsOf<QuoteUpdate>(response).GetAsyncEnumerator(Cancelled);
        do
        {
            Assert.True(await updates.MoveNextAsync());
        }
        while (updates.Current.Progress?.Percent != 50);
        Assert.False(price.IsCompleted);

        stock.SetResult();

        Assert.True((await LastAsync(updates)).IsFinished);
        Assert.All(
            [await price, await _app.PostAsync(path, new { Items = 2 })],
            static body => Assert.Equal("""{"total":14}""", body));
        await Test.RunDueAsync();
        Assert.Equal(2, _app.CallsTo("stock").Length);
    }

    [Fact]
    public async Task A_quote_whose_job_dies_ends_its_request()
    {
        _app.OnCall = static _ => throw new JobFailedException("Out of stock.");

        using var response = await _app.SendAsync(HttpMethod.Post, $"/quotes/{Guid.NewGuid()}", new { Items = 1 });

        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        var dead = await Assert.ThrowsAsync<SchedAssertionException>(Test.RunDueAsync);
        Assert.Equal("quote", Assert.Single(dead.Jobs).Type);
    }

    [Fact]
    public async Task Strict_mode_reports_once_that_the_cluster_rejected_an_outbox_operation()
    {
        await using var scope = Test.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<saas::Db>();
        scope.ServiceProvider.GetRequiredService<IJobClient>().In(db).PutSchedule(
            "digest", new() { Cron = ["0 8 * * *"], Calendar = "missing-calendar" }, new saas::Digest("aiko"));
        await db.SaveChangesAsync(Cancelled);

        var rejected = await Assert.ThrowsAsync<SchedAssertionException>(Test.RunDueAsync);

        Assert.Contains("'digest'", rejected.Message, StringComparison.Ordinal);
        await Test.RunDueAsync();
    }

    private static async Task<T> LastAsync<T>(IAsyncEnumerator<T> updates)
    {
        var last = updates.Current;
        while (await updates.MoveNextAsync())
        {
            last = updates.Current;
        }

        return last;
    }

    private async Task ChangeCartAsync(Guid user, char step)
    {
        if (char.IsUpper(step))
        {
            _app.FailNextCommit();
        }

        using var response = await _app.SendAsync(
            step is 's' or 'S' ? HttpMethod.Post : HttpMethod.Delete, $"/users/{user}/cart");
        Assert.Equal(char.IsLower(step), response.IsSuccessStatusCode);
    }

    private async Task PayAsync(params string[] orders)
    {
        foreach (var order in orders)
        {
            await _app.PostAsync($"/webhooks/paid/{order}");
        }
    }

    private async Task<IEnumerable<string>> StatusesAsync(params string[] orders)
    {
        var all = await _app.QueryAsync(static db => db.Orders.ToDictionaryAsync(order => $"{order.Id}", Cancelled));
        return orders.Select(order => all[order].Status);
    }

    private sealed record ImportUpdate(int Jobs, int Succeeded, int Failed);

    private sealed record QuoteUpdate(bool IsFinished, JobProgress? Progress);
}
