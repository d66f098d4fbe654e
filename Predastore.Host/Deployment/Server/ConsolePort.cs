using System.Net;
using System.Net.Sockets;
using Predastore.Actors.Hosting;

namespace Predastore.Host.Deployment.Server;

/// <summary>Moves the console to a free port if its default port is in use, so that servers can share a machine.</summary>
internal static class ConsolePort
{
    public static async Task<ServerSettings> ChooseAsync(ServerSettings settings, CancellationToken cancel)
    {
        if (settings is not { Console: { Address: var console } listener } || settings.Values.Has(ServerSetting.ConsoleAddress))
            return settings;
        try
        {
            int port = FreePort(await ListenAddress.ResolveAsync(console.Host, cancel), console.Port);
            string warning = $"port {console.Port} is in use, so the console uses {port}; choose one with --console-address";
            return port == console.Port
                ? settings
                : settings with
                {
                    Console = listener with { Address = console with { Port = port } },
                    Warnings = [.. settings.Warnings, warning],
                };
        }
        catch (SocketException)
        {
            // The preflight check explains what is wrong with the address.
            return settings;
        }
    }

    private static int FreePort(IPAddress address, int preferred)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (address.Equals(IPAddress.IPv6Any))
            socket.DualMode = true;
        try
        {
            socket.Bind(new IPEndPoint(address, preferred));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse && preferred != 0)
        {
            return FreePort(address, 0);
        }
    }
}
