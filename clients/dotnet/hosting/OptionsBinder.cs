using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Sched.Hosting;

/// <summary>
/// Reads the <c>Sched</c> configuration section. The standard configuration binder is not used because it would append
/// the configured endpoints to the default endpoint and silently ignore misspelled keys.
/// </summary>
internal static class OptionsBinder
{
    public const string Section = "Sched";

    public static void Read(IConfiguration configuration, SchedOptions settings)
    {
        foreach (var setting in configuration.GetSection(Section).GetChildren())
        {
            Read(setting, settings);
        }
    }

    private static void Read(IConfigurationSection setting, SchedOptions settings)
    {
        switch (setting.Key.ToUpperInvariant())
        {
            case "ENDPOINTS":
                settings.Endpoints = ListOf(setting);
                break;
            case "TOKEN":
                settings.Token = TextOf(setting);
                break;
            case "TOKENFILE":
                settings.TokenFile = TextOf(setting);
                break;
            case "CAFILE":
                settings.CaFile = TextOf(setting);
                break;
            case "NAME":
                settings.Name = TextOf(setting);
                break;
            case "NAMESPACE":
                settings.Namespace = TextOf(setting);
                break;
            case "QUEUE":
                settings.Queue = TextOf(setting);
                break;
            case "SLOTS":
                settings.Slots = NumberOf(setting, "16");
                break;
            case "DEVPORT":
                settings.DevPort = NumberOf(setting, "7070");
                break;
            case "RUNWORKER":
                settings.RunWorker = bool.TryParse(TextOf(setting), out var work)
                    ? work
                    : throw Reject(setting, "true or false");
                break;
            case "TIMEOUT":
                settings.Timeout = SpanOf(setting);
                break;
            default:
                throw new InvalidOperationException(
                    $"The setting '{setting.Path}' is unknown. Use Endpoints, Token, TokenFile, CaFile, Name, "
                    + "Namespace, Queue, Slots, RunWorker, Timeout or DevPort.");
        }
    }

    private static string[] ListOf(IConfigurationSection setting)
    {
        string[] list = string.IsNullOrWhiteSpace(setting.Value)
            ? [.. setting.GetChildren().Select(TextOf)]
            : setting.Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return list.Length > 0 ? list : throw Reject(setting, "URLs, such as [\"http://10.0.0.1:7070\"]");
    }

    private static int NumberOf(IConfigurationSection setting, string example) =>
        int.TryParse(TextOf(setting), CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Reject(setting, $"a number, such as {example}");

    // Requires h:m:s, because TimeSpan.Parse would read "5" as five days and "00:30" as half an hour.
    private static TimeSpan SpanOf(IConfigurationSection setting) => TimeSpan.TryParseExact(
        TextOf(setting), [@"h\:m\:s", @"h\:m\:s\.FFFFFFF"], CultureInfo.InvariantCulture, out var span)
        ? span
        : throw Reject(setting, "a duration, such as 00:00:05");

    private static string TextOf(IConfigurationSection setting)
    {
        if (setting.GetChildren().FirstOrDefault() is { } child)
        {
            throw new InvalidOperationException(
                $"The setting '{child.Path}' is unknown: '{setting.Path}' is a single value. Remove it.");
        }

        return string.IsNullOrWhiteSpace(setting.Value)
            ? throw Reject(setting, "a non-empty string")
            : setting.Value;
    }

    private static InvalidOperationException Reject(IConfigurationSection setting, string instead) =>
        new(SecretText.RedactTokens($"The setting '{setting.Path}' is '{setting.Value}'. Use {instead}."));
}
