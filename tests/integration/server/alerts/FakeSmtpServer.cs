using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Tests.Integration.Notifications;

/// <summary>An SMTP server that accepts and records every email.</summary>
/// <param name="certificate">If set, the server offers STARTTLS and requires a login.</param>
internal sealed class FakeSmtpServer(X509Certificate2? certificate = null) : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public string Address => $"{_listener.LocalEndpoint}";

    public List<string> Mails { get; } = [];

    /// <summary>Emails with this text get a permanent error, as from a content filter.</summary>
    public string? Forbidden { get; set; }

    public void Start()
    {
        _listener.Start();
        _ = RunAsync();
    }

    public void Dispose() => _listener.Dispose();

    private async Task RunAsync()
    {
        while (true)
        {
            try
            {
                using var client = await _listener.AcceptTcpClientAsync();
                await TalkAsync(client);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
            catch (Exception e) when (e is AuthenticationException or IOException)
            {
                // The client rejected the server's certificate.
            }
        }
    }

    private async Task TalkAsync(TcpClient client)
    {
        await using var plain = client.GetStream();
        using var asked = new StreamReader(plain, leaveOpen: true);
        await using (var answers = new StreamWriter(plain, leaveOpen: true) { NewLine = "\r\n", AutoFlush = true })
        {
            await answers.WriteLineAsync("220 here");
            if (certificate is null)
            {
                await TalkAsync(asked, answers, "250 ok");
                return;
            }

            await asked.ReadLineAsync();
            await answers.WriteLineAsync("250 STARTTLS");
            await asked.ReadLineAsync();
            await answers.WriteLineAsync("220 begin");
        }

        await using var secure = new SslStream(plain);
        await secure.AuthenticateAsServerAsync(certificate);
        using var reader = new StreamReader(secure);
        await using var writer = new StreamWriter(secure) { NewLine = "\r\n", AutoFlush = true };
        await TalkAsync(reader, writer, "250 AUTH PLAIN");
    }

    private async Task TalkAsync(StreamReader reader, StreamWriter writer, string greeting)
    {
        while (await reader.ReadLineAsync() is { } line)
        {
            if (line != "DATA")
            {
                await writer.WriteLineAsync(
                    line == "QUIT" ? "221 bye"
                    : line.StartsWith("AUTH", StringComparison.Ordinal) ? "235 welcome"
                    : line.StartsWith("EHLO", StringComparison.Ordinal) ? greeting
                    : "250 ok");
                continue;
            }

            await writer.WriteLineAsync("354 go on");
            var mail = new List<string>();
            while (await reader.ReadLineAsync() is { } part and not ".")
            {
                mail.Add(part);
            }

            if (Forbidden is { } text && mail.Exists(part => part.Contains(text, StringComparison.Ordinal)))
            {
                await writer.WriteLineAsync("554 5.7.1 The content is rejected");
                continue;
            }

            lock (Mails)
            {
                Mails.Add(string.Join('\n', mail));
            }

            await writer.WriteLineAsync("250 kept");
        }
    }
}
