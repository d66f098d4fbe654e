using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Host.Features.Events;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests.Events;

/// <summary>Each kind of target has another library. None may say a word to a server with a wrong certificate.</summary>
public sealed class TargetCertificateSpecs
{
    // Every certificate of the development CA is valid for 127.0.0.1.
    internal const string Host = "127.0.0.2";

    [Theory]
    [InlineData(TargetKind.Webhook, "https")]
    [InlineData(TargetKind.Nats, "tls")]
    [InlineData(TargetKind.Kafka, "kafkas")]
    [InlineData(TargetKind.Amqp, "amqps")]
    public async Task Target_should_be_spoken_to_only_with_a_certificate_of_its_ca_for_its_host(TargetKind kind, string scheme)
    {
        using DevelopmentCa ca = DevelopmentCa.Create("test"), namesake = DevelopmentCa.Create("test");
        bool[] spoken = await Task.WhenAll(
            IsSpokenToAsync(kind, scheme, ca.IssueNode(1, [Host]), ca.CertificatePem),
            IsSpokenToAsync(kind, scheme, namesake.IssueNode(1, [Host]), ca.CertificatePem),
            IsSpokenToAsync(kind, scheme, ca.IssueNode(1, ["other.test"]), ca.CertificatePem),
            IsSpokenToAsync(kind, scheme, ca.IssueNode(1, [Host]), ""));
        Assert.Equal([true, false, false, false], spoken);
    }

    internal static async Task<bool> IsSpokenToAsync(TargetKind kind, string scheme, IssuedCertificate shown, string trusted)
    {
        using var limit = new CancellationTokenSource(WaitLimit.Seconds(60));
        using var listener = new TcpListener(IPAddress.Parse(Host), 0);
        listener.Start();
        var row = new TargetRow { Kind = kind, Address = $"{scheme}://{listener.LocalEndpoint}", Topic = "t", Ca = trusted };
        Task sending = Task.Run(() => SendAsync(row, limit.Token));
        bool heard = await HearAsync(listener, shown, greets: kind == TargetKind.Nats, limit.Token);
        listener.Stop();
        await limit.CancelAsync();
        await sending;
        return heard;
    }

    private static async Task SendAsync(TargetRow row, CancellationToken cancel)
    {
        var masters = new MasterKeys(new MasterKey(new byte[MasterKey.SizeBytes]));
        await using var link = new TargetLink(TargetAccess.Opener(masters), TimeProvider.System);
        try
        {
            Assert.NotNull(Assert.Single(await link.SendAsync(row, [new("id", "bucket/key", "{}"u8.ToArray())], cancel)));
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The library was still trying when the server went away.
        }
    }

    private static async Task<bool> HearAsync(
        TcpListener listener, IssuedCertificate shown, bool greets, CancellationToken cancel)
    {
        using TcpClient client = await listener.AcceptTcpClientAsync(cancel);
        if (greets)
            await client.GetStream().WriteAsync("INFO {\"max_payload\":1024,\"tls_required\":true}\r\n"u8.ToArray(), cancel);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(shown.CertificatePem, shown.KeyPem);
        await using var tls = new SslStream(client.GetStream());
        try
        {
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate }, cancel);
            return await tls.ReadAsync(new byte[1], cancel) > 0;
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
