using Sched.Cli.Cluster;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>backup verify</c> prints the last version that the compatibility policy allows for a restore.</summary>
public sealed class BackupVersionTests
{
    [Theory]
    [InlineData("0.1.0+27b8be95af", "1.1")]
    [InlineData("1.0.0-rc.1+27b8be95af", "1.2")]
    [InlineData("1.3.2", "1.5")]
    [InlineData("unknown", "")]
    public void A_backup_is_restorable_for_two_minor_versions(string version, string last) =>
        Assert.Equal(last, BackupCommands.LastVersionFor(version));
}
