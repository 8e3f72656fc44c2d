using System.Collections;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Sched.Hosting;
using Sched.Server.Settings;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Settings files as people save them, and as the documentation shows them.</summary>
public sealed partial class SettingsFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("sched-settings-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_byte_order_mark_comments_and_any_letter_case_are_accepted(string encoding)
    {
        var (token, secret) = (V1.IssuedToken.NewSecret(), new string('a', 64));
        var text = $$"""
            {
              // The first node.
              "data-dir": "dätä", "log-level": "Warning", "log-format": "JSON", "bootstrap": "True",
              "bootstrap-token-file": {{JsonValue.Create(Write("token", Save(token))).ToJsonString()}},
              "secret-file": {{JsonValue.Create(Write("secret", Save(secret))).ToJsonString()}},
            }
            """;

        var settings = Check(Save(text), out var errors);

        Assert.Empty(errors);
        Assert.Equal(
            ("dätä", LogLevel.Warning, LogFormat.Json, true),
            (settings!.DataDirectory, settings.LogLevel, settings.LogFormat, settings.Bootstrap));

        byte[] Save(string content) =>
            Encoding.GetEncoding(encoding).GetBytes($"\uFEFF{content}\n".ReplaceLineEndings("\r\n"));
    }

    [Theory]
    [InlineData("latin1", """{"data-dir": "dätä"}""", "UTF-8")]
    [InlineData("utf-16", """{"data-dir": "data"}""", "UTF-8")]
    [InlineData("utf-8", "data-dir: data", "JSON")]
    public void An_unreadable_file_gives_only_its_cause(string encoding, string text, string cause)
    {
        Assert.Null(Check(Encoding.GetEncoding(encoding).GetBytes(text), out var errors));

        Assert.Contains(cause, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_node_settings_file_in_the_documentation_is_valid()
    {
        var examples = FindExamples([.. SettingKeys.All.Select(static key => key.Name).Except([SettingKeys.NodeName])]);

        Assert.NotEmpty(examples);
        Assert.All(examples, example =>
        {
            Check(Encoding.UTF8.GetBytes(example), out var errors);
            Assert.Empty(errors);
        });
    }

    [Fact]
    public void Every_application_settings_file_in_the_documentation_is_valid()
    {
        var examples = FindExamples([OptionsBinder.Section]);

        Assert.NotEmpty(examples);
        Assert.All(examples, static example =>
        {
            using var json = new MemoryStream(Encoding.UTF8.GetBytes(example));
            var configuration = new ConfigurationBuilder().AddJsonStream(json).Build();
            Assert.Null(Record.Exception(() => OptionsBinder.Read(configuration, new SchedOptions())));
        });
    }

    [Fact]
    public void Every_Helm_setting_in_the_documentation_is_valid()
    {
        var examples = Repository.Files(".md")
            .SelectMany(static path => HelmSetting().Matches(File.ReadAllText(Repository.Absolute(path)))).ToList();

        Assert.NotEmpty(examples);
        Assert.All(examples, example =>
        {
            var json = new JsonObject { ["data-dir"] = "data", [example.Groups[1].Value] = example.Groups[2].Value };
            Check(Encoding.UTF8.GetBytes(json.ToJsonString()), out var errors);
            Assert.Empty(errors);
        });
    }

    // Returns the JSON blocks that have one of the keys.
    private static List<string> FindExamples(string[] keys) =>
    [
        .. from path in Repository.Files(".md")
           from block in JsonBlock().Matches(File.ReadAllText(Repository.Absolute(path)))
           let text = block.Groups[1].Value
           where keys.Any(key => text.Contains($"\"{key}\":", StringComparison.Ordinal))
           select text,
    ];

    private NodeSettings? Check(byte[] content, out IList<string> errors)
    {
        var raw = ScheddArguments.Read(["--config", Write("schedd.json", content)], new Hashtable());
        errors = raw.Errors;
        return new SettingsValidator(raw).Validate();
    }

    private string Write(string name, byte[] content)
    {
        var path = Path.Combine(_directory.FullName, name);
        File.WriteAllBytes(path, content);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        return path;
    }

    [GeneratedRegex("```json\n([^`]*)```")]
    private static partial Regex JsonBlock();

    [GeneratedRegex(@"--set settings\.([a-z-]+)=([^\s`]+)")]
    private static partial Regex HelmSetting();
}
