using Sched.Engine;

namespace Sched.Server.Settings;

/// <summary>Parses <see cref="SettingKeys.WrittenBy"/>.</summary>
internal static class WrittenBySetting
{
    /// <summary>Returns the named release's rules; null if the setting is missing or invalid.</summary>
    /// <param name="text">The release, as <c>rc.1</c> or as <c>schedd --version</c> prints it.</param>
    /// <param name="reportError">Receives the error if the text is invalid.</param>
    public static Rules? Parse(string? text, Action<string> reportError)
    {
        switch (text?.Split('+')[0].ToUpperInvariant())
        {
            case null:
                return null;
            case "RC.1" or "RC1" or "1.0.0-RC.1":
                return Rules.Rc1;
            case "RC.2" or "RC2" or "1.0.0-RC.2":
                return Rules.Rc2;
            default:
                reportError($"--{SettingKeys.WrittenBy} must be rc.1 or rc.2.");
                return null;
        }
    }
}
