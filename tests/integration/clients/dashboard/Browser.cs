using Microsoft.Playwright;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Headless Chromium. Tests are skipped if it is not installed.</summary>
public sealed class Browser : IAsyncLifetime
{
    private IPlaywright? _playwright;
    private IBrowser? _chromium;

    public async ValueTask InitializeAsync()
    {
        if (InstalledPrograms.Find("chromium") is { } path)
        {
            // The default of 5 s is too short when other tests use all cores.
            Assertions.SetDefaultExpectTimeout(30_000);
            _playwright = await Playwright.CreateAsync();
            _chromium = await _playwright.Chromium.LaunchAsync(
                new BrowserTypeLaunchOptions { ExecutablePath = path, Args = ["--no-sandbox"] });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_chromium?.CloseAsync() ?? Task.CompletedTask);
        _playwright?.Dispose();
    }

    /// <summary>Opens an empty page in a new browser context.</summary>
    internal async Task<IPage> NewPageAsync()
    {
        Assert.SkipWhen(_chromium is null, "There is no 'chromium' on the PATH.");
        var person = await _chromium!.NewContextAsync(new BrowserNewContextOptions { TimezoneId = "Asia/Tokyo" });
        person.SetDefaultTimeout(120_000);
        return await person.NewPageAsync();
    }

    /// <summary>Opens a dashboard URL in a new browser context.</summary>
    internal async Task<Window> OpenAsync(Uri address)
    {
        var window = new Window(await NewPageAsync(), address);
        await window.Page.GotoAsync(address.ToString());

        // The first page in a new context reloads to apply the time zone. Keys pressed before that are lost.
        await window.Page.WaitForFunctionAsync("document.cookie.includes('sched-zone=')");
        await window.Page.GotoAsync(address.ToString());
        return window;
    }
}

/// <summary>A browser window that records console errors and unexpected requests.</summary>
internal sealed class Window : IAsyncDisposable
{
    private readonly List<string> _faults = [];

    public Window(IPage page, Uri address)
    {
        Page = page;
        page.Console += (_, message) => Add(message.Type is "error" or "warning" ? message.Text : null);
        page.PageError += (_, error) => Add(error);
        page.Request += (_, request) => Add(
            new Uri(request.Url).Host == address.Host || IsWayOut ? null : $"a request to {request.Url}");
    }

    public IPage Page { get; }

    /// <summary>Whether the page may make requests to hosts other than the dashboard.</summary>
    public bool IsWayOut { get; set; }

    public string[] Faults
    {
        get
        {
            lock (_faults)
            {
                return [.. _faults];
            }
        }
    }

    /// <summary>
    /// Waits until a path is loaded. This polls in the page, because on a busy machine <c>WaitForURLAsync</c> and
    /// <c>WaitForLoadStateAsync</c> can miss their events.
    /// </summary>
    public Task ArrivesAtAsync(string path) =>
        Page.WaitForFunctionAsync("path => location.pathname === path && document.readyState === 'complete'", path);

    public async ValueTask DisposeAsync() => await Page.Context.CloseAsync();

    private void Add(string? fault)
    {
        if (fault is not null)
        {
            lock (_faults)
            {
                _faults.Add(fault);
            }
        }
    }
}
