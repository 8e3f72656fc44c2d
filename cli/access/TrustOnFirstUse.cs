using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Wire.Api;

namespace Sched.Cli.Access;

/// <summary>
/// Establishes trust in a cluster's self-generated CA. The user verifies the CA's fingerprint once. The CA is then
/// stored for the login's endpoints only, where the user's schedctl and .NET clients find it.
/// </summary>
internal sealed class TrustOnFirstUse
{
    private const int MaxResponseBytes = 64 << 10;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);

    private readonly Option<string?> _fingerprint = new("--fingerprint")
    {
        Description = "The expected fingerprint of the cluster's CA, for scripts. 'cluster ca' prints it on a node.",
        HelpName = "TEXT",
    };

    private readonly Option<FileInfo?> _file = new("--ca")
    {
        Description = "A PEM file with the CA that signed the nodes' certificates, such as a corporate CA.",
        HelpName = "FILE",
    };

    private delegate bool CertificateCheck(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors);

    public IEnumerable<Option> Options => [_fingerprint, _file];

    /// <summary>
    /// Asks the user to confirm the cluster's CA and stores it, unless the node's certificate is already trusted.
    /// A fingerprint on the command line is always checked.
    /// </summary>
    /// <returns>False if the user declined.</returns>
    public async Task<bool> MeetAsync(CommandContext context, CancellationToken stop)
    {
        var expected = context.Parsed.GetValue(_fingerprint);
        if (expected is not null && (context.Parsed.GetValue(_file) is not null || !context.Endpoints.All(IsTls)))
        {
            throw new UsageException("--fingerprint requires that all URLs start with https://, and excludes --ca.");
        }

        if (context.Parsed.GetValue(_file) is { } file)
        {
            var text = InputFile.ReadText(context.Environment, file.FullName, _file.Name);
            var authorities = new X509Certificate2Collection();
            try
            {
                X509Certificate2.CreateFromPem(text).Dispose();
                authorities.ImportFromPem(text);
            }
            catch (CryptographicException e)
            {
                throw new UsageException($"--ca: '{file}' is not a certificate in PEM format: {e.Message}", e);
            }

            Store(context, authorities);
            return true;
        }

        if (!IsTls(context.Endpoints[0]))
        {
            return true;
        }

        var (authority, isTrusted) = await AskAsync(context, stop);
        if (isTrusted && expected is null)
        {
            return true;
        }

        using var certificate = FirstOf(authority) ?? throw new UsageException(
            $"{context.Endpoints[0]} has no self-generated CA to verify. Get the CA certificate from whoever issued "
            + "the node's certificate, and use --ca FILE.");
        var print = NodeTrust.FingerprintOf(certificate);
        if (expected is not null)
        {
            if (!string.Equals(expected.Trim(), print, StringComparison.OrdinalIgnoreCase))
            {
                throw new UsageException($"--fingerprint: {context.Endpoints[0]} has a different CA, {print}. Is "
                    + "this the right cluster?");
            }
        }
        else if (!context.Environment.IsInputTerminal)
        {
            throw new UsageException($"This machine does not trust the CA of {context.Endpoints[0]} yet. Run "
                + "'schedctl --socket DATA/admin.sock cluster ca' on a node, and add --fingerprint TEXT.");
        }
        else
        {
            await context.Environment.Error.WriteLineAsync(
                $"This machine does not trust the cluster at {context.Endpoints[0]} yet. Its fingerprint is\n\n"
                + $"    {print}\n\nRun 'schedctl --socket DATA/admin.sock cluster ca' on a node; DATA is its "
                + "directory, "
                + "such as /var/lib/sched.\nContinue only if it prints the same fingerprint.");
            if (!await ConfirmationPrompt.AskAsync(context, stop))
            {
                return false;
            }
        }

        await TrustAsync(context, certificate, stop);
        return true;
    }

    // Only the verified CA is stored, and nothing else from a response. Anyone can serve its certificate, so a node
    // must also present a certificate that this CA has issued.
    private static async Task TrustAsync(CommandContext context, X509Certificate2 authority, CancellationToken stop)
    {
        Store(context, [authority]);
        var (_, isTrusted) = await AskAsync(
            context.Endpoints, (node, chain, errors) => NodeTrust.IsIssuedBy([authority], node, chain, errors), stop);
        if (!isTrusted)
        {
            throw new UsageException(
                $"The certificate of {context.Endpoints[0]} is not signed by this CA. Is the connection being "
                + "intercepted?");
        }
    }

    /// <summary>
    /// Returns the cluster's self-generated CA certificate, or null if the node's certificate was issued by another CA.
    /// </summary>
    public static async Task<string?> FindAsync(CommandContext context, CancellationToken stop) =>
        (await AskAsync(context, stop)).Authority;

    /// <summary>Creates the <c>cluster ca</c> command, which prints the cluster's CA certificate.</summary>
    public static Command NewPrint(GlobalOptions globals, CliEnvironment environment)
    {
        var secretFile = new Option<string?>("--secret-file")
        {
            Description = "Derive the CA from the cluster secret in this file, without connecting to a node.",
            HelpName = "FILE",
        };
        var print = new Command(
            "ca",
            "Prints the cluster's CA certificate, for a client's SCHED_CA_FILE. The fingerprint goes to standard "
            + "error.")
        {
            secretFile,
        };
        print.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var (authority, isTrusted) = parsed.GetValue(secretFile) is { } file
                ? (Derive(InputFile.ReadText(environment, file, secretFile.Name), file), true)
                : await AskAsync(context, stop);
            if (authority is null || !isTrusted)
            {
                throw new UsageException(authority is null
                    ? "This node has no self-generated certificate."
                    : "This machine does not trust the node yet. Log in first: schedctl login URL.");
            }

            using var certificate = X509Certificate2.CreateFromPem(authority);
            await environment.Error.WriteLineAsync($"fingerprint {NodeTrust.FingerprintOf(certificate)}");
            await environment.Out.WriteAsync(authority);
        });
        return print;
    }

    private static string Derive(string text, string file) => string.Concat(
        (SecretAuthority.ParseSecrets(text) ?? throw new UsageException(
            $"--secret-file: {InputFile.NameOf(file)} must contain one or two secrets, one per line. Generate one "
            + "with: schedctl cluster secret"))
        .Select(static secret =>
        {
            using var authority = SecretAuthority.ForApi(secret);
            return $"{authority.ExportCertificatePem()}\n";
        }));

    private static bool IsTls(string endpoint) => endpoint.StartsWith("https:", StringComparison.OrdinalIgnoreCase);

    private static X509Certificate2? FirstOf(string? pem)
    {
        try
        {
            return pem is null ? null : X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static Task<(string? Authority, bool IsTrusted)> AskAsync(CommandContext context, CancellationToken stop) =>
        AskAsync(context.Endpoints, new NodeTrust(null, context.Endpoints, context.Environment.Variable).Trusts, stop);

    // Fetches the CA from the first node that responds.
    private static async Task<(string? Authority, bool IsTrusted)> AskAsync(
        string[] endpoints, CertificateCheck trusts, CancellationToken stop)
    {
        foreach (var endpoint in endpoints[..^1])
        {
            try
            {
                return await AskAsync(endpoint, trusts, stop);
            }
            catch (UsageException)
            {
                // Try the next endpoint.
            }
        }

        return await AskAsync(endpoints[^1], trusts, stop);
    }

    // Fetches the CA even from an untrusted server. The response is trusted only if every handshake was, because a
    // request can take several connections.
    [SuppressMessage("Reliability", "CA2000", Justification = "The client disposes its handler.")]
    [SuppressMessage("Security", "CA5359", Justification = "Only the CA is read, and the user verifies it.")]
    private static async Task<(string? Authority, bool IsTrusted)> AskAsync(
        string endpoint, CertificateCheck trusts, CancellationToken stop)
    {
        var (handshakes, mismatch) = (new List<bool>(), "");
        using var http = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            ConnectCallback = NodeSocket.ConnectorOf(endpoint),
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                {
                    handshakes.Add(trusts(certificate, chain, errors));
                    mismatch = NodeTrust.DescribeNameMismatch(certificate, errors) ?? "";
                    return true;
                },
            },
        })
        {
            Timeout = WaitTimeout,
            MaxResponseContentBufferSize = MaxResponseBytes,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        bool AreTrusted() => handshakes.Count > 0 && !handshakes.Contains(false);
        try
        {
            var address = new Uri(new Uri(NodeSocket.AddressOf(endpoint)), NodeTrust.Path);
            using var answer = await http.GetAsync(address, stop);
            if (mismatch.Length > 0)
            {
                throw new UsageException($"{endpoint}: {mismatch}");
            }

            var authority = answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(stop) : null;
            return (authority, AreTrusted() || NodeSocket.Is(endpoint));
        }
        catch (HttpRequestException) when (AreTrusted())
        {
            // Fetching the CA failed, perhaps because a proxy forwards only gRPC. That is harmless, because the
            // certificate is already trusted.
            return (null, true);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw new UsageException($"{endpoint} does not use TLS. On this machine, use http:// instead.", e);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !stop.IsCancellationRequested)
        {
            throw new UsageException($"{endpoint} is unreachable: {e.Message}", e);
        }
    }

    private static void Store(CommandContext context, X509Certificate2Collection authorities) =>
        (LoginAuthorities.Find(context.Environment.Variable)
            ?? throw new UsageException("There is no home directory to store the CA in."))
        .Write(context.Endpoints, authorities.ExportCertificatePems());
}
