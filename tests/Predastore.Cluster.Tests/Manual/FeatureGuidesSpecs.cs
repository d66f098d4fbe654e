using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Alerts;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>The guides of the features, as an operator types them on the host, with TLS.</summary>
public sealed class FeatureGuidesSpecs(ITestOutputHelper output) : IDisposable
{
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly PageRunner _page = new("guides/administrators.md", output);

    private string Cat => TlsHosts.Curl(_network.Host(1), "/photos/2027/cat.jpg");

    public void Dispose()
    {
        _page.Dispose();
        _network.Dispose();
    }

    [SkippableFact]
    public async Task Commands_should_work_with_a_certificate_that_does_not_cover_the_host()
    {
        await _page.RequireAwsCliAsync();
        await using AlertHook hook = await AlertHook.StartAsync(_network.Host(254));
        await TlsHosts.PrepareAsync(_page, _network);

        // The second store stands for one with a publicly trusted certificate.
        await _page.TypeAsync($$"""
            export S3D_ROOT_USER=admin S3D_ROOT_PASSWORD=a-long-secret AWS_DEFAULT_REGION=us-east-1 SSL_CERT_FILE=$PWD/dr.pem
            aws() {
              AWS_ACCESS_KEY_ID=$S3D_ROOT_USER AWS_SECRET_ACCESS_KEY=$S3D_ROOT_PASSWORD \
                command aws --endpoint-url https://$S3D_ADDRESS --no-verify-ssl "$@"
            }
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=dr -days 90 \
              -addext subjectAltName=IP:{{_network.Host(2)}} -keyout dr.key -out dr.pem
            on 2; launch $ROOT/disk1 --tls-cert dr.pem --tls-key dr.key
            on 1; serve $ROOT/disk{1...3}
            s3d bucket create photos media volumes
            s3d bucket anonymous photos public
            s3d bucket anonymous media public
            seq 100000 > cat.jpg
            {{Cat}} --upload-file cat.jpg
            """);
        await AddAdministratorsAsync();
        await CompressAsync();
        await RewindAsync();
        await ReplicateAsync();
        await NotifyAsync(hook);
        await MonitorAsync();
        await AlertAsync(hook);
        _page.AssertComplete();
    }

    private async Task AddAdministratorsAsync()
    {
        string policy = PageRunner.Read("guides/administrators.md").Split("```json\n")[1].Split('\n')[0];
        Assert.Contains("grafana", await _page.RunAsync("user add"));
        await _page.TypeAsync($"echo '{policy}' > quotas.json; s3d admin user add --name bob");
        await _page.RunAsync("policy set");

        await _page.TypeAsync("""
            s3d admin policy set --name consoleAdmin --file quotas.json
            s3d admin policy disable-admin --name consoleAdmin
            """);
        string[] lines = _page.CommandsOf("enable-admin").Split('\n');
        string revision = Regex.Match(await _page.TypeAsync(lines[0]), @"--if-revision (\w+)").Groups[1].Value;
        await _page.TypeAsync(lines[1].Replace("REVISION", revision));
    }

    private async Task CompressAsync()
    {
        _page.Include("guides/compression.md");
        _page.Replacements["compression convert"] = "compression convert --yes";
        await _page.RunAsync("compression set");

        // The conversions have ended when the last command runs.
        Assert.EndsWith("No conversion is running.\n", await _page.RunAsync("compression estimate", exitCode: 6));
    }

