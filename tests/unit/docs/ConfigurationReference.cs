using System.Reflection;
using Sched.Engine;
using Sched.Server.Settings;
using Sched.Server.Storage;

namespace Sched.Tests.Docs;

/// <summary>Generates docs/reference/configuration.md.</summary>
internal static class ConfigurationReference
{
    public static ReferencePage Generate()
    {
        var page = new ReferencePage(
            "schedd configuration reference",
            "server/settings/SettingKeys.cs and the doc comments of the exit codes",
            "This page lists the settings and exit codes of `schedd`. Flags override environment variables, which "
            + "override the JSON file given with `--config FILE`. In the file, a setting has its flag's name without "
            + "the leading dashes, and a switch is `true` or `false`. The file may have comments, and is UTF-8, or "
            + "UTF-16 with a byte-order mark. For subcommands and the development node "
            + "(`--dev`), run `schedd --help`. To check the settings without starting a node, add `--check-config`.");
        page.Paragraph(
            "An unknown flag or name in the file is an error. So is a variable that resembles a setting, such as "
            + "`SCHED_MANUAL_FINALISE`. Other `SCHED_*` variables are ignored, because clients use that prefix too.");
        page.Code("json", """{ "name": "n1", "data-dir": "/var/lib/sched", "api": "10.0.0.1:7070" }""");
        AddSettings(page, "Settings", SettingKeys.CommonSettings);
        AddSettings(page, "Advanced settings", SettingKeys.AdvancedSettings);
        page.Heading(2, "Exit codes");
        page.Paragraph(DocComments.Remarks(typeof(SettingKeys)));
        page.Table(
            ["Code", "Meaning", "What to do"],
            [
                ExitCode(NodeExit.FailStopCode, typeof(NodeExit).GetField(nameof(NodeExit.FailStopCode))!),
                ExitCode(NodeExit.RetiredCode, typeof(NodeExit).GetField(nameof(NodeExit.RetiredCode))!),
                ExitCode(
                    UnsupportedFormatException.ExitCode,
                    typeof(UnsupportedFormatException)
                        .GetField(nameof(UnsupportedFormatException.ExitCode))!),
            ]);
        return page;
    }

    private static void AddSettings(ReferencePage page, string heading, IEnumerable<SettingKey> keys)
    {
        page.Heading(2, heading);
        foreach (var key in keys)
        {
            var constant = DocComments.ConstantsOf(typeof(SettingKeys))
                .Single(field => key.Name.Equals(field.GetRawConstantValue()));
            page.Heading(3, key.Name);
            page.Paragraph(
                $"`--{key.Name}{(key.IsSwitch ? "" : $" {key.ValuePlaceholder}")}` or `{key.EnvironmentVariable}`."
                + (key.Default is null ? "" : $" Default: `{key.Default}`."));
            page.Paragraph($"{ReferencePage.Escape(key.Description)} {DocComments.Find(constant, "summary")}");
        }
    }

    private static string[] ExitCode(int code, MemberInfo member) =>
        [$"{code}", DocComments.Summary(member), DocComments.Remarks(member)];
}
