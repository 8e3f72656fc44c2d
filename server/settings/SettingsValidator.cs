using System.Globalization;
using System.Net;
using Sched.Dashboard;
using Sched.Raft;

namespace Sched.Server.Settings;

/// <summary>Parses and validates settings. Collects all errors, each with a suggested fix.</summary>
internal sealed class SettingsValidator(RawSettings raw)
{
    /// <summary>The default admin socket name, relative to the data directory.</summary>
    public const string DefaultAdminSocketName = "admin.sock";

    private static readonly IPEndPoint InvalidEndPoint = new(IPAddress.None, 0);

    private readonly IList<string> _errors = raw.Errors;

    // A node with no members or peer addresses configured runs as a single-node cluster.
    private readonly bool _isSingleNode =
        new[] { SettingKeys.Member, SettingKeys.RaftListener, SettingKeys.PeerListener }
            .All(key => raw.GetValues(key).Count == 0);

    /// <summary>Returns the settings, or null if there are errors in <see cref="RawSettings.Errors"/>.</summary>
    /// <remarks>An unreadable file is the only error, because it may have the settings that seem missing.</remarks>
    public NodeSettings? Validate() => raw.IsFileUnreadable ? null : ValidateValues();

    private NodeSettings? ValidateValues()
    {
        var (name, data) = (ReadRequired(SettingKeys.NodeName), ReadRequired(SettingKeys.DataDir));
        var api = ParseEndPoint(SettingKeys.ApiListener, GetValueOrDefault(SettingKeys.ApiListener));
        var raft = ReadListenEndPoint(SettingKeys.RaftListener, name, static own => own.RaftEndPoint);
        var peer = ReadListenEndPoint(SettingKeys.PeerListener, name, static own => own.PeerEndPoint);
        var members = ReadAndValidateMembers(name, raft, peer);
        var (lower, upper) = ReadElectionTimeout();
        var checkpoints = ReadCheckpointBounds();
        var access = new AccessSettingsValidator(raw);
        var nodeKeys = ReadNodeKeyFiles(members.Count);
        var makesCertificate = raw.GetValue(SettingKeys.TlsCert) is null && raw.GetValue(SettingKeys.TlsKey) is null
            && nodeKeys.SecretPath is not null && api != InvalidEndPoint && !raw.IsSwitchOn(SettingKeys.InsecureListen)
            && (!IPAddress.IsLoopback(api.Address) || raw.GetValues(SettingKeys.TlsSan).Count > 0);
        var settings = new NodeSettings
        {
            Name = name,
            ClusterName = GetValueOrDefault(SettingKeys.ClusterName),
            DataDirectory = data,
            ApiEndPoint = api,
            AdvertisedAddress = ReadAdvertisedAddress(api),
            HttpEndPoint = ParseEndPoint(SettingKeys.HttpListener, GetValueOrDefault(SettingKeys.HttpListener)),
            HttpExposure = ReadHttpExposure(),
            IsHttpRequired = raw.GetValue(SettingKeys.HttpListener) is not null,
            RaftEndPoint = members.FirstOrDefault(member => member.Name == name)?.RaftEndPoint ?? raft,
            RaftListenEndPoint = raft,
            PeerEndPoint = peer,
            IsSingleNode = _isSingleNode,
            Members = members,
            MemberResolver = raw.GetValues(SettingKeys.Member).Count == 0 ? null : ParseMemberOptions,
            Bootstrap = raw.IsSwitchOn(SettingKeys.Bootstrap),
            JoinAddress = ReadJoinAddress(),
            AutoReplaceMembers = raw.IsSwitchOn(SettingKeys.AutoReplace),
            ResetWhenRemoved = raw.IsSwitchOn(SettingKeys.ResetWhenRemoved),
            WrittenBy = WrittenBySetting.Parse(raw.GetValue(SettingKeys.WrittenBy), raw.Errors.Add),
            ManualFinalize = raw.IsSwitchOn(SettingKeys.ManualFinalize),
            ApiCertificate = makesCertificate ? CertificateFiles.ForSelfIssued(data) : ReadApiCertificate(),
            IssuesOwnCertificate = makesCertificate,
            ExtraCertificateNames = access.ReadCertificateNames(),
            BootstrapTokenHash = access.ReadBootstrapTokenHash(),
            RequestsClientCertificates = raw.IsSwitchOn(SettingKeys.ClientCertificates),
            RequiresApiTokens = !raw.IsSwitchOn(SettingKeys.NoAuth),
            AdminSocketPath = Path.GetFullPath(raw.GetValue(SettingKeys.AdminSocketPath) is { Length: > 0 } path
                ? path
                : Path.Combine(data, DefaultAdminSocketName)),
            NodeKeys = nodeKeys,
            ElectionTimeoutLowerMs = lower,
            ElectionTimeoutUpperMs = upper,
            ExpectedJobs = raw.GetValue(SettingKeys.ExpectedJobs) is null
                ? null
                : ReadNumber(SettingKeys.ExpectedJobs, 1_000, 1_000_000_000),
            MaxWaiters = ReadNumber(SettingKeys.MaxWaiters, 4, 1_000_000),
            CheckpointBounds = checkpoints,
            LogBounds = ReadLogBounds(checkpoints),
            DiskReserveBytes = ReadNumber(SettingKeys.DiskReserve, 0, 1 << 20) << 20,
            DiskIops = ReadNumber(SettingKeys.DiskIops, 100, 1_000_000),
            CheckpointCopyBytesPerSecond = ReadNumber(SettingKeys.CheckpointCopyRate, 1, 10_000) << 20,
            LogLevel = LogLevels.FromSettings(raw),
            LogFormat = ReadLogFormat(),
            TraceLink = ReadTraceLink(),
        };
        CheckName(SettingKeys.NodeName, settings.Name);
        CheckName(SettingKeys.ClusterName, settings.ClusterName);
        CheckListeners(settings, raft);
        return _errors.Count == 0 ? settings : null;
    }

