using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>An application developer's questions about a SaaS application, answered in a browser.</summary>
public sealed class SaasQuestionTests(Browser browser) : IClassFixture<Browser>, IAsyncLifetime
{
    private const int ClicksMax = 3;
    private const string FinishedImport = "import-leads.csv";
    private const string RunningImport = "import-contacts.csv";

    private static readonly (string Name, string Path)[] Views =
    [
        ("overview", "/"), ("tenant", "/search?q=acme"), ("keys", $"/queues/{SaasWorkload.Crm}"),
        ("chain", "/jobs/order-17"), ("job-types", "/job-types"), ("jobs", "/jobs"), ("batches", "/batches"),
        ("batch", $"/batches/{RunningImport}"), ("failed-batch", $"/batches/{FinishedImport}"),
        ("retry", $"/batches/{FinishedImport}?ask=retry"), ("schedules", "/schedules"), ("timeline", "/timeline"),
        ("health", "/schedule-health"),
    ];

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Four_questions_take_at_most_three_clicks_on_accessible_views()
    {
        await using var window = await browser.OpenAsync(_node.Address);
        var page = window.Page;
        await FillAsync();
        await CheckViewsAsync(page);

        // What is tenant "acme" waiting for?
        await FollowAsync(page, "/acme");
        await Assertions.Expect(RowOf(page, SaasWorkload.Crm)).ToContainTextAsync("the key's rate limit");

        // What happened to order 17?
        await FollowAsync(page, "/order-17", "order-17");
        await Assertions.Expect(page.Locator("#chain h3")).ToContainTextAsync(
            ["accept-order Succeeded", "charge-card Dead", "notify-customer Succeeded", "ship-order Not submitted"]);
        await Assertions.Expect(page.Locator("#chain")).ToContainTextAsync("insufficient funds");

        // Which job type became slower?
        await FollowAsync(page, "Job types");
        await Assertions.Expect(RowOf(page, "slower")).ToContainTextAsync("render-invoice");

        // Cancel this import.
        await FollowAsync(page, "Batches", "Cancel…", "Cancel the batch");
        await window.ArrivesAtAsync($"/batches/{RunningImport}");
        Assert.Equal(BatchState.Cancelled, (await _node.Client.Batches.GetAsync(RunningImport, Stop)).State);
        Assert.Empty(window.Faults);
    }

    private static ILocator RowOf(IPage page, string text) =>
        page.GetByRole(AriaRole.Row).Filter(new() { HasText = text });

    // Starts at the overview. A step is the name of a link or button, or /TEXT for a search, which counts as a click.
    private async Task FollowAsync(IPage page, params string[] steps)
    {
        Assert.InRange(steps.Length, 1, ClicksMax);
        await page.GotoAsync(_node.Address.ToString());
        foreach (var step in steps)
        {
            if (step[0] == '/')
            {
                await page.Locator("#find").FillAsync(step[1..]);
                await page.Keyboard.PressAsync("Enter");
            }
            else
            {
                await page.GetByRole(AriaRole.Link, new() { Name = step, Exact = true })
                    .Or(page.GetByRole(AriaRole.Button, new() { Name = step, Exact = true })).First.ClickAsync();
            }
        }
    }

    // Checks each view with axe-core and at two widths. SCREENSHOTS_TO names a directory for images of them.
    private async Task CheckViewsAsync(IPage page)
    {
        var faults = new List<string>();
        foreach (var (name, path) in Views)
        {
            var response = await page.GotoAsync(new Uri(_node.Address, path).ToString());
            faults.AddRange(response!.Ok ? [] : [$"{path}: status {response.Status}"]);
            foreach (var (width, scheme) in new[] { (390, ColorScheme.Dark), (1440, ColorScheme.Light) })
            {
                await page.SetViewportSizeAsync(width, 900);
                await page.EmulateMediaAsync(new() { ColorScheme = scheme });
                var needed = await page.Locator("html").EvaluateAsync<int>("html => html.scrollWidth");
                faults.AddRange(needed > width ? [$"{path}: {needed} of {width} px"] : []);
                if (Environment.GetEnvironmentVariable("SCREENSHOTS_TO") is { } directory)
                {
                    var file = Path.Combine(directory, $"saas-{name}-{width}.png");
                    await page.ScreenshotAsync(new() { Path = file, FullPage = true });
                }
            }

            var violations = (await page.RunAxe()).Violations;
            faults.AddRange(violations.Select(rule => $"{path}: {rule.Id}: {rule.Nodes[0].Html}"));
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private async Task FillAsync()
    {
        var saas = new SaasWorkload(_node.Client);
        await saas.RenderInvoicesAsync(4, Stop);
        await WorkAsync(SaasWorkload.Invoices, 4, hasRegressed: false);
        _node.Node.MoveTo(_node.Node.Now.AddMinutes(70));

        await saas.PutDigestsAsync(Stop);
        await saas.RenderInvoicesAsync(4, Stop);
        await WorkAsync(SaasWorkload.Invoices, 4);

        // One order has four steps, and the declined order has three.
        await saas.PlaceOrdersAsync(SaasWorkload.DeclinedOrder - 1, count: 2, Stop);
        await WorkAsync(SaasWorkload.Checkout, 7);
        await saas.ImportAsync(FinishedImport, rows: 10, Stop);
        await WorkAsync(SaasWorkload.Imports, 10);
        await saas.ImportAsync(RunningImport, rows: 60, Stop);
        await WorkAsync(SaasWorkload.Imports, 10);
        _node.Node.MoveTo(_node.Node.Now.AddSeconds(20));

        // The clock stands still from here on, so each tenant stays at its rate limit after one job.
        await saas.SyncContactsAsync(100, Stop);
        for (var tenant = 0; tenant < 4; tenant++)
        {
            await _node.RunAsync(SaasWorkload.Crm);
        }
    }

    private async Task WorkAsync(string queue, int jobs, bool hasRegressed = true)
    {
        for (var i = 0; i < jobs; i++)
        {
            var job = await _node.LeaseAsync(queue);
            var (duration, error) = SaasWorkload.OutcomeOf(job.Type, job.Payload.Memory, hasRegressed);
            _node.Node.MoveTo(_node.Node.Now + duration);
            await _node.AckAsync(job, error);
        }
    }
}
