using System.Net.Sockets;
using System.Text;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests;

/// <summary>A cluster from nothing but <c>s3d setup</c>: each node gets only the files of its host, as from the installed package.</summary>
public sealed class SetupSpecs : HostsSpecs
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Three_hosts_should_become_a_cluster_and_tell_systemd()
    {
        var folder = new SetupFolder(_hosts);
        await folder.MakeAsync(null, ["setup", "--host", .. Enumerable.Range(1, 3).Select(_hosts.Address)]);
        string notices = _hosts.PathOf("notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(notices));
        folder.Start(1, new() { ["NOTIFY_SOCKET"] = notices });
        // The others do not run yet: a start must not wait for them.
        Assert.StartsWith("READY=1\n", await HearAsync(systemd));
        folder.Start(2);
        folder.Start(3);
        Assert.Equal("READY=1\nSTATUS=Ready", await HearAsync(systemd));
        await _hosts.RunAsync("wait", "--config", folder.Config, "--timeout", "60");
        using AmazonS3Client s3 = SetupFolder.ClientOf(File.ReadLines(folder["client.env"])
            .Select(line => line["export ".Length..].Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1].Trim('\'')));
        await s3.PutBucketAsync("demo");
        await s3.PutObjectAsync(new() { BucketName = "demo", Key = "a", ContentBody = "b" });
        Assert.Single((await s3.ListObjectsV2Async(new() { BucketName = "demo" })).S3Objects);

        await _hosts.StopAsync(1, 2, 3);
        Assert.StartsWith("STOPPING=1\n", await HearAsync(systemd));
    }

    private static async Task<string> HearAsync(Socket systemd)
    {
        using var patience = new CancellationTokenSource(ReadyTimeout);
        byte[] buffer = new byte[4096];
        return Encoding.UTF8.GetString(buffer, 0, await systemd.ReceiveAsync(buffer, patience.Token));
    }
}
