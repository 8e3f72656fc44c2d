using Microsoft.Playwright;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>
/// Renders each dashboard page in light mode, in dark mode and in a narrow window. <c>make screenshots</c> runs these
/// tests against a separately started dashboard and saves the images.
/// </summary>
public sealed class ScreenshotTests(DashboardNode node, Browser browser) : IClassFixture<DashboardNode>,
IClassFixture<Browser>
{
    private static readonly (string Name, string Path)[] Screens =
    [
        ("overview", "/"), ("jobs", "/jobs"), ("schedules", "/schedules"), ("queues", "/queues"),
        ("workers", "/workers"), ("nodes", "/nodes"), ("search", "/search?q=backup"),
    ];

    private static readonly (string Name, ColorScheme Scheme, int Width)[] Looks =
        [("light", ColorScheme.Light, 1280), ("dark", ColorScheme.Dark, 1280), ("narrow", ColorScheme.Light, 380)];

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_page_renders_in_light_dark_and_narrow_mode()
    {
        var page = Environment.GetEnvironmentVariable("SCREENSHOTS_OF") is { } address
            ? new Uri(address)
            : node.Address;
        var directory = Environment.GetEnvironmentVariable("SCREENSHOTS_TO") ?? node.Directory;
        foreach (var (look, scheme, width) in Looks)
        {
            await using var window = await browser.OpenAsync(page);
            await window.Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            await window.Page.SetViewportSizeAsync(width, 900);
            foreach (var (name, path) in Screens)
            {
                await window.Page.GotoAsync(new Uri(page, path).ToString());
                var file = Path.Combine(directory, $"{name}-{look}.png");
                var picture = await window.Page.ScreenshotAsync(new() { Path = file, FullPage = true });
                Assert.NotEmpty(picture);
            }

            Assert.Empty(window.Faults);
        }
    }
}
