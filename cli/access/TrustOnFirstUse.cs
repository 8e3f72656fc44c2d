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
/// stored, so that all Sched clients run by that user trust the cluster's nodes.
/// </summary>
internal sealed class TrustOnFirstUse
{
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

    public IEnumerable<Option> Options => [_fingerprint, _file];

    /// <summary>
    /// Asks the user to confirm the cluster's CA and stores it, unless the node's certificate is already trusted.
    /// </summary>
    /// <returns>False if the user declined.</returns>
    public async Task<bool> MeetAsync(CommandContext context, CancellationToken stop)
    {
        if (context.Parsed.GetValue(_file) is { } file)
        {
            var text = InputFile.ReadText(context.Environment, file.FullName, _file.Name);
            try
            {
                X509Certificate2.CreateFromPem(text).Dispose();
            }
            catch (CryptographicException e)
            {
                throw new UsageException($"--ca: '{file}' is not a certificate in PEM format: {e.Message}", e);
            }

            Store(context.Environment, text);
            return true;
        }

        if (!context.Endpoints[0].StartsWith("https:", StringComparison.Ordinal))
        {
            return true;
        }

        var (authority, isTrusted) = await AskAsync(context.Endpoints, stop);
        if (isTrusted)
        {
            return true;
        }

        using var certificate = authority is null
            ? throw new UsageException(
                $"This machine does not trust the certificate of {context.Endpoints[0]}. Get the CA certificate from "
                + "whoever issued it, and add --ca FILE.")
            : X509Certificate2.CreateFromPem(authority);
        var print = NodeTrust.FingerprintOf(certificate);
        if (context.Parsed.GetValue(_fingerprint) is { } expected)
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

    // Stores the verified CA, then fetches the full CA list again over a connection validated against it. The first
    // response cannot be trusted, because a man in the middle could have added a CA.
    private static async Task TrustAsync(CommandContext context, X509Certificate2 authority, CancellationToken stop)
    {
        Store(context.Environment, authority.ExportCertificatePem());
        var (all, isTrusted) = await AskAsync(context.Endpoints, stop);
        Store(context.Environment, isTrusted
            ? all!
            : throw new UsageException(
                $"The certificate of {context.Endpoints[0]} is not signed by this CA. Is the connection being "
                + "intercepted?"));
    }

    /// <summary>
    /// Returns the cluster's self-generated CA certificate, or null if the node's certificate was issued by another CA.
    /// </summary>
    public static async Task<string?> FindAsync(CommandContext context, CancellationToken stop) =>
        (await AskAsync(context.Endpoints, stop)).Authority;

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
            "Prints the cluster's CA certificate, for use with Python, Node, curl or a browser. The fingerprint goes "
            + "to standard error.")
        {
            secretFile,
        };
        print.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var (authority, isTrusted) = parsed.GetValue(secretFile) is { } file
                ? (Derive(InputFile.ReadText(environment, file, secretFile.Name), file), true)
                : await AskAsync(context.Endpoints, stop);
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

    // Fetches the CA from the first node that responds.
    private static async Task<(string? Authority, bool IsTrusted)> AskAsync(string[] endpoints, CancellationToken stop)
    {
        foreach (var endpoint in endpoints[..^1])
        {
            try
            {
                return await AskAsync(endpoint, stop);
            }
            catch (UsageException)
            {
                // Try the next endpoint.
            }
        }

        return await AskAsync(endpoints[^1], stop);
    }

    // Fetches the CA without authenticating the server, so the caller must verify the fingerprint.
    [SuppressMessage("Reliability", "CA2000", Justification = "The client disposes its handler.")]
    [SuppressMessage("Security", "CA5359", Justification = "Only the CA is read, and the user verifies it.")]
    private static async Task<(string? Authority, bool IsTrusted)> AskAsync(string endpoint, CancellationToken stop)
    {
        var (isTrusted, mismatch) = (false, "");
        using var http = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = NodeSocket.ConnectorOf(endpoint),
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                {
                    isTrusted = NodeTrust.Trusts(certificate, chain, errors);
                    mismatch = NodeTrust.DescribeNameMismatch(certificate, errors) ?? "";
                    return true;
                },
            },
        })
        {
            Timeout = WaitTimeout,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        try
        {
            var address = new Uri(new Uri(NodeSocket.AddressOf(endpoint)), NodeTrust.Path);
            using var answer = await http.GetAsync(address, stop);
            if (mismatch.Length > 0)
            {
                throw new UsageException($"{endpoint}: {mismatch}");
            }

            var authority = answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(stop) : null;
            return (authority, isTrusted || NodeSocket.Is(endpoint));
        }
        catch (HttpRequestException) when (isTrusted)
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

    // Appends the CA to the user's trust file, which may also hold the CAs of other clusters.
    private static void Store(CliEnvironment environment, string authority)
    {
        var path = Path.Combine(
            UserConfigDirectory.Find(environment.Variable)
                ?? throw new UsageException("There is no home directory to store the CA in."),
            NodeTrust.FileName);
        var known = File.Exists(path) ? File.ReadAllText(path) : "";
        if (!known.Contains(authority.Trim(), StringComparison.Ordinal))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, $"{known}{authority.Trim()}\n");
        }
    }
}
