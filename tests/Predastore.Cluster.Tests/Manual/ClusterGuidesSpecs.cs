using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>The guides for several hosts, as their operator types them on those hosts, with TLS.</summary>
public sealed class ClusterGuidesSpecs(ITestOutputHelper output) : IDisposable
{
    private const string Healthy =
        "status=$(s3d status --fail-if degraded) && [[ $status != *change-pending* ]] && echo healed";

    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly PageRunner _page = new("guides/upgrading.md", output);

    public void Dispose()
    {
        _page.Dispose();
        _network.Dispose();
    }

    [Fact]
    public async Task Commands_should_work_with_a_certificate_that_does_not_cover_the_hosts()
    {
        await TlsHosts.PrepareAsync(_page, _network);
        await FormAsync();
        await RestartAsync();
        await ChangeHostsAsync();
        _page.AssertComplete();
    }

    private async Task FormAsync()
    {
        _page.Include("guides/deploy.md", only: "S3D_CLUSTER_SECRET");
        _page.Replacements["YOUR-SECRET"] = "0123456789abcdef0123456789abcdef";
        _page.Replacements["serve http://host{1...3}/mnt/disk{1...2}"] = "launch "
            + string.Join(' ', Enumerable.Range(1, 3)
                .Select(host => $"https://{_network.Host(host)}$PWD/host{host}/disk{{1...2}}"));
        string start = _page.CommandsOf("S3D_CLUSTER_SECRET");
        await _page.TypeAsync($"for number in 3 2 1; do on $number\n{start}\ndone; s3d wait --timeout 150");
        await _page.WaitForAsync(Healthy, "healed");

        // A host that listens on all addresses is dialled at one that its internal certificate covers, as it covers this name.
        Assert.Contains($"subject: CN={TlsHosts.Name}", await _page.TypeAsync(
            $"curl --insecure --verbose --resolve localhost:9000:{_network.Host(1)} https://localhost:9000/_/health/live"));
    }

    private async Task RestartAsync()
    {
        _page.Replacements["curl -i http://host2:9000/_/health/stoppable"] =
            TlsHosts.Curl(_network.Host(2), "/_/health/stoppable");
        await _page.WaitForAsync($"{_page.CommandsOf("stoppable").TrimEnd()} && echo spared", "spared");
        await _page.RunAsync("systemctl restart");
        await _page.WaitForAsync(Healthy, "healed");
        await _page.RunAsync("node maintenance");
        await _page.TypeAsync("s3d admin node maintenance --node 3 --end");
        await _page.RunAsync("upgrade finish");

        // The commands must work before and after the server has loaded a renewed certificate.
        TlsHosts.IssueCertificate(_page);
        await _page.TypeAsync("s3d status");
        await _page.WaitForAsync($"{TlsHosts.Curl(_network.Host(1), "/_/health/ready")} && echo renewed", "renewed");
        await _page.TypeAsync("s3d status");
    }

    // The new hosts get no root credentials, and neither do the commands on them.
    private async Task ChangeHostsAsync()
    {
        _page.Include("guides/hosts.md");
        _page.Replacements["s3d token $ROOT/disk1"] = "token=$(s3d token $ROOT/disk1); on 4";
        _page.Replacements["--join host1 --token TOKEN"] = $"--join {_network.Host(1)} --token $token";
        await _page.TypeAsync("unset S3D_ROOT_USER S3D_ROOT_PASSWORD S3D_CLUSTER_SECRET");
        await _page.RunAsync("s3d token");
        await _page.WaitForAsync("s3d admin disk list", ", 8 disks,");

        await _page.TypeAsync("token=$(s3d token $ROOT/disk1); on 5");
        await _page.RunAsync("--metadata-dir");
        await _page.TypeAsync("on 4");
        await _page.WaitForAsync(Healthy, "healed");
        _page.Replacements["--node 5"] = "--node 5 --allow-reduced-redundancy";
        await _page.RunAsync("node remove");
        await _page.RunAsync("erasure set");
    }
}
