using System.Globalization;
using System.Net;
using Sched.Dashboard;
using Sched.Raft;

namespace Sched.Server.Settings;

/// <summary>Parses and validates settings. Collects all errors, each with a suggested fix.</summary>
internal sealed class SettingsValidator(RawSettings raw)
{
    // The default admin socket name, relative to the data directory.
    private const string SocketName = "admin.sock";

    private static readonly IPEndPoint Nowhere = new(IPAddress.None, 0);

    private readonly IList<string> _errors = raw.Errors;

    // A node with no name, members or peer addresses configured runs as a single-node cluster.
    private readonly bool _isSingle = new[] { SettingKeys.Name, SettingKeys.Member, SettingKeys.Raft, SettingKeys.Peer }
        .All(key => raw.GetAll(key).Count == 0);

    /// <summary>Returns the settings, or null if there are errors in <see cref="RawSettings.Errors"/>.</summary>
    public NodeSettings? Check()
    {
        var (name, data) = (Required(SettingKeys.Name), Required(SettingKeys.Data));
        var api = EndPoint(SettingKeys.Api, Text(SettingKeys.Api));
        var raft = Listener(SettingKeys.Raft, name, static own => own.Raft);
        var peer = Listener(SettingKeys.Peer, name, static own => own.Peer);
        var members = Members(name, raft, peer);
        var (lower, upper) = ElectionTimeout();
        var checkpoints = Checkpoints();
        var access = new AccessSettingsValidator(raw);
        var nodeKeys = NodeKeys(members.Count);
        var makesCertificate = raw.Get(SettingKeys.TlsCert) is null && raw.Get(SettingKeys.TlsKey) is null
            && nodeKeys.Secret is not null && api != Nowhere && !raw.IsOn(SettingKeys.InsecureListen)
            && (!IPAddress.IsLoopback(api.Address) || raw.GetAll(SettingKeys.TlsSan).Count > 0);
        var settings = new NodeSettings
        {
            Name = name,
            Cluster = Text(SettingKeys.ClusterName),
            DataDirectory = data,
            Api = api,
            ApiAddress = ApiAddress(api),
            Http = EndPoint(SettingKeys.Http, Text(SettingKeys.Http)),
            HttpExposure = WhatHttpServes(),
            IsHttpRequired = raw.Get(SettingKeys.Http) is not null,
            Raft = members.FirstOrDefault(member => member.Name == name)?.Raft ?? raft,
            RaftListener = raft,
            Peer = peer,
            IsSingle = _isSingle,
            Members = members,
            ReadMembers = raw.GetAll(SettingKeys.Member).Count == 0 ? null : ReadMembers,
            Bootstrap = raw.IsOn(SettingKeys.Bootstrap),
            Join = Join(),
            AutoReplace = raw.IsOn(SettingKeys.AutoReplace),
            ResetWhenRemoved = raw.IsOn(SettingKeys.ResetWhenRemoved),
            ManualFinalize = raw.IsOn(SettingKeys.ManualFinalize),
            ApiCertificate = makesCertificate ? CertificateFiles.SelfIssuedIn(data) : ApiCertificate(),
            MakesCertificate = makesCertificate,
            CertificateNames = access.CertificateNames(),
            BootstrapTokenHash = access.BootstrapTokenHash(),
            AsksForCertificates = raw.IsOn(SettingKeys.ClientCertificates),
            NeedsTokens = !raw.IsOn(SettingKeys.NoTokens),
            Socket = Path.GetFullPath(raw.Get(SettingKeys.Socket) is { Length: > 0 } path
                ? path
                : Path.Combine(data, SocketName)),
            NodeKeys = nodeKeys,
            ElectionTimeoutLowerMs = lower,
            ElectionTimeoutUpperMs = upper,
            ExpectedJobs = Number(SettingKeys.ExpectedJobs, 1_000, 1_000_000_000),
            MaxWaiters = Number(SettingKeys.MaxWaiters, 4, 1_000_000),
            Checkpoints = checkpoints,
            LogBounds = LogLimits(checkpoints),
            DiskReserveBytes = Number(SettingKeys.DiskReserve, 0, 1 << 20) << 20,
            CopyBytesPerSecond = Number(SettingKeys.CopyRate, 1, 10_000) << 20,
            LogLevel = LogLevels.Read(raw),
            LogFormat = Format(),
            TraceLink = TraceLink(),
        };
        CheckName(SettingKeys.Name, settings.Name);
        CheckName(SettingKeys.ClusterName, settings.Cluster);
        CheckListeners(settings, raft);
        return _errors.Count == 0 ? settings : null;
    }

