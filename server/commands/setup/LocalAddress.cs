using System.Net;
using System.Net.Sockets;
using Sched.Server.Tls;

namespace Sched.Server.Commands;

/// <summary>Finds the address at which the other machines reach this one.</summary>
internal static class LocalAddress
{
    private const string AddressOptionHint = "Specify the address that other machines should use: --address ADDRESS.";

    /// <param name="explicitAddress">The address from the command line, if any.</param>
    /// <param name="member">A node of the cluster that this one joins; null for a new cluster.</param>
    /// <param name="terminal">Prompts the user if there are several addresses.</param>
    /// <exception cref="InvalidDataException">No suitable address exists. The message includes the fix.</exception>
    public static IPAddress Detect(string? explicitAddress, IPAddress? member, Terminal terminal)
    {
        IReadOnlyList<IPAddress> all = [.. SelfIssuedCertificate.GetMachineAddresses()];
        if (explicitAddress is null)
        {
            return member is null
                ? ChooseOrPrompt([.. all.Where(IsNonLoopbackIPv4)], terminal)
                : GetSourceAddressFor(member);
        }

        var address = IPAddress.Parse(explicitAddress);
        return IPAddress.IsLoopback(address) || all.Contains(address)
            ? address
            : throw new InvalidDataException(
                $"--address: {address} is not an address of this machine. It has {string.Join(", ", all)}.");
    }

    /// <summary>Returns the only address, or prompts the user to choose.</summary>
    public static IPAddress ChooseOrPrompt(IReadOnlyList<IPAddress> candidates, Terminal terminal)
    {
        if (candidates.Count <= 1)
        {
            return candidates.SingleOrDefault() ?? throw new InvalidDataException(
                "This machine has no IPv4 address that other machines can reach. Specify one: --address ADDRESS.");
        }

        var prompt = $"This machine has several addresses: {string.Join(", ", candidates)}.";
        if (!terminal.IsInteractive)
        {
            throw new InvalidDataException($"{prompt} {AddressOptionHint}");
        }

        terminal.Error.Write($"{prompt}\nWhich one should other machines use? ");
        return IPAddress.TryParse(terminal.Input.ReadLine()?.Trim(), out var chosen) && candidates.Contains(chosen)
            ? chosen
            : throw new InvalidDataException(
                $"That is not one of its addresses. Run the command again. {AddressOptionHint}");
    }

    // Returns the source address of the route to the member. Connecting a UDP socket sends no packets.
    private static IPAddress GetSourceAddressFor(IPAddress member)
    {
        using var socket = new Socket(member.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Connect(member, port: 1);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException e)
        {
            throw new InvalidDataException(
                $"This machine has no route to {member}: {e.Message}. Check its network.", e);
        }
    }

    private static bool IsNonLoopbackIPv4(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address);
}
