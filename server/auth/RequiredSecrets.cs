using Sched.Server.Tls;

namespace Sched.Server.Auth;

/// <summary>Tells the operator which cluster secret decrypts some of the <see cref="EncryptedSettings"/>.</summary>
internal static class RequiredSecrets
{
    // Keeps the text within the size of an alert.
    private const int MaxListedSettings = 5;

    /// <summary>Names the settings, their secrets and the remedy; null if no setting needs a secret.</summary>
    public static string? DescribeSecretsInUse(IEnumerable<KeyValuePair<string, ReadOnlyMemory<byte>>> settings)
    {
        string[] needs =
        [
            .. from setting in settings
               group GetSettingDisplayName(setting.Key)
                   by SecretEncryptor.GetKeyFingerprint(setting.Value.Span) into names
               where names.Key is not null
               select $"The cluster secret with fingerprint {names.Key} is required for {FormatNameList([.. names])}.",
        ];
        return needs.Length == 0 ? null : string.Join(' ', needs)
            + " If the nodes have another secret, add this one as the second line of their secret file until "
            + "SETTING_UNREADABLE resolves. If it has leaked, configure the settings again instead. A fingerprint is "
            + "the start of the output of 'head -1 SECRET-FILE | sha256sum'.";
    }

    private static string FormatNameList(string[] names) => string.Join(", ", names.Take(MaxListedSettings))
        + (names.Length > MaxListedSettings ? $" and {names.Length - MaxListedSettings} more" : "");

    private static string GetSettingDisplayName(string setting) => setting switch
    {
        EncryptedSettings.DashboardSettingName => "the dashboard and single sign-on settings",
        EncryptedSettings.SmtpSettingName => "the SMTP server",
        _ => $"notification channel '{setting[EncryptedSettings.ChannelSettingPrefix.Length..]}'",
    };
}
