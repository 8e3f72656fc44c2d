using System.Collections;
using System.Net;
using System.Text;
using Sched.Server.Settings;
using Sched.Tests.Server;
using Xunit;

namespace Sched.Tests.Fuzz;

/// <summary>
/// Fuzzes node settings. The input is NUL-separated arguments and <c>NAME=VALUE</c> variables, then an empty argument
/// and a configuration file. The result must be valid settings or a list of errors.
/// </summary>
internal static class SettingsTarget
{
    public static FuzzTarget Target { get; } = new("settings", Read,
    [
        ("flags", Input("--name=n1", "--data-dir=d", "--raft", "127.0.0.1:7071", "--peer", "127.0.0.1:7072",
            "--member", "n1=127.0.0.1:7071:7072", "--election-timeout-ms=150-300", "--expected-jobs=5000")),
        ("variables", Input("SCHED_NAME=n1", "SCHED_DATA_DIR=d", "SCHED_RAFT=127.0.0.1:7071", "SCHED_PEER=[::1]:7072",
            "SCHED_MEMBER=n1=127.0.0.1:7071:7072,n2=127.0.0.1:7081:7082", "SCHED_NO_AUTH=true")),
        ("file", Input("", "", """
            {"name": "n1", "data-dir": "d", "raft": "127.0.0.1:7071", "peer": "127.0.0.1:7072", "bootstrap": true,
             "member": ["n1=127.0.0.1:7071:7072"], "expected-jobs": 5000, "log-max-entries": "700000"}
            """)),
        ("dev", Input("--dev")),
    ]);

    public static bool Read(ReadOnlySpan<byte> input)
    {
        var text = Encoding.UTF8.GetString(input);
        var fileAt = text.IndexOf("\0\0", StringComparison.Ordinal);
        var words = (fileAt < 0 ? text : text[..fileAt]).Split('\0', StringSplitOptions.RemoveEmptyEntries);
        var variables = new Hashtable();
        foreach (var word in words.Where(IsVariable))
        {
            var end = word.IndexOf('=', StringComparison.Ordinal);
            variables[word[..end]] = word[(end + 1)..];
        }

        var raw = ScheddArguments.Read([.. words.Where(word => !IsVariable(word))], variables);
        if (fileAt >= 0)
        {
            raw.ReadJson("a.json", text[(fileAt + 2)..]);
        }

        if (!HasOnlyAddresses(raw))
        {
            return false;
        }

        var settings = new SettingsValidator(raw).Validate();
        Assert.Equal(raw.Errors.Count == 0, settings is not null);
        Assert.All(raw.Errors, Assert.NotEmpty);
        return settings is not null || raw.IsDev;
    }

    private static bool IsVariable(string word) =>
        word.StartsWith("SCHED_", StringComparison.Ordinal) && word.Contains('=', StringComparison.Ordinal);

    // Skip host names, which would trigger DNS lookups.
    private static bool HasOnlyAddresses(RawSettings raw)
    {
        string[] keys = [SettingKeys.ApiListener, SettingKeys.RaftListener, SettingKeys.PeerListener];
        var ends = keys.SelectMany(raw.GetValues).Concat(raw.GetValues(SettingKeys.Member).Select(EndPointOf));
        return ends.All(end => IPAddress.TryParse(end[..Math.Max(0, end.LastIndexOf(':'))].Trim('[', ']'), out _));
    }

    private static string EndPointOf(string member)
    {
        var start = member.IndexOf('=', StringComparison.Ordinal) + 1;
        return member[start..Math.Max(start, member.LastIndexOf(':'))];
    }

    private static byte[] Input(params string[] words) => Encoding.UTF8.GetBytes(string.Join('\0', words));
}
