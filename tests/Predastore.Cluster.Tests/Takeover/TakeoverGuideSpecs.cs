using System.Text.RegularExpressions;
using Amazon.S3;
using Predastore.Cluster.Tests.Formation;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Manual;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>
/// docs/guides/takeover.md, as its reader types it. Each of the four hosts has its own network, its own /mnt and its own unit, so
/// MinIO and Predastore get the command line of the guide.
/// </summary>
[Collection(HostInterfaces.Name)]
public sealed class TakeoverGuideSpecs(ITestOutputHelper output)
{
    private const string Page = "guides/takeover.md";

    private const string Restart = "systemctl daemon-reload; systemctl stop minio; systemctl start minio; s3d wait --timeout 150";

    private const string Unit = """
        [Service]
        EnvironmentFile=-/etc/default/minio
        ExecStart=minio server $MINIO_OPTS $MINIO_VOLUMES
        """;

    // It does for that one unit what systemd does, which cannot run here.
    private const string Systemctl = """
        #!/bin/bash -e
        cd "$HOST"
        case $1 in
          daemon-reload)
            cat /etc/systemd/system/minio.service{,.d/*.conf} 2> /dev/null | sed -n 's/^ExecStart=//p' | tail -n 1 > line ;;
          stop) kill "$(< pid)" && tail --pid "$(< pid)" -f /dev/null ;;
          start)
            set -a && source /etc/default/minio
            MINIO_CI_CD=1 MINIO_UPDATE=off MINIO_BROWSER=off bash +B -c "exec $(< line)" >> "$HOST.log" 2>&1 &
            echo $! > pid ;;
        esac
        """;

    private const string Enter = """
        mount --bind "$HOST/default" /etc/default && mount --bind "$HOST/systemd" /etc/systemd && mount --bind hosts /etc/hosts
        mount --rbind "$HOST/mnt" /mnt
        HOME=$HOST exec "$@"
        """;

    private static readonly int[] Numbers = [1, 2, 3, 4];

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Guide_should_lead_from_the_unit_file_to_the_last_reclaimed_bucket()
    {
        OtherStore.Program(MinioLayout.Newest);
        await using BridgedHosts network = await BridgedHosts.MakeAsync();
        using var page = new PageRunner(Page, output);
        string[] settings = [.. Regex.Matches(PageRunner.Read(Page), "```ini\n(.*?)```", RegexOptions.Singleline)
            .Select(block => block.Groups[1].Value)];
        await PrepareAsync(page, network, settings[0]);
        await page.TypeAsync("everywhere 'systemctl daemon-reload; systemctl start minio'");
        using AmazonS3Client s3 = OneServer.ClientOf($"http://{network.Address(2)}:9000", "admin", "a-long-secret");
        await page.WaitForAsync("grep -l '^API' host?.log | wc -l", "4");
        await FillAsync(s3, new DriveInfo(Path.Join(network.Hosts.Data(1), "mnt/disk1")));
        List<string> expected = await InventoryAsync(s3, "photos", "vault");

        page.Varying.Add(@"\d+ %");
        await page.RunAsync("--check");

        string[] stop = ["everywhere", Quote(page.CommandsOf("daemon-reload"))], start =
            ["everywhere", Quote(page.CommandsOf("--no-block"))];
        await page.TypeAsync($"everywhere {Quote($"echo '{settings[1]}' >> /etc/default/minio")}");
        await SwitchAsync();
        await page.RunAsync("migrate status");
        StoreComparison.RequireSame(expected, await InventoryAsync(s3, "photos", "vault"));

        await page.TypeAsync($"everywhere {Quote(page.CommandsOf("rm /etc/systemd"))}; {string.Join(' ', start)}");
        await page.WaitForAsync("on 2 curl --silent --write-out '%{http_code}' minio2:9000/minio/health/cluster", "200");
        await page.WaitForAsync("cat host?.log | grep -c '^API: .*127.0.0.1'", "8");
        StoreComparison.RequireSame(expected, await InventoryAsync(s3, "photos", "vault"));
        await page.TypeAsync("everywhere 'rm -r /mnt/disk*/_predastore'");
        await SwitchAsync();

        await page.RunAsync("confirm-saved");
        await page.WaitForAsync("s3d admin migrate reclaim --all --dry-run", "can be reclaimed");
        await page.RunAsync("reclaim --bucket photos");
        Assert.Matches("photos .* closed(?s).*vault .* open", await page.TypeAsync("s3d admin migrate status"));
        await page.RunAsync("reclaim --all");

        await page.TypeAsync("everywhere \"sed -i 's/ --import-minio//' /etc/systemd/system/minio.service.d/s3d.conf\"");
        foreach (int host in Numbers)
            await page.TypeAsync($"on {host} sh -ec '{Restart}'");
        await page.TypeAsync($"everywhere {Quote(page.CommandsOf("_reclaiming"))}");
        Assert.Equal("_predastore", (await page.TypeAsync("everywhere 'ls -A /mnt/disk*' | grep -v '^/\\|^$' | sort -u")).Trim());
        StoreComparison.RequireSame(expected, await InventoryAsync(s3, "photos", "vault"));
        page.AssertComplete();

        Task SwitchAsync() => page.TypeAsync($"{string.Join(' ', stop)}; {string.Join(' ', start)}; "
            + "everywhere 'MINIO_CONFIG_ENV_FILE=/etc/default/minio s3d wait --timeout 60'");
    }

