using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>The guides for one host, as its operator types them on that host, with TLS.</summary>
public sealed class ServerGuidesSpecs(ITestOutputHelper output) : IDisposable
{
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly PageRunner _page = new("guides/deploy.md", output);
    private OtherDrive? _backups;

    public void Dispose()
    {
        _page.Dispose();
        _backups?.Dispose();
        _network.Dispose();
    }

    [Fact]
    public async Task Commands_should_work_with_a_certificate_that_does_not_cover_the_host()
    {
        await TlsHosts.PrepareAsync(_page, _network);
        await DeployAsync();
        await ManageUsersAsync();
        await BackUpAsync();
        await RestoreAsync();
        await ProtectTheKeyAsync();
        await ChangeDisksAsync();
        _page.AssertComplete();
    }

    private async Task DeployAsync()
    {
        _page.Include("guides/tls.md");
        _page.Omit("scripts/package.sh");
        _page.Omit("S3D_CLUSTER_SECRET");
        _page.Replacements["chown -R predastore:"] = ":";
        await _page.RunAsync("s3d server /mnt/disk{1...4}\n");
        string banner = await _page.WaitForAsync("cat host1.log", "aws s3 mb");
        Assert.Contains($"AWS_ENDPOINT_URL=https://{TlsHosts.Name}:9000 ", banner);
        await _page.RunAsync("--tls-cert");
        Assert.Contains("master key is not saved", await _page.RunAsync("systemctl enable"));

        await _page.RunAsync("s3.disk_reserve");
        await _page.WaitForAsync("s3d admin settings show --json", "\"needsRestart\": false");
        await _page.TypeAsync("s3d wait");
        await _page.RunAsync("settings show");
    }

    private async Task ManageUsersAsync()
    {
        _page.Include("guides/users.md");
        await _page.TypeAsync("""
            s3d bucket create demo assets photos
            echo '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:PutObject","Resource":"*"}]}' > uploads.json
            """);
        _page.Replacements["AKIAOAQEXYU67JANDLDN"] = Regex.Match(await _page.RunAsync("user add"), "AKIA\\w+").Value;
        await _page.RunAsync("policy set");
        await _page.RunAsync("user show");
        _page.Replacements["s3d admin trace --denied --bucket demo"] = "s3d admin trace --denied --bucket demo --for 1s";
        await _page.RunAsync("access explain");
        await _page.RunAsync("key disable");
        _page.Replacements["login.example.org"] = _network.Host(9);
        await _page.RunAsync("provider add");
        await _page.RunAsync("quota set");
        await _page.RunAsync("bucket anonymous");
    }

    private async Task BackUpAsync()
    {
        _page.Include("guides/backups.md");
        _page.Include("guides/master-key.md");
        _page.Varying.AddRange([@"(?<=go to )\S+", @"(?<=Snapshot \d+-)\w+", @"(?<=Read )[\d.]+ \w+"]);
        _page.Replacements["2027-01-28T11:00Z"] = "$(date -u +%FT%TZ)";
        _backups = new OtherDrive(Path.Combine(_page.Shell.Folder, "backups"));
        await _page.TypeAsync($"""
            s3d bucket anonymous photos public
            head -c 300000 /dev/urandom > cat.jpg
            {Photo()} --upload-file cat.jpg
            """);
        await _page.RunAsync("master-key export");
        await _page.RunAsync("confirm-saved");
        await _page.WaitForAsync("s3d status", "health: ok");
        await _page.TypeAsync("echo 'six random words of the guide' > passphrase.txt");
        await _page.RunAsync("master-key passphrase");
        await _page.RunAsync("backup schedule");
        await _page.RunAsync("backup verify");
        await _page.RunAsync("s3d admin backup --repository");
        foreach (string words in (string[])["--key 2026/cat.jpg", "--all --at"])
        {
            await _page.TypeAsync($"{Photo()} --request DELETE");
            await _page.RunAsync(words);
            await _page.TypeAsync($"{Photo()} | cmp - cat.jpg");
        }

        await _page.RunAsync("backup prune");
    }

    // A test copy on another host. The other procedures of that page contact no running node, or need a damaged one.
    private async Task RestoreAsync()
    {
        const string Recover = "--from /mnt/backups --encryption-key-file";
        foreach (string words in (string[])[Recover, "recovery status", "recovery resume"])
            _page.Include("guides/recovery.md", only: words);
        await _page.TypeAsync("on 3; mkdir $ROOT/disk{1..4}");
        await _page.TypeAsync($"{_page.CommandsOf(Recover).Replace("{1...2}", "{1...4}").TrimEnd()} --yes");
        await _page.TypeAsync("serve $ROOT/disk{1...4}");
        await _page.RunAsync("recovery status");
        await _page.RunAsync("recovery resume");
        await _page.TypeAsync($"{TlsHosts.Curl(_network.Host(3), "/photos/2026/cat.jpg")} | cmp - cat.jpg; stop; on 1");
    }

    private async Task ProtectTheKeyAsync()
    {
        _page.Varying.AddRange([@"(?<=master key )\w{16}", @"(?<=old one in )\S+"]);
        await _page.RunAsync("master-key rotate");

        // That block creates a store, here on a second host. It generates its root key, which the commands must find.
        await _page.TypeAsync("on 2; mkdir $ROOT/state; unset S3D_ROOT_USER S3D_ROOT_PASSWORD");
        await _page.RunAsync("--encryption-key-file /var/lib");
        await _page.TypeAsync("s3d status; stop; on 1; export S3D_ROOT_USER=admin S3D_ROOT_PASSWORD=a-long-secret");
    }

    private async Task ChangeDisksAsync()
    {
        _page.Include("guides/disks.md");
        _page.Replacements["host2:/mnt/"] = "$ROOT/";
        _page.Replacements["--id 7"] = "--id 5";
        await _page.RunAsync("s3d admin node list");
        await _page.TypeAsync("mkdir $ROOT/disk5 $ROOT/ssd");
        await _page.RunAsync("{1...5}");
        await _page.WaitForAsync("s3d status", "disks: 5 ok");

        // The new disk may not be in the ring yet. A drain that is accepted must hold.
        string[] lines = _page.CommandsOf("disk drain").Split('\n');
        Assert.Contains("draining", await _page.WaitForAsync(lines[0], "ring epoch"));
        await _page.Shell.RunAsync(lines[1]);
        await _page.WaitForAsync("s3d admin disk list", "removed");
        await _page.RunAsync("--metadata-dir");

        await _page.TypeAsync("mv $ROOT/disk2 $ROOT/broken");
        await _page.WaitForAsync(_page.CommandsOf("s3d admin disk list"), "disk2 has failed");
        await _page.TypeAsync("mkdir $ROOT/disk2");
        await _page.RunAsync("disk renew");
        await _page.WaitForAsync("s3d status", "disks: 4 ok");
        Assert.Contains(" 0 missing", await _page.RunAsync("s3d admin fsck"));
    }

    private string Photo() => TlsHosts.Curl(_network.Host(1), "/photos/2026/cat.jpg");
}
