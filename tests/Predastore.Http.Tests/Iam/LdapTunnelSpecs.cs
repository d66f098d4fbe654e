using System.Formats.Asn1;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity.Ldap;
using Predastore.Testing;

namespace Predastore.Http.Tests.Iam;

public sealed class LdapTunnelSpecs
{
    [Fact]
    public async Task Only_the_connection_with_the_password_should_reach_the_directory()
    {
        using var timeout = new CancellationTokenSource(WaitLimit.Seconds(60));
        CancellationToken cancel = timeout.Token;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var tunnel = new LdapTunnel(new IdentityRow { Url = $"ldap://{listener.LocalEndpoint}" });
        await tunnel.ConnectAsync(cancel);
        using TcpClient directory = await listener.AcceptTcpClientAsync(cancel);
        int port = tunnel.Listen();

        using TcpClient silent = new(), stranger = new(), library = new();
        foreach (TcpClient client in (TcpClient[])[silent, stranger, library])
            await client.ConnectAsync(IPAddress.Loopback, port, cancel);
        await stranger.GetStream().WriteAsync(BindOf(new string('0', tunnel.Password.Length)), cancel);
        Assert.Equal(0, await stranger.GetStream().ReadAsync(new byte[1], cancel));

        await library.GetStream().WriteAsync(BindOf(tunnel.Password), cancel);
        await library.GetStream().ReadExactlyAsync(new byte[14], cancel);
        await library.GetStream().WriteAsync("first"u8.ToArray(), cancel);
        byte[] received = new byte[5];
        await directory.GetStream().ReadExactlyAsync(received, cancel);
        Assert.Equal("first"u8, received);
    }

    private static byte[] BindOf(string password)
    {
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteInteger(1);
            using (writer.PushSequence(new Asn1Tag(TagClass.Application, 0)))
            {
                writer.WriteInteger(3);
                writer.WriteOctetString([]);
                writer.WriteOctetString(Encoding.ASCII.GetBytes(password), new Asn1Tag(TagClass.ContextSpecific, 0));
            }
        }

        return writer.Encode();
    }
}