    private string ReadRequired(string key)
    {
        var hasDefault = _isSingleNode || (key == SettingKeys.NodeName && raw.GetValues(SettingKeys.Member).Count == 0);
        if ((hasDefault ? raw.GetValue(key) ?? SettingKeys.Find(key).Default : raw.GetValue(key))
            is { Length: > 0 } value)
        {
            return value;
        }

        _errors.Add($"--{key} is missing: {SettingKeys.Find(key).Description}");
        return "";
    }

    // By default a node listens on its member address.
    private IPEndPoint ReadListenEndPoint(string key, string name, Func<MemberAddress, IPEndPoint> addressOf) =>
        raw.GetValue(key) is null
        && raw.GetValues(SettingKeys.Member)
            .FirstOrDefault(text => text.StartsWith($"{name}=", StringComparison.Ordinal)) is { } text
        && MemberAddress.TryParse(text, out var own) && own.IsResolved
            ? addressOf(own)
            : ParseEndPoint(key, ReadRequired(key));

    private IPEndPoint ParseEndPoint(string key, string text)
    {
        if (text.Length == 0)
        {
            return InvalidEndPoint;
        }

        if (MemberAddress.TryParseEndPoint(text, out var endPoint))
        {
            return endPoint;
        }

        _errors.Add($"--{key}: '{text}' is not a valid HOST:PORT, or the host cannot be resolved.");
        return InvalidEndPoint;
    }

    // The advertised address. Its host name is not resolved here, because only clients use it.
    private string ReadAdvertisedAddress(IPEndPoint api)
    {
        if (raw.GetValue(SettingKeys.AdvertiseAddress) is not { } text)
        {
            if (!api.Address.Equals(IPAddress.Any) && !api.Address.Equals(IPAddress.IPv6Any))
            {
                return api.ToString();
            }

            if (raw.GetValues(SettingKeys.Member).Count > 1)
            {
                _errors.Add($"--{SettingKeys.AdvertiseAddress} is missing: --{SettingKeys.ApiListener} {api} is not "
                    + "an address to which other members can redirect a worker.");
            }

            return $"{Environment.MachineName}:{api.Port}";
        }

        if (!MemberAddress.IsHostAndPort(text))
        {
            _errors.Add($"--{SettingKeys.AdvertiseAddress}: '{text}' is not a valid HOST:PORT.");
        }

        return text;
    }

