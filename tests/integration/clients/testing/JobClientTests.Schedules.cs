using Microsoft.Extensions.DependencyInjection;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <content>A schedule per customer.</content>
public sealed partial class JobClientTests
{
    private static readonly ScheduleTimes Yearly = new() { Cron = ["0 8 1 1 *"], TimeZone = "Asia/Tokyo" };

    private ScheduleClient Schedules => _sched.Services.GetRequiredService<SchedClient>().Schedules;

    [Theory]
    [InlineData(true, null, ScheduleState.Paused)]
    [InlineData(false, null, ScheduleState.Active)]
    [InlineData(true, false, ScheduleState.Active)]
    [InlineData(false, true, ScheduleState.Paused)]
    public async Task A_put_changes_the_state_only_if_it_sets_paused(bool first, bool? second, ScheduleState state)
    {
        await PutAsync("s", new() { Paused = first });

        await PutAsync("s", second is { } paused ? new() { Paused = paused } : null);

        Assert.Equal(state, (await _sched.AssertScheduledAsync("s")).State);
    }

    [Fact]
    public async Task A_put_that_only_pauses_is_a_change_also_in_a_dry_run()
    {
        await PutAsync("s");
        var paused = (await Jobs.GetScheduleAsync("s", Cancelled)).Request with { Paused = true };

        Assert.False((await Schedules.PutManyAsync([paused], validateOnly: true, Cancelled))[0].IsUnchanged);
        Assert.Equal(ScheduleState.Active, (await _sched.AssertScheduledAsync("s")).State);
        Assert.False((await Schedules.PutAsync(paused, Cancelled)).IsUnchanged);
        Assert.True((await Schedules.PutAsync(paused, Cancelled)).IsUnchanged);
    }

    // The same version is that of a retry whose first attempt stored only the definition.
    [Theory]
    [InlineData(4, ScheduleState.Active)]
    [InlineData(5, ScheduleState.Paused)]
    [InlineData(6, ScheduleState.Paused)]
    public async Task A_put_with_a_lower_version_does_not_pause(long version, ScheduleState state)
    {
        await PutAsync("s", new() { Version = 5 });

        await PutAsync("s", new() { Version = version, Paused = true });

        Assert.Equal(state, (await _sched.AssertScheduledAsync("s")).State);
    }

    [Fact]
    public async Task An_indexed_list_follows_puts_and_deletes()
    {
        await PutAsync("a-moved", new() { Key = "a" });
        await PutAsync("a-deleted", new() { Key = "a" });
        await PutAsync("a-kept", new() { Key = "a", Queue = "other" });
        await PutAsync("ab", new() { Key = "ab" });
        Assert.Equal(["a-deleted", "a-kept", "a-moved"], await ListAsync(new() { Key = "a" }));

        await Jobs.DeleteScheduleAsync("a-deleted", Cancelled);
        await PutAsync("a-moved", new() { Key = "b" });
        Assert.Equal(["a-kept"], await ListAsync(new() { Key = "a" }));
        await PutAsync("b-new", new() { Key = "b" });

        Assert.Equal(["a-moved", "b-new"], await ListAsync(new() { Key = "b" }));
        Assert.Equal(["a-kept", "a-moved"], await ListAsync(new() { NamePrefix = "a-" }));
        Assert.Equal(["a-moved"], await ListAsync(new() { NamePrefix = "a-", Key = "b" }));
        Assert.Empty(await ListAsync(new() { NamePrefix = "A-" }));
        Assert.Throws<ArgumentException>(static () => new ScheduleFilter { Key = "" });
    }