    private static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    // A second copy must not fit.
    private static async Task FillAsync(AmazonS3Client old, DriveInfo drive)
    {
        await Task.WhenAll(SourceObjects.PlainAsync(old, "photos"), SourceObjects.LockedAsync(old, "vault", 12));
        for (int round = 0; drive.AvailableFreeSpace > drive.TotalSize * 0.42; round++)
            await SourceObjects.EachAsync(
                Enumerable.Range(round * 8, 8), number => old.PutAsync("photos", $"{number}", Noise(4 * MiB, number)));
    }

    // "on N COMMAND" runs a command on a host. The reader's terminal is on host 1.
    private static async Task PrepareAsync(PageRunner page, BridgedHosts network, string settings)
    {
        string work = page.Shell.Folder;
        List<string> prefixes = [];
        foreach (int host in Numbers)
        {
            string root = Directory.CreateSymbolicLink(Path.Join(work, $"host{host}"), network.Hosts.Data(host)).FullName;
            foreach (int disk in Numbers)
                network.Hosts.Keep(SmallDisk.Mount(Path.Join(network.Hosts.Data(host), $"mnt/disk{disk}"), 150 * MiB));
            await File.WriteAllTextAsync(Path.Join(Directory.CreateDirectory($"{root}/default").FullName, "minio"), settings);
            await File.WriteAllTextAsync(
                Path.Join(Directory.CreateDirectory($"{root}/systemd/system").FullName, "minio.service"), Unit);
            prefixes.Add($"[{host}]='{string.Join(' ', await network.EnterAsync(host))}'");
        }

        await File.WriteAllLinesAsync(
            Path.Join(work, "hosts"), ["127.0.0.1 localhost", .. Numbers.Select(host => $"{network.Address(host)} minio{host}")]);
        await File.WriteAllTextAsync(Path.Join(work, "systemctl"), Systemctl);
        (page.Replacements["/usr/bin/s3d"], page.Replacements["/safe/"]) = ("s3d", "$PWD/");
        await page.TypeAsync($$"""
            chmod +x systemctl; PATH=$PWD:$PATH
            declare -a prefix=({{string.Join(' ', prefixes)}})
            on() { HOST=$PWD/host$1 ${prefix[$1]} unshare --mount sh -ec {{Quote(Enter)}} sh "${@:2}"; }
            everywhere() { for host in 1 2 3 4; do on $host bash -ec "$1"; done; }
            s3d() { on 1 s3d "$@"; }
            cp() { on 1 cp "$@"; }
            """);
    }
}
