using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Amazon.S3;
using Predastore.Actors.Problems;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Alerts;

/// <summary>The drill for the disks, the certificate, the backups and the objects of a single server.</summary>
public sealed class ServerDrillSpecs(ITestOutputHelper output) : IDisposable
{
    private const string Bucket = "photos";
    private const long DiskBytes = 400 << 20;

    private readonly OneServer _server = new();

    private ServerHosts Hosts => _server.Hosts;

    [SkippableFact]
    public async Task Dead_disk_should_send_one_message()
    {
        SmallDisk[] disks = MountDisks(4);
        Pager pager = await StartAsync(_server["disk{1...4}"]);
        await UploadAsync("before");
        _server.Logs.ExpectDiskErrors();
        disks[3].Dispose();

        string message = await pager.StartedAsync("disk-failed", _server["disk4"]);
        Assert.Contains("mount an empty disk at the same path", message);
        GroupCollection name = Regex.Match(message, @"\A([^:]+:(/[^:]+)):").Groups;
        Assert.Contains(name[1].Value, (await pager.FollowAsync(message)).Output);
        Hosts.Keep(SmallDisk.Mount(name[2].Value, DiskBytes));
        await Hosts.Admin.AdminAsync(
            [.. Regex.Match(message, "'s3d admin ([^']+) DISK'").Groups[1].Value.Split(' '), name[1].Value]);
        await pager.EndedAsync("disk-failed");
    }

    [SkippableFact]
    public async Task Nearly_full_store_should_send_one_message()
    {
        SmallDisk[] disks = MountDisks(2);
        Pager pager = await StartAsync(_server["disk{1...2}"]);
        Array.ForEach(disks, disk => disk.FillUp(leftBytes: DiskBytes / 8));

        string message = await pager.StartedAsync("disk-full", _server["disk1"]);
        Assert.Contains(_server["disk2"], message);
        Assert.Contains("Remove files of other programs", message);
        Array.ForEach(disks, disk => disk.Free());
        await pager.EndedAsync("disk-full");
    }

    [SkippableFact]
    public async Task Expiring_certificate_should_send_one_message_and_have_a_metric()
    {
        string file = _server["public.crt"];
        Hosts.CaFile = _server["ca.pem"];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=CA of the drill", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 ca =
            request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-1), DateTimeOffset.UtcNow.AddYears(1));
        await File.WriteAllTextAsync(Hosts.CaFile, ca.ExportCertificatePem());
        Administrator.Replace(_server["private.key"], System.Text.Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
        DateTimeOffset ends = Issue(file, daysLeft: 2);
        Prepare();
        string address = Hosts.Address(1);
        Hosts.StartLine(
            1,
            [
                "server", _server["data"], "--address", $"{address}:{ClusterFolder.S3Port}", "--tls-cert", file,
                "--tls-key", _server["private.key"], "--metrics", $"{address}:9464",
            ],
            null, null);
        Pager pager = await ConnectAsync();

        string message = await pager.StartedAsync("certificate-expiring", file);
        string metrics = await Hosts.MetricsAsync();
        Assert.Matches($$"""expiry_timestamp_seconds\{[^}]*use="s3"[^}]*\} {{ends.ToUnixTimeSeconds()}}""", metrics);
        Assert.Matches("""predastore_problem_alerting\{[^}]*code="certificate-expiring"[^}]*\} 1""", metrics);
        Assert.All(ProblemKinds.All, kind => Assert.Matches($$"""predastore_problems\{[^}]*code="{{kind.Code}}""", metrics));
        Assert.Equal(ends, (await Hosts.StatusAsync()).Nodes[0].CertificateEnds);
        Issue(Regex.Match(message, @"replace (\S+)\. ").Groups[1].Value, daysLeft: 80);
        await pager.EndedAsync("certificate-expiring");

        DateTimeOffset Issue(string path, int daysLeft)
        {
            var leaf = new CertificateRequest("CN=s3", key, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(System.Net.IPAddress.Parse(Hosts.Address(1)));
            leaf.CertificateExtensions.Add(names.Build());
            DateTimeOffset end = DateTimeOffset.UtcNow.AddDays(daysLeft);
            using X509Certificate2 made = leaf.Create(ca, end.AddDays(-90), end, [(byte)daysLeft]);
            File.WriteAllText(path, made.ExportCertificatePem());
            return made.NotAfter;
        }
    }

    [SkippableFact]
    public async Task Failed_backup_should_send_one_message()
    {
        Pager pager = await StartAsync(_server["data"]);
        await UploadAsync("saved");
        Hosts.PutOnOtherDrive("nas");
        string repository = Directory.CreateDirectory(_server["nas/backups"]).FullName;
        await Hosts.Admin.AdminAsync(
            "backup", "schedule", "--repository", repository, "--every", "1m", "--data-dir", _server["data"]);
        await _server.WaitForAsync("admin backup status", "last good backup");
        Directory.Move(repository, _server["nas/unplugged"]);

        string message = await pager.StartedAsync("backup-failed", repository);
        Assert.Contains("a repository that is missing", message);
        Directory.Move(_server["nas/unplugged"], repository);
        await pager.EndedAsync("backup-failed");
    }

    [SkippableFact]
    public async Task Lost_object_should_send_one_message()
    {
        Pager pager = await StartAsync(_server["data"]);
        await UploadAsync("2026/wedding.jpg");
        SegmentDamage.Apply(_server["data"], bytesMin: 100_000);
        await Hosts.Admin.AdminAsync("disk", "scrub");

        string message = await pager.StartedAsync("objects-lost", "2026/wedding.jpg");
        Assert.Contains("2026/wedding.jpg", (await pager.FollowAsync(message)).Output);
        string[] giveUp = Regex.Match(message, "If no copy exists, run 's3d admin ([^']+)'").Groups[1].Value.Split(' ');
        await Hosts.Admin.AdminAsync([.. giveUp, "--yes"]);
        await pager.EndedAsync("objects-lost");
    }

    public void Dispose() => _server.Dispose();

    private SmallDisk[] MountDisks(int count)
    {
        Skip.If(SmallDisk.WhyNot() is not null, "this machine lets nobody mount a tmpfs");
        return [.. Enumerable.Range(1, count).Select(number => _server.Mount($"disk{number}", DiskBytes))];
    }

    private void Prepare()
    {
        File.WriteAllText(_server["node.conf"], Pager.Hocon);
        (_server.Variables["S3D_HOCON"], _server.Variables["S3D_BUCKETS"]) = (_server["node.conf"], Bucket);
    }

    private Task<Pager> StartAsync(params string[] words)
    {
        Prepare();
        _server.Launch(words);
        return ConnectAsync();
    }

    private async Task<Pager> ConnectAsync()
    {
        await Hosts.ReadyAsync(1);
        await Hosts.WaitLevelAsync();
        await Hosts.ConfirmKeyAsync();
        return await Pager.ConnectAsync(Hosts, output);
    }

    private async Task UploadAsync(string key)
    {
        using AmazonS3Client s3 = _server.Client();
        await s3.PutObjectAsync(
            new() { BucketName = Bucket, Key = key, InputStream = new MemoryStream(Noise.Next(300_000)) });
    }
}