    private string Required(string key)
    {
        var hasDefault = _isSingle || (key == SettingKeys.Name && raw.GetAll(SettingKeys.Member).Count == 0);
        if ((hasDefault ? raw.Get(key) ?? SettingKeys.Find(key).Default : raw.Get(key)) is { Length: > 0 } value)
        {
            return value;
        }

        _errors.Add($"--{key} is missing: {SettingKeys.Find(key).Meaning}");
        return "";
    }

    // By default a node listens on its member address.
    private IPEndPoint Listener(string key, string name, Func<MemberAddress, IPEndPoint> addressOf) =>
        raw.Get(key) is null
        && raw.GetAll(SettingKeys.Member).FirstOrDefault(text => text.StartsWith($"{name}=", StringComparison.Ordinal))
            is { } text
        && MemberAddress.TryParse(text, out var own) && own.IsKnown
            ? addressOf(own)
            : EndPoint(key, Required(key));

    private IPEndPoint EndPoint(string key, string text)
    {
        if (text.Length == 0)
        {
            return Nowhere;
        }

        if (MemberAddress.TryParseEndPoint(text, out var endPoint))
        {
            return endPoint;
        }

        _errors.Add($"--{key}: '{text}' is not a valid HOST:PORT, or the host cannot be resolved.");
        return Nowhere;
    }

    // The advertised address. Its host name is not resolved here, because only clients use it.
    private string ApiAddress(IPEndPoint api)
    {
        if (raw.Get(SettingKeys.ApiAddress) is not { } text)
        {
            if (!api.Address.Equals(IPAddress.Any) && !api.Address.Equals(IPAddress.IPv6Any))
            {
                return api.ToString();
            }

            if (raw.GetAll(SettingKeys.Member).Count > 1)
            {
                _errors.Add($"--{SettingKeys.ApiAddress} is missing: --{SettingKeys.Api} {api} is not an address to "
                    + "which other members can redirect a worker.");
            }

            return $"{Environment.MachineName}:{api.Port}";
        }

        if (!MemberAddress.IsHostAndPort(text))
        {
            _errors.Add($"--{SettingKeys.ApiAddress}: '{text}' is not a valid HOST:PORT.");
        }

        return text;
    }

    // Validates the --join address without resolving its host, because a node that has already joined must be able to
    // start after that host is gone.
    private string? Join()
    {
        var text = raw.Get(SettingKeys.Join);
        if (text is not null && !MemberAddress.IsHostAndPort(text))
        {
            _errors.Add($"--{SettingKeys.Join}: '{text}' is not a valid HOST:PEER-PORT.");
        }

        if (text is not null && raw.IsOn(SettingKeys.Bootstrap))
        {
            _errors.Add(
                $"--{SettingKeys.Join} joins a cluster, and --{SettingKeys.Bootstrap} creates one. Use only one "
                + "of them.");
        }

        if (text is not null && raw.IsOn(SettingKeys.ResetWhenRemoved))
        {
            _errors.Add(
                $"With --{SettingKeys.Join} and --{SettingKeys.ResetWhenRemoved}, a removed node would add itself "
                + "again. Use only one of them.");
        }

        return text;
    }

    private List<MemberAddress> ReadMembers()
    {
        var members = new List<MemberAddress>();
        foreach (var text in raw.GetAll(SettingKeys.Member))
        {
            if (MemberAddress.TryParse(text, out var member))
            {
                members.Add(member);
            }
            else
            {
                _errors.Add($"--member: '{text}' is not in the form {MemberAddress.Form}.");
            }
        }

        return members;
    }

    private List<MemberAddress> Members(string name, IPEndPoint raft, IPEndPoint peer)
    {
        var members = ReadMembers();

        if (raw.GetAll(SettingKeys.Member).Count == 0)
        {
            if (raft.Address.Equals(IPAddress.Any) || raft.Address.Equals(IPAddress.IPv6Any))
            {
                _errors.Add($"--raft: {raft} is not an address at which other members could reach this node. Specify "
                    + $"that address with --member {MemberAddress.Form}.");
            }

            // A cluster with a single member.
            return [new MemberAddress(name, raft, peer)];
        }

        // Skip these checks if a member failed to parse, to avoid also reporting that this node is missing from the
        // list.
        if (members.Count == raw.GetAll(SettingKeys.Member).Count)
        {
            CheckMembers(members, name, raft, peer);
        }

        return members;
    }

