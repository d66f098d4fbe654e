using System.Net;
using System.Net.Sockets;
using Predastore.Http.Server;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

public sealed class ClientSocketSpecs
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task End_of_a_connection_should_be_seen_behind_unread_bytes(bool resets)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux tells the state of a connection");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using Socket server = await listener.AcceptSocketAsync();
        await client.SendAsync("a request"u8.ToArray());
        Assert.False(ClientSocket.HasClosed(server));

        client.Close(resets ? 0 : 10);

        await Poll.UntilAsync(() => ClientSocket.HasClosed(server), TimeSpan.FromSeconds(30));
    }
}
