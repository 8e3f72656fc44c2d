using Sched.Server.Settings;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Compares the help of <c>schedd</c> with its settings.</summary>
public sealed class DocumentationTests
{
    [Fact]
    public async Task Help_names_every_setting_with_its_variable_and_default()
    {
        var (_, help, _) = await ScheddArguments.RunAsync(["--help"]);

        Assert.All(SettingKeys.All, key =>
        {
            Assert.Contains(
                $"  --{key.Name} {(key.IsSwitch ? "" : $"<{key.ValuePlaceholder}>")}", help, StringComparison.Ordinal);
            Assert.Contains($"({key.EnvironmentVariable})", help, StringComparison.Ordinal);
            Assert.Contains(
                key.Default is null ? key.Description : $"{key.Description} Default {key.Default}.", help,
                StringComparison.Ordinal);
        });
    }
}