    private void CheckMembers(List<MemberAddress> members, string name, IPEndPoint raft, IPEndPoint peer)
    {
        foreach (var twice in members.GroupBy(member => member.Name).Where(group => group.Count() > 1))
        {
            _errors.Add($"--member: '{twice.Key}' is listed {twice.Count()} times.");
        }

        // Compare the hosts as written. Two names resolve to one address while a DNS cache is out of date.
        var hosts = raw.GetAll(SettingKeys.Member)
            .Select(static text => text[(text.IndexOf('=', StringComparison.Ordinal) + 1)..text.LastIndexOf(':')]);
        foreach (var twice in members.Zip(hosts).GroupBy(pair => pair.Second, pair => pair.First)
            .Where(group => group.Count() > 1))
        {
            _errors.Add($"--member: {string.Join(" and ", twice.Select(each => each.Name))} share {twice.Key}.");
        }

        var own = members.FirstOrDefault(member => member.Name == name);
        if (own is null)
        {
            _errors.Add($"--member: this node, '{name}', is not in the member list.");
            return;
        }

        if (!own.IsKnown)
        {
            _errors.Add($"--member: the host of this node, '{name}', cannot be resolved.");
            return;
        }

        if (raft != Nowhere && own.Raft.Port != raft.Port)
        {
            _errors.Add($"--raft has port {raft.Port}, but --member specifies port {own.Raft.Port} for '{name}'.");
        }

        if (peer != Nowhere && own.Peer.Port != peer.Port)
        {
            _errors.Add($"--peer has port {peer.Port}, but --member specifies port {own.Peer.Port} for '{name}'.");
        }
    }

