using System.Text.RegularExpressions;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>Files that hard-code the version must match Directory.Build.props.</summary>
public sealed partial class VersionTests
{
    private static readonly string Version = Tag().Match(Text("Directory.Build.props")).Groups["version"].Value;

    [Theory]
    [InlineData("docs/operate/install.md", "sched_{0}_amd64.deb")]
    [InlineData("docs/operate/containers.md", "sched:{0}")]
    [InlineData("docs/operate/kubernetes.md", "sched-{0}-linux-x64-image.tar")]
    [InlineData("deploy/helm/Chart.yaml", "\nversion: {0}\nappVersion: {0}\n")]
    [InlineData("deploy/kubernetes/sched.yaml", "image: localhost/sched:{0}")]
    [InlineData("clients/node/package.json", "\"version\": \"{0}\"")]
    [InlineData("clients/python/pyproject.toml", "version = \"{0}\"")]
    [InlineData("CHANGELOG.md", "in between.\n\n## [{0}] - ")]
    public void The_file_contains_the_current_version(string path, string text) =>
        Assert.Contains(text.Replace("{0}", Version, StringComparison.Ordinal), Text(path), StringComparison.Ordinal);

    private static string Text(string path) => File.ReadAllText(Repository.Absolute(path));

    [GeneratedRegex("<Version>(?<version>[0-9.]+)</Version>")]
    private static partial Regex Tag();
}