    private async Task RewindAsync()
    {
        _page.Include("guides/rewind.md");
        string media = TlsHosts.Curl(_network.Host(1), "/media/photos/a.jpg");
        await _page.TypeAsync($"{media} --upload-file cat.jpg; {media} --request DELETE");
        string[] lines = _page.CommandsOf("rewind log").Split('\n');
        string incident = Regex.Match(await _page.TypeAsync(lines[0]), @"deleted-\d+").Value;
        await _page.TypeAsync($"{lines[2].Replace("deleted-4711", incident)} --yes; {media} | cmp - cat.jpg");

        // A time names the start of its second, and the deletion must come after it.
        DateTimeOffset before = DateTimeOffset.UtcNow.AddSeconds(1);
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > before.AddSeconds(1), PageShell.Limit);
        await _page.TypeAsync($"{Cat} --request DELETE");
        _page.Replacements["--at 10m"] = $"--at {before:yyyy-MM-ddTHH:mm:ssZ}";
        _page.Replacements["2027-01-31T12:00Z"] = $"{before:yyyy-MM-ddTHH:mm:ssZ} --yes";
        _page.Replacements["--to photos-test"] = "--to photos-test --yes";
        _page.Replacements["20270131t120000z-s3alias/cat.jpg cat.jpg"] =
            $"{before:yyyyMMdd't'HHmmss'z'}-s3alias/2027/cat.jpg old";
        _page.Replacements["7d --lock"] = "7d --lock --yes";
        _page.Replacements["500GB"] = "500GB --yes";
        await _page.RunAsync("s3alias");
        await _page.RunAsync("rewind restore");
        await _page.TypeAsync($"cmp old cat.jpg; {Cat} | cmp - cat.jpg; s3d admin group add --name design");
        await _page.RunAsync("--may-restore");
        await _page.RunAsync("rewind limit");
        await _page.RunAsync("rewind set");
    }

    // The buckets have no versioning, so the guide asks for --deletes.
    private async Task ReplicateAsync()
    {
        _page.Include("guides/replication.md");
        _page.Replacements["'copy-*'"] = "'copy-*' --deletes";
        _page.Replacements["--allow"] = "--deletes --allow";
        _page.Replacements["dr.example.com"] = _network.Host(2);
        _page.Varying.AddRange([@"(?<=Sent so far: ).*", @"(?<=The lag is ).*"]);
        await _page.TypeAsync("on 2; s3d wait; s3d bucket create copy-photos");
        Match key = Regex.Match(await _page.RunAsync("remote accept"), @"(LINK-\w+).*Secret: +(\S+)", RegexOptions.Singleline);
        _page.Replacements["LINK-..."] = key.Groups[1].Value;
        await _page.TypeAsync($"echo '{key.Groups[2].Value}' > dr.secret; on 1");
        await _page.RunAsync("remote set");
        await _page.RunAsync("put-bucket-replication");
        await _page.RepeatAsync("replication status");
    }

    private async Task NotifyAsync(AlertHook hook)
    {
        _page.Include("guides/events.md", only: "s3d admin");
        _page.Replacements["https://thumbs.example.com"] = hook.Url;
        await _page.TypeAsync("echo a-token > token.txt");
        await _page.RunAsync("events set");
        await _page.TypeAsync($"{Cat} --upload-file cat.jpg");
        await Poll.UntilAsync(() => hook.Of("POST /s3").Any(one => $"{one}".Contains("cat.jpg")), PageShell.Limit);
    }

    private async Task MonitorAsync()
    {
        _page.Include("guides/monitoring.md");
        _page.Include("guides/history.md");
        _page.Replacements["--slower 100ms"] = "--slower 100ms --for 1s";
        await _page.WaitForAsync("s3d admin fsck", "exact");
        await _page.RunAsync("fsck");
        await _page.RunAsync("trace");
        Assert.Contains("grafana", await _page.RunAsync("audit"));
        await _page.RunAsync("admin history");
        await _page.TypeAsync($"{_page.CommandsOf("s3d support")}test -s s3d-support-*.zip");
    }

    // The page shows a message and a status of a cluster, so those are only illustrations here.
    private async Task AlertAsync(AlertHook hook)
    {
        await using var mail = new MailBox(_network.Host(254));
        await mail.StartAsync();
        _page.Include("guides/alerts.md");
        _page.Replacements["smtp://mail.example.com:587"] = string.Join(' ', [mail.Server[^1], .. mail.Trust]);
        await _page.TypeAsync($"""
            echo {hook.Url}/chat > slack-url.txt; echo {hook.Url}/ping > heartbeat-url.txt; cp {mail.PasswordFile} password.txt
            {_page.CommandsOf("--kind mail")}
            """);
        await _page.RunAsync("--kind chat");
        await _page.RunAsync("--kind heartbeat");
        await _page.RunAsync("alert test");
        Assert.Equal((2, 1), ((await mail.ReadAsync()).Length, hook.Of("POST /chat").Length));

        await _page.TypeAsync("mv $ROOT/disk2 $ROOT/broken");
        string status = await _page.WaitForAsync(_page.CommandsOf("s3d status"), "disk-failed since");
        _page.Replacements["host2:/mnt/disk2"] = Regex.Match(status, @"! (\S+disk2): Disk").Groups[1].Value;
        await _page.RunAsync("problem acknowledge");
        Assert.Contains("disk-failed", await _page.RunAsync("problem history"));
    }
}
