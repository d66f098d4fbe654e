using System.Net.Quic;
using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Native;

/// <summary>Real nodes that may use only QUIC between them.</summary>
public sealed class QuicSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public Task Object_should_travel_over_quic_and_survive_the_loss_of_a_node()
        => ServerHosts.RunAsync(QuicOnly.Of(ClusterShape.Three), output, async cluster =>
        {
            string text = string.Join(' ', Enumerable.Range(0, 1_000_000));
            await cluster.Client().PutBucketAsync("quic");
            await cluster.Client().PutObjectAsync(new() { BucketName = "quic", Key = "key", ContentBody = text });
            Assert.Equal(["QUIC", "QUIC"], (await cluster.StatusAsync()).Transports.Select(peer => peer.Kind.ToUpperInvariant()));

            await cluster.KillAsync(1);

            Assert.Equal(text, await cluster.Client(2).TextAsync("quic", "key"));
        });

    [SkippableFact]
    public Task Shared_transport_should_be_refused_if_it_would_cut_nodes_off()
        => ServerHosts.RunAsync(QuicOnly.Of(ClusterShape.Three), output, async cluster =>
        {
            string file = cluster.Files["shared.toml"];
            string[] set =
            [
                "admin", "settings", "set", "--file", file, "--config", cluster.Files.ConfigFile,
                "--tls-ca", cluster.Files.CaFile, "--encryption-key-file", cluster.Files.KeyFile,
            ];
            await File.WriteAllTextAsync(file, "[transport]\nkind = 'tls'\n");
            Assert.Contains("nodes 1, 2, 3", (await S3dProcess.RunAsync(set)).Error);

            await File.WriteAllTextAsync(file, "[transport]\nkind = 'quic'\n");
            Assert.Contains("The settings are stored", (await S3dProcess.RunAsync(set)).Output);
        });

    [SkippableFact]
    public async Task Host_without_the_library_should_reject_shared_settings_that_require_quic()
    {
        Skip.If(QuicSupport.IsSupported, "the native library libmsquic is on this machine");
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        await server.Process.TerminateAsync();
        await server.StartAsync(server["data"], "--advertise", server.Host);

        await server.AskAsync("admin", "settings", "set", "transport.kind=quic", "--data-dir", server["data"]);

        await server.Hosts.PrintsAsync(1, "libmsquic");
        await server.WaitForAsync("status", "libmsquic");
    }

    [SkippableFact]
    public async Task Restarted_node_should_reset_its_old_connections()
    {
        using ServerHosts cluster = await ServerHosts.StartAsync(QuicOnly.Of(ClusterShape.Three), output);
        if (!QuicSupport.IsSupported)
            throw new PlatformNotSupportedException();
        ClusterFolder files = cluster.Files;
        using var trust = ClusterTrust.LoadFiles(files.CaFile, files["certs/node-2.pem"], files["certs/node-2-key.pem"]);
        TimeSpan timeout = TimeSpan.FromMinutes(2);
        await using var transport =
            new QuicTransport(trust, new() { QuicConnectionsPerPeer = 1, DialTimeout = timeout, StreamIdle = timeout });
        var peer = new Peer(1, cluster.Address(1), cluster.Network.DataPort(1));
        await new ShardClient(transport).PingAsync(peer);
        await using ITransportStream old = await transport.OpenAsync(peer, CancellationToken.None);

        await cluster.RestartAsync(1);
        await cluster.WaitReadyAsync();

        TransportException error = await Assert.ThrowsAsync<TransportException>(async () =>
        {
            await old.WriteAsync(new byte[100], last: true, CancellationToken.None);
            await old.ReadAsync(new byte[1], CancellationToken.None);
        });
        Assert.NotEqual(QuicError.ConnectionTimeout, Assert.IsType<QuicException>(error.InnerException).QuicError);
        await new ShardClient(transport).PingAsync(peer);
    }
}