    private (int Lower, int Upper) ElectionTimeout()
    {
        var text = Text(SettingKeys.ElectionTimeout);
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
            $"--{SettingKeys.ElectionTimeout}: '{text}' is not LOW-HIGH, such as 300-500. LOW must be 50 to 10,000, "
            + "and HIGH must be above it, up to 20,000.");
        return default;
    }

    private TraceLinkTemplate? TraceLink()
    {
        var text = raw.Get(SettingKeys.TraceLink) ?? "";
        var template = TraceLinkTemplate.Parse(text);
        if (template is null && text.Length > 0)
        {
            _errors.Add($"--{SettingKeys.TraceLink}: '{text}' is not {TraceLinkTemplate.Form}.");
        }

        return template;
    }

    private LogBounds LogLimits(CheckpointBounds checkpoints)
    {
        var alert = AtLeast(checkpoints.Entries * 6 / 5, SettingKeys.LogAlarmEntries);
        var max = AtLeast(checkpoints.Entries * 16 / 5, SettingKeys.LogMaxEntries);
        if (alert >= max)
        {
            _errors.Add($"--{SettingKeys.LogAlarmEntries}: {alert} must be less than --{SettingKeys.LogMaxEntries}, "
                + $"{max}: the alert must fire before submissions are rejected.");
        }

        // The log always retains the entries since the previous checkpoint, which is up to two checkpoint intervals.
        if (max <= 2 * checkpoints.Entries)
        {
            _errors.Add($"--{SettingKeys.LogMaxEntries}: {max} must be more than twice "
                + $"--{SettingKeys.CheckpointEntries}, {checkpoints.Entries}: the log normally has that many "
                + "entries.");
        }

        return new LogBounds(alert, max);
    }

    // Reads a log length setting. The default is raised to at least the given number of entries, because less frequent
    // checkpoints mean a longer log.
    private long AtLeast(long entries, string key)
    {
        const long EntriesMax = 1_000_000;
        var number = Number(key, 1, EntriesMax);
        return raw.Get(key) is null ? Math.Clamp(entries, number, EntriesMax) : number;
    }

    private CheckpointBounds Checkpoints() => new(
        Number(SettingKeys.CheckpointEntries, 1, 499_999),
        TimeSpan.FromMilliseconds(Number(SettingKeys.CheckpointPause, 0, 3_600_000)));

    private long Number(string key, long min, long max)
    {
        var text = Text(key);
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max)
        {
            return number;
        }

        _errors.Add($"--{key}: '{text}' is not a number from {min} to {max}.");
        return long.Parse(SettingKeys.Find(key).Default!, CultureInfo.InvariantCulture);
    }

    // The configured value of a setting, or its default.
    private string Text(string key) => raw.Get(key) ?? SettingKeys.Find(key).Default!;

    private LogFormat Format()
    {
        var text = Text(SettingKeys.LogFormat);
        if (text is not ("text" or "json"))
        {
            _errors.Add($"--{SettingKeys.LogFormat}: '{text}' is not one of text, json.");
        }

        return text == "json" ? LogFormat.Json : LogFormat.Text;
    }

    private void CheckName(string key, string name)
    {
        if (!ClusterMember.IsName(name))
        {
            _errors.Add(
                $"--{key}: '{name}' may contain only letters, digits, '-', '_' and '.', at most "
                + $"{ClusterMember.NameCharsMax} characters.");
        }
    }

    private void CheckListeners(NodeSettings settings, IPEndPoint raft)
    {
        var listeners = new[]
        {
            (Key: SettingKeys.Api, At: settings.Api),
            (Key: SettingKeys.Raft, At: raft),
            (Key: SettingKeys.Peer, At: settings.Peer),
            (Key: SettingKeys.Http, At: settings.Http),
        };
        foreach (var twice in listeners.Where(each => each.At != Nowhere).GroupBy(each => each.At)
            .Where(group => group.Count() > 1))
        {
            _errors.Add($"{string.Join(" and ", twice.Select(each => "--" + each.Key))} share {twice.Key}.");
        }

        foreach (var (key, at) in listeners.Where(each => !settings.NeedsTokens
            && each.Key is SettingKeys.Api or SettingKeys.Http
            && each.At != Nowhere && !IPAddress.IsLoopback(each.At.Address)))
        {
            _errors.Add($"--{key}: {at} is not a loopback address, which requires authentication. Remove "
                + $"--{SettingKeys.NoTokens}.");
        }

        // Skip --http. It may be unencrypted on any address, because by default remote hosts can reach only its health
        // checks.
        foreach (var (key, at) in listeners[..3]
            .Where(each => each.At != Nowhere && !IPAddress.IsLoopback(each.At.Address)))
        {
            if (key != SettingKeys.Api && !settings.NodeKeys.AreNamed)
            {
                _errors.Add($"--{key}: {at} is not a loopback address, which requires a cluster secret. Generate one "
                    + $"with 'schedctl cluster secret', and copy the file to each node: --{SettingKeys.SecretFile}.");
            }
            else if (key == SettingKeys.Api && settings.ApiCertificate is null
                && !raw.IsOn(SettingKeys.InsecureListen))
            {
                _errors.Add($"--{key}: {at} is not a loopback address. Set --{SettingKeys.TlsCert} and "
                    + $"--{SettingKeys.TlsKey}, or allow it without encryption: --{SettingKeys.InsecureListen}.");
            }
        }
    }

    private CertificateFiles? ApiCertificate()
    {
        var (certificate, key) = (raw.Get(SettingKeys.TlsCert), raw.Get(SettingKeys.TlsKey));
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

    private HttpExposure WhatHttpServes()
    {
        var text = Text(SettingKeys.HttpServes);
        if (Enum.TryParse<HttpExposure>(text, ignoreCase: true, out var serves) && !char.IsAsciiDigit(text[0]))
        {
            return serves;
        }

        _errors.Add($"--{SettingKeys.HttpServes}: '{text}' is not one of health, metrics, all.");
        return HttpExposure.Health;
    }

    private NodeKeyFiles NodeKeys(int members)
    {
        var files = new NodeKeyFiles
        {
            Secret = raw.Get(SettingKeys.SecretFile),
            Authority = raw.Get(SettingKeys.NodeCa),
            Certificate = raw.Get(SettingKeys.NodeCert),
            Key = raw.Get(SettingKeys.NodeKey),
        };
        if (!files.AreNamed && !raw.IsOn(SettingKeys.NoTokens) && raw.Get(SettingKeys.Data) is { Length: > 0 } data)
        {
            var own = GeneratedSecret.PathIn(data);
            if ((members == 1 && raw.Get(SettingKeys.Join) is null) || File.Exists(own))
            {
                return new NodeKeyFiles { Secret = own, IsOwn = true };
            }

            _errors.Add(
                $"--{SettingKeys.SecretFile} is missing. A multi-node cluster requires a cluster secret. Generate "
                + "one with 'schedctl cluster secret', and copy the file to each node.");
        }

        try
        {
            if (files.AreNamed)
            {
                // Load the files only to validate them. An empty node ID is used because the real one is unknown until
                // the data directory is open.
                files.Load(nodeId: "");
            }
        }
        catch (InvalidDataException e)
        {
            _errors.Add(e.Message);
        }

        return files;
    }
}