    // Validates the --join address without resolving its host, because a node that has already joined must be able to
    // start after that host is gone.
    private string? ReadJoinAddress()
    {
        var text = raw.GetValue(SettingKeys.Join);
        if (text is not null && !MemberAddress.IsHostAndPort(text))
        {
            _errors.Add($"--{SettingKeys.Join}: '{text}' is not a valid HOST:PEER-PORT.");
        }

        if (text is not null && raw.IsSwitchOn(SettingKeys.Bootstrap))
        {
            _errors.Add(
                $"--{SettingKeys.Join} joins a cluster, and --{SettingKeys.Bootstrap} creates one. Use only one "
                + "of them.");
        }

        if (text is not null && raw.IsSwitchOn(SettingKeys.ResetWhenRemoved))
        {
            _errors.Add(
                $"With --{SettingKeys.Join} and --{SettingKeys.ResetWhenRemoved}, a removed node would add itself "
                + "again. Use only one of them.");
        }

        return text;
    }

    private List<MemberAddress> ParseMemberOptions()
    {
        var members = new List<MemberAddress>();
        foreach (var text in raw.GetValues(SettingKeys.Member))
        {
            if (MemberAddress.TryParse(text, out var member))
            {
                members.Add(member);
            }
            else
            {
                _errors.Add($"--member: '{text}' is not in the form {MemberAddress.SyntaxHint}.");
            }
        }

        return members;
    }

    private List<MemberAddress> ReadAndValidateMembers(string name, IPEndPoint raft, IPEndPoint peer)
    {
        var members = ParseMemberOptions();

        if (raw.GetValues(SettingKeys.Member).Count == 0)
        {
            if (raft.Address.Equals(IPAddress.Any) || raft.Address.Equals(IPAddress.IPv6Any))
            {
                _errors.Add($"--raft: {raft} is not an address at which other members could reach this node. Specify "
                    + $"that address with --member {MemberAddress.SyntaxHint}.");
            }

            // A cluster with a single member.
            return [new MemberAddress(name, raft, peer)];
        }

        // Skip these checks if a member failed to parse, to avoid also reporting that this node is missing from the
        // list.
        if (members.Count == raw.GetValues(SettingKeys.Member).Count)
        {
            CheckMembers(members, name, raft, peer);
        }

        return members;
    }

    private void CheckMembers(List<MemberAddress> members, string name, IPEndPoint raft, IPEndPoint peer)
    {
        foreach (var duplicates in members.GroupBy(member => member.Name).Where(group => group.Count() > 1))
        {
            _errors.Add($"--member: '{duplicates.Key}' is listed {duplicates.Count()} times.");
        }

        // Compare the hosts as written. Two names resolve to one address while a DNS cache is out of date.
        var hosts = raw.GetValues(SettingKeys.Member)
            .Select(static text => text[(text.IndexOf('=', StringComparison.Ordinal) + 1)..text.LastIndexOf(':')]);
        foreach (var duplicates in members.Zip(hosts).GroupBy(pair => pair.Second, pair => pair.First)
            .Where(group => group.Count() > 1))
        {
            _errors.Add(
                $"--member: {string.Join(" and ", duplicates.Select(each => each.Name))} share {duplicates.Key}.");
        }

        var own = members.FirstOrDefault(member => member.Name == name);
        if (own is null)
        {
            _errors.Add($"--member: this node, '{name}', is not in the member list.");
            return;
        }

        if (!own.IsResolved)
        {
            _errors.Add($"--member: the host of this node, '{name}', cannot be resolved.");
            return;
        }

        if (raft != InvalidEndPoint && own.RaftEndPoint.Port != raft.Port)
        {
            _errors.Add(
                $"--raft has port {raft.Port}, but --member specifies port {own.RaftEndPoint.Port} for '{name}'.");
        }

        if (peer != InvalidEndPoint && own.PeerEndPoint.Port != peer.Port)
        {
            _errors.Add(
                $"--peer has port {peer.Port}, but --member specifies port {own.PeerEndPoint.Port} for '{name}'.");
        }
    }