    [Fact]
    public async Task One_customers_schedules_come_in_one_page_and_a_broad_prefix_in_several()
    {
        await Schedules.PutManyAsync(
            [
                .. Enumerable.Range(0, 2_500).Select(static i => new ScheduleRequest
                {
                    Name = $"c{i % 1_000}-{i}",
                    Times = new() { Manual = true },
                    Job = new() { Type = "t", Key = $"c{i % 1_000}" },
                    Labels = new Dictionary<string, string> { ["plan"] = "pro", ["customer"] = $"c{i % 1_000}" },
                }),
            ],
            cancellationToken: Cancelled);
        var api = new V1.ScheduleService.ScheduleServiceClient(
            _sched.Services.GetRequiredService<SchedClient>().Invoker);

        V1.ListSchedulesRequest[] filters =
        [
            new() { Key = "c7" },
            new() { NamePrefix = "c7-" },
            new() { Labels = { ["plan"] = "pro", ["customer"] = "c7" } },
        ];
        foreach (var filter in filters)
        {
            var page = await api.ListSchedulesAsync(filter, cancellationToken: Cancelled);
            Assert.Equal(["c7-7", "c7-1007", "c7-2007"], page.Schedules.Select(static each => each.Spec.Name));
            Assert.Empty(page.NextPageToken);
        }

        var all = await ListAsync(new() { NamePrefix = "c" });
        Assert.Equal((2_500, 2_500), (all.Count, all.Distinct().Count()));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    public async Task A_uuid_is_an_idempotency_key_whatever_the_length_of_the_name(int length)
    {
        var (name, id) = (new string('n', length), "6f9619ff-8b86-d011-b42d-00c04fc964ff");
        await PutAsync(name, new() { Policy = new() { Overlap = Overlap.AllowAll } });

        var first = await Jobs.TriggerScheduleAsync(name, id, Cancelled);
        var again = await Jobs.TriggerScheduleAsync(name, id, Cancelled);
        var other = await Jobs.TriggerScheduleAsync(name, id[..^1] + "0", Cancelled);
        var backfill = await Jobs.BackfillScheduleAsync(name, _sched.Now - Day, _sched.Now, id, 1, Cancelled);

        Assert.Equal((first.Id, true, false), (again.Id, again.IsDuplicate, other.IsDuplicate));
        Assert.Equal(first.Id, (await Jobs.GetAsync(first.Id, Cancelled)).Id);
        Assert.True((await Jobs.GetScheduleAsync(backfill, Cancelled)).IsBackfill);
    }

    [Fact]
    public async Task A_preview_has_the_times_of_the_stored_schedule_and_rejects_a_missing_calendar()
    {
        var times = Yearly with { Cron = ["H H 1 1 *"] };

        var preview = await Jobs.PreviewScheduleAsync(times, "s", Cancelled);
        await _sched.AssertNotScheduledAsync("s");
        await Jobs.PutScheduleAsync("s", times, new Quote(7), Cancelled);

        var stored = await _sched.AssertScheduledAsync("s");
        Assert.Equal(stored.Description, preview.Description);
        Assert.Equal(stored.Next, preview.Next);
        var error = await Assert.ThrowsAsync<SchedException>(
            () => Jobs.PreviewScheduleAsync(Yearly with { Calendar = "missing" }, cancellationToken: Cancelled));
        Assert.Equal(ErrorReasons.CalendarNotFound, error.Reason);
    }

    [Fact]
    public async Task An_assertion_on_a_schedule_checks_its_name_and_its_type()
    {
        await PutAsync("s");

        Assert.Equal(new Quote(7), (await _sched.AssertScheduledAsync<Quote>("s")).Message);
        await Assert.ThrowsAsync<SchedAssertionException>(() => _sched.AssertScheduledAsync<Invoice>("s"));
        await Assert.ThrowsAsync<SchedAssertionException>(() => _sched.AssertScheduledAsync("other"));
        await Assert.ThrowsAsync<SchedAssertionException>(() => _sched.AssertNotScheduledAsync("s"));
    }

    private Task PutAsync(string name, ScheduleOptions? options = null) =>
        Jobs.PutScheduleAsync(name, Yearly, new Quote(7), options, Cancelled);

    private async Task<List<string>> ListAsync(ScheduleFilter filter) =>
        await Jobs.ListSchedulesAsync(filter, Cancelled)
            .Select(static schedule => schedule.Name).Order(StringComparer.Ordinal).ToListAsync(Cancelled);
}
