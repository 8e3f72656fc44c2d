using System.Text.RegularExpressions;
using Sched.Server.Platform;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>Files that hard-code the version must match Directory.Build.props.</summary>
public sealed partial class VersionTests
{
    private static readonly string Version = Tag().Match(Text("Directory.Build.props")).Groups["version"].Value;

    /// <summary>The scripts in <c>deploy</c> convert only these forms to Debian's and Python's spelling.</summary>
    [Fact]
    public void The_version_is_a_release_or_a_release_candidate() =>
        Assert.Matches(@"^\d+\.\d+\.\d+(-rc\.[1-9]\d*)?$", Version);

    [Fact]
    public void The_server_reports_the_current_version() => Assert.Equal(Version, BuildInfo.Version.Split('+')[0]);

    [Theory]
    [InlineData("README.md", "Status: {0},")]
    [InlineData("docs/operate/containers.md", "localhost/sched:{0} --dev\n")]
    [InlineData("docs/operate/containers.md", "image: localhost/sched:{0}\n")]
    [InlineData("docs/operate/containers.md", "--from=localhost/sched:{0} ")]
    [InlineData("docs/operate/kubernetes.md", "sched-{0}-linux-x64-image.tar")]
    [InlineData("deploy/compose/outbox.yaml", "image: localhost/sched:{0}\n")]
    [InlineData("deploy/compose/compose.yaml", "image: localhost/sched:{0}\n")]
    [InlineData("deploy/compose/Dockerfile", "--from=localhost/sched:{0} ")]
    [InlineData("deploy/helm/Chart.yaml", "\nversion: {0}\nappVersion: {0}\n")]
    [InlineData("deploy/kubernetes/sched.yaml", "image: localhost/sched:{0}\n")]
    [InlineData("clients/node/package.json", "\"version\": \"{0}\"")]
    [InlineData("clients/node/package-lock.json", "\"schedclient\",\n  \"version\": \"{0}\"")]
    [InlineData("clients/node/package-lock.json", "\"schedclient\",\n      \"version\": \"{0}\"")]
    [InlineData("CHANGELOG.md", "\n## [{0}] - ")]
    public void The_file_contains_the_current_version(string path, string text) =>
        Assert.Contains(text.Replace("{0}", Version, StringComparison.Ordinal), Text(path), StringComparison.Ordinal);

    [Fact]
    public void The_Python_package_has_the_current_version_in_its_normalized_spelling() => Assert.Contains(
        $"\nversion = \"{Version.Replace("-rc.", "rc", StringComparison.Ordinal)}\"\n",
        Text("clients/python/pyproject.toml"),
        StringComparison.Ordinal);

    /// <summary>Without a tag, npm publishes as <c>latest</c>, which <c>npm install</c> selects.</summary>
    [Fact]
    public void Only_a_release_candidate_has_the_npm_tag_next() => Assert.Equal(
        Version.Contains('-', StringComparison.Ordinal),
        Text("clients/node/package.json").Contains("\"tag\": \"next\"", StringComparison.Ordinal));

    private static string Text(string path) => File.ReadAllText(Repository.Absolute(path));

    [GeneratedRegex("<Version>(?<version>[^<]+)</Version>")]
    private static partial Regex Tag();
}
