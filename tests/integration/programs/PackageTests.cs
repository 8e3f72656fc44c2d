using System.Diagnostics;
using System.IO.Compression;
using System.IO.Enumeration;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Projects outside the repository that consume Sched as a NuGet package.</summary>
[Collection(nameof(ExternalProjectDir))]
public sealed partial class PackageTests(ExternalProjectDir outside, ITestOutputHelper output)
{
    private const string HostingReadme = "clients/dotnet/hosting/README.md";
    private const string Tutorial = "docs/tutorials/dotnet.md";
    private const string TestingGuide = "docs/develop/testing-jobs.md";

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_hosting_readme_leads_from_an_empty_directory_to_a_job()
    {
        var start = Stopwatch.GetTimestamp();
        var page = await ReadAsync(HostingReadme);
        var commands = CommandsOf(page);
        Assert.Equal(["new", "add", "run"], commands.Select(static words => words[0]));
        var directory = outside.NewDirectory("Shop");

        await outside.RunAsync(directory, commands[0]);
        await outside.RunAsync(directory, commands[1]);
        await WriteAsync(page, directory, "Program.cs");

        // The documented ports may be in use here.
        using var shop = outside.Start(
            directory, [commands[2][0], "--urls", "http://127.0.0.1:0", "--Sched:DevPort", $"{outside.DevPort}"]);
        await OrderAsync(
            await shop.WaitForOutputAfterAsync("Now listening on: "), Order().Match(page).Groups["json"].Value);
        await shop.WaitForOutputAsync("To anna@example.org: Thank you for order 7.");
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        output.WriteLine($"From an empty directory to a finished job: {seconds:F1} s.");
        shop.Signal(UnixSignal.Terminate);
        await shop.EndAsync();

        await outside.RunAsync(directory, "publish", "--output", "published");
        Assert.Equal(
            [
                "Sched.Calendar.dll", "Sched.Hosting.dll", "Sched.Relay.dll", "Sched.Sdk.dll", "Sched.Shared.dll",
                "Sched.Wire.Api.dll",
            ],
            Directory.GetFiles(Path.Combine(directory, "published"))
                .Select(static file => Path.GetFileName(file))
                .Where(static name => name.Contains("sched", StringComparison.OrdinalIgnoreCase))
                .Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_tutorial_and_the_testing_guide_lead_to_a_tested_job()
    {
        const string Friend = """<ItemGroup><InternalsVisibleTo Include="Shop.Tests" /></ItemGroup>""";
        await ExternalProjectDir.RequireTemplateAsync("xunit");
        var start = Stopwatch.GetTimestamp();
        var (shopPage, testPage) = (await ReadAsync(Tutorial), await ReadAsync(TestingGuide));
        Assert.Contains(Friend, testPage, StringComparison.Ordinal);
        var directory = outside.NewDirectory("Tested");
        var shop = Directory.CreateDirectory(Path.Combine(directory, "Shop")).FullName;
        foreach (var words in CommandsOf(shopPage).Take(2))
        {
            await outside.RunAsync(shop, words);
        }

        await WriteAsync(shopPage, shop, "Program.cs");
        var project = await File.ReadAllTextAsync(Path.Combine(shop, "Shop.csproj"), Cancelled);
        await File.WriteAllTextAsync(
            Path.Combine(shop, "Shop.csproj"),
            project.Replace("</Project>", $"{Friend}</Project>", StringComparison.Ordinal), Cancelled);

        var commands = CommandsOf(testPage);
        Assert.Equal(["new", "add", "add"], commands.Select(static words => words[0]));
        foreach (var words in commands)
        {
            await outside.RunAsync(directory, words);
        }

        await WriteAsync(testPage, directory, "Shop.Tests", "UnitTest1.cs");
        await outside.RunAsync(directory, "test", "Shop.Tests");
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        output.WriteLine($"From an empty directory to a tested job: {seconds:F1} s.");
    }

    [Theory]
    [InlineData(HostingReadme, Tutorial)]
    [InlineData("clients/dotnet/testing/README.md", TestingGuide)]
    public async Task A_package_readme_has_the_same_commands_as_its_guide(string readme, string guide) =>
        Assert.Equal(CommandsOf(await ReadAsync(guide)), CommandsOf(await ReadAsync(readme)));

    [Fact]
    public async Task The_EF_Core_package_passes_on_the_source_generator_of_the_hosting_package()
    {
        const string Name = "Sched.EntityFrameworkCore";
        await using var package = await ZipFile.OpenReadAsync(
            Assert.Single(Directory.GetFiles(outside.Feed, $"{Name}.*.nupkg")), Cancelled);
        using var reader = new StreamReader(await package.GetEntry($"{Name}.nuspec")!.OpenAsync(Cancelled));

        Assert.Matches(
            """<dependency id="Sched.Hosting" version="[^"]+" include="All" />""",
            await reader.ReadToEndAsync(Cancelled));
    }

    [Fact]
    public async Task The_package_lists_the_licence_of_each_bundled_library()
    {
        const string Dir = "tools/schedd/";
        await using var package = await ZipFile.OpenReadAsync(
            Assert.Single(Directory.GetFiles(outside.Feed, "Sched.Hosting.*.nupkg")), Cancelled);
        using var reader = new StreamReader(await package.GetEntry($"{Dir}THIRD-PARTY.txt")!.OpenAsync(Cancelled));
        var named = Library().Matches(await reader.ReadToEndAsync(Cancelled))
            .Select(static match => match.Groups["name"].Value).ToArray();

        var libraries = package.Entries.Select(static entry => entry.FullName)
            .Where(static path => path.StartsWith(Dir, StringComparison.Ordinal) && path.EndsWith(".dll"))
            .Select(static path => Path.GetFileNameWithoutExtension(path))
            .Where(static name => !name.StartsWith("sched", StringComparison.OrdinalIgnoreCase)).ToArray();
        Assert.NotEmpty(libraries);
        Assert.All(libraries, library => Assert.Contains(
            named, name => FileSystemName.MatchesSimpleExpression(name, library, ignoreCase: false)));
    }

    [Fact]
    public async Task The_package_has_the_libraries_of_schedd_for_every_system()
    {
        await using var package = await ZipFile.OpenReadAsync(
            Assert.Single(Directory.GetFiles(outside.Feed, "Sched.Hosting.*.nupkg")), Cancelled);
        var built = Path.GetDirectoryName(Checkout.Built("Server", "schedd.dll"))!;

        Assert.All(
            Directory.GetFiles(built, "*.dll", SearchOption.AllDirectories),
            file => Assert.NotNull(package.GetEntry($"tools/schedd/{Path.GetRelativePath(built, file)}")));
    }

    private static Task<string> ReadAsync(string path) =>
        File.ReadAllTextAsync(Path.Combine(Checkout.Root, path), Cancelled);

    private static string[][] CommandsOf(string page) =>
        [.. Command().Matches(page).Select(static match => match.Groups["words"].Value.Split(' '))];

    private static Task WriteAsync(string page, params string[] path) =>
        File.WriteAllTextAsync(Path.Combine(path), Program().Match(page).Groups["code"].Value, Cancelled);

    private static async Task OrderAsync(string address, string json)
    {
        using var client = new HttpClient();
        using var order = new StringContent(json, MediaTypeHeaderValue.Parse("application/json"));
        using var answer = await client.PostAsync(new Uri(new Uri(address), "orders"), order, Cancelled);
        answer.EnsureSuccessStatusCode();
    }

    [GeneratedRegex("^ *dotnet (?<words>(new|add|run) .*)$", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex("^```csharp\n(?<code>.*?)^```$", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Program();

    [GeneratedRegex("^  (?<name>[^ ]+) +Copyright ", RegexOptions.Multiline)]
    private static partial Regex Library();

    [GeneratedRegex("^curl .*/orders --json '(?<json>.*)'$", RegexOptions.Multiline)]
    private static partial Regex Order();
}