    private (int Lower, int Upper) ReadElectionTimeout()
    {
        var text = GetValueOrDefault(SettingKeys.ElectionTimeout);
        var parts = text.Split('-');
        if (parts.Length == 2
            && int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var lower)
            && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var upper)
            && lower is >= 50 and <= 10_000
            && upper > lower
            && upper <= 20_000)
        {
            return (lower, upper);
        }

        _errors.Add(
            $"--{SettingKeys.ElectionTimeout}: '{text}' is not LOW-HIGH, such as 1000-1250. LOW must be 50 to "
            + "10,000, and HIGH must be above it, up to 20,000.");
        return default;
    }

    private TraceLinkTemplate? ReadTraceLink()
    {
        var text = raw.GetValue(SettingKeys.TraceLink) ?? "";
        var template = TraceLinkTemplate.Parse(text);
        if (template is null && text.Length > 0)
        {
            _errors.Add($"--{SettingKeys.TraceLink}: '{text}' is not {TraceLinkTemplate.Form}.");
        }

        return template;
    }

    private LogBounds ReadLogBounds(CheckpointBounds checkpoints)
    {
        var alert = ReadLogEntryLimit(checkpoints.EntriesPerCheckpoint * 6 / 5, SettingKeys.LogLagAlertEntries);
        var max = ReadLogEntryLimit(checkpoints.EntriesPerCheckpoint * 16 / 5, SettingKeys.LogMaxEntries);
        if (alert >= max)
        {
            _errors.Add($"--{SettingKeys.LogLagAlertEntries}: {alert} must be less than --{SettingKeys.LogMaxEntries}, "
                + $"{max}: the alert must fire before submissions are rejected.");
        }

        // The log always retains the entries since the previous checkpoint, which is up to two checkpoint intervals.
        if (max <= 2 * checkpoints.EntriesPerCheckpoint)
        {
            _errors.Add($"--{SettingKeys.LogMaxEntries}: {max} must be more than twice "
                + $"--{SettingKeys.CheckpointEntries}, {checkpoints.EntriesPerCheckpoint}: the log normally has "
                + "that many entries.");
        }

        return new LogBounds(alert, max);
    }

    // Reads a log length setting. The default is raised to at least the given number of entries, because less frequent
    // checkpoints mean a longer log.
    private long ReadLogEntryLimit(long entries, string key)
    {
        const long MaxEntries = 1_000_000;
        var number = ReadNumber(key, 1, MaxEntries);
        return raw.GetValue(key) is null ? Math.Clamp(entries, number, MaxEntries) : number;
    }

    private CheckpointBounds ReadCheckpointBounds() => new(
        ReadNumber(SettingKeys.CheckpointEntries, 1, 499_999),
        TimeSpan.FromMilliseconds(ReadNumber(SettingKeys.CheckpointMinInterval, 0, 3_600_000)));

    private long ReadNumber(string key, long min, long max)
    {
        var text = GetValueOrDefault(key);
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max)
        {
            return number;
        }

        _errors.Add($"--{key}: '{text}' is not a number from {min} to {max}.");
        return long.Parse(SettingKeys.Find(key).Default!, CultureInfo.InvariantCulture);
    }

    // The configured value of a setting, or its default.
    private string GetValueOrDefault(string key) => raw.GetValue(key) ?? SettingKeys.Find(key).Default!;

    private LogFormat ReadLogFormat()
    {
        var text = GetValueOrDefault(SettingKeys.LogFormat);
        var format = text.ToLowerInvariant();
        if (format is not ("text" or "json"))
        {
            _errors.Add($"--{SettingKeys.LogFormat}: '{text}' is not one of text, json.");
        }

        return format == "json" ? LogFormat.Json : LogFormat.Text;
    }

    private void CheckName(string key, string name)
    {
        if (!ClusterMember.IsValidName(name))
        {
            _errors.Add(
                $"--{key}: '{name}' may contain only letters, digits, '-', '_' and '.', at most "
                + $"{ClusterMember.MaxNameLength} characters.");
        }
    }

    private void CheckListeners(NodeSettings settings, IPEndPoint raft)
    {
        var listeners = new[]
        {
            (Key: SettingKeys.ApiListener, At: settings.ApiEndPoint),
            (Key: SettingKeys.RaftListener, At: raft),
            (Key: SettingKeys.PeerListener, At: settings.PeerEndPoint),
            (Key: SettingKeys.HttpListener, At: settings.HttpEndPoint),
        };
        foreach (var duplicates in listeners.Where(each => each.At != InvalidEndPoint).GroupBy(each => each.At)
            .Where(group => group.Count() > 1))
        {
            _errors.Add($"{string.Join(" and ", duplicates.Select(each => "--" + each.Key))} share {duplicates.Key}.");
        }

        foreach (var (key, at) in listeners.Where(each => !settings.RequiresApiTokens
            && each.Key is SettingKeys.ApiListener or SettingKeys.HttpListener
            && each.At != InvalidEndPoint && !IPAddress.IsLoopback(each.At.Address)))
        {
            _errors.Add($"--{key}: {at} is not a loopback address, which requires authentication. Remove "
                + $"--{SettingKeys.NoAuth}.");
        }

        // Skip --http. It may be unencrypted on any address, because by default remote hosts can reach only its health
        // checks.
        foreach (var (key, at) in listeners[..3]
            .Where(each => each.At != InvalidEndPoint && !IPAddress.IsLoopback(each.At.Address)))
        {
            if (key != SettingKeys.ApiListener && !settings.NodeKeys.IsConfigured)
            {
                _errors.Add($"--{key}: {at} is not a loopback address, which requires a cluster secret. Generate one "
                    + $"with 'schedctl cluster secret', and copy the file to each node: --{SettingKeys.SecretFile}.");
            }
            else if (key == SettingKeys.ApiListener && settings.ApiCertificate is null
                && !raw.IsSwitchOn(SettingKeys.InsecureListen))
            {
                _errors.Add($"--{key}: {at} is not a loopback address. Set --{SettingKeys.TlsCert} and "
                    + $"--{SettingKeys.TlsKey}, or allow it without encryption: --{SettingKeys.InsecureListen}.");
            }
        }
    }

    private CertificateFiles? ReadApiCertificate()
    {
        var (certificate, key) = (raw.GetValue(SettingKeys.TlsCert), raw.GetValue(SettingKeys.TlsKey));
        if (certificate is null || key is null)
        {
            if (certificate != key)
            {
                _errors.Add($"--{SettingKeys.TlsCert} and --{SettingKeys.TlsKey} must be given together.");
            }

            return null;
        }

        var files = new CertificateFiles(SettingKeys.TlsCert, certificate, SettingKeys.TlsKey, key);
        if (files.FindError() is { } error)
        {
            _errors.Add(error);
        }

        return files;
    }

    private HttpExposure ReadHttpExposure()
    {
        var text = GetValueOrDefault(SettingKeys.HttpExpose);
        if (Enum.TryParse<HttpExposure>(text, ignoreCase: true, out var serves) && !char.IsAsciiDigit(text[0]))
        {
            return serves;
        }

        _errors.Add($"--{SettingKeys.HttpExpose}: '{text}' is not one of health, metrics, all.");
        return HttpExposure.Health;
    }

    private NodeKeyFiles ReadNodeKeyFiles(int members)
    {
        var files = new NodeKeyFiles
        {
            SecretPath = raw.GetValue(SettingKeys.SecretFile),
            CaPath = raw.GetValue(SettingKeys.NodeCa),
            CertificatePath = raw.GetValue(SettingKeys.NodeCert),
            KeyPath = raw.GetValue(SettingKeys.NodeKey),
        };
        if (!files.IsConfigured && !raw.IsSwitchOn(SettingKeys.NoAuth)
            && raw.GetValue(SettingKeys.DataDir) is { Length: > 0 } data)
        {
            var own = GeneratedSecret.GetPath(data);
            if ((members == 1 && raw.GetValue(SettingKeys.Join) is null) || File.Exists(own))
            {
                return new NodeKeyFiles { SecretPath = own, IsSecretGenerated = true };
            }

            _errors.Add(
                $"--{SettingKeys.SecretFile} is missing. A multi-node cluster requires a cluster secret. Generate "
                + "one with 'schedctl cluster secret', and copy the file to each node.");
        }

        try
        {
            if (files.IsConfigured)
            {
                // Load the files only to validate them. An empty node ID is used because the real one is unknown until
                // the data directory is open.
                files.LoadPeerKeys(nodeId: "");
            }
        }
        catch (InvalidDataException e)
        {
            _errors.Add(e.Message);
        }

        return files;
    }
}
