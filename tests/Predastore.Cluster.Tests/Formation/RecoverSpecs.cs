using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary><c>s3d recover</c> on one host, and the usual starts.</summary>
public sealed class RecoverSpecs : HostsSpecs
{
    private readonly ITestOutputHelper _output;
    private readonly LedgerLoad _load;
    private int[] _all = [];

    public RecoverSpecs(ITestOutputHelper output) => (_output, _load) = (output, LedgerLoad.Of(_hosts, output));

    [Fact]
    public async Task Rolled_back_majority_should_give_way_to_the_recovered_host()
    {
        await FormAsync(1, 2, 3);
        foreach (int host in (int[])[1, 2])
        {
            await _hosts[host].SnapshotAsync(_hosts.Data(host), _hosts.PathOf($"snapshot{host}"));

            // A slow snapshot of the leader causes an election.
            await _hosts.SettledAsync(3, nodes: 3);
            await _hosts.Client(3).PutBucketAsync($"after-{host}");
        }

        await _hosts[3].TerminateAsync();
        Assert.Contains("quorum, ", await RecoverAsync(3, exit: 6));
        await Task.WhenAll(_hosts.WipeAsync(1), _hosts.WipeAsync(2));
        Array.ForEach([1, 2], host => TemporaryFolder.Copy(_hosts.PathOf($"snapshot{host}"), _hosts.Data(host)));
        Assert.Contains("Recommended: ", await RecoverAsync(3));

        // Host 1 is running when it hears of the recovery, and host 2 is starting.
        Start(1);
        await _hosts.PrintsAsync(1, "s3d recover");
        Start(3);
        await _hosts.PrintsAsync(1, "the previous one is kept");
        Start(2);
        await WholeAsync(2);
        Assert.Contains((await _hosts.Client(1).ListBucketsAsync()).Buckets, bucket => bucket.BucketName == "after-2");
        Assert.All([1, 2, 3], host => Assert.Single(Directory.GetDirectories(_hosts.Own(host, $"node-{host}/db"), "set-aside*")));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Last_host_should_admit_the_replacements_of_the_first_two()
    {
        await FormAsync(1, 2, 3);
        await _hosts.ConfirmKeyAsync();
        await _hosts.AdminAsync(3, "backup", "--repository", _hosts.PathOf("backups"));
        string key = await _hosts.AdminAsync(3, "user", "add", "--name", "ann");
        await Task.WhenAll(_hosts.WipeAsync(1), _hosts.WipeAsync(2));
        await Wait.UntilAsync(async () => !await _hosts.IsReadyAsync(3), ServerHosts.Limit, "the loss of the quorum");
        Dictionary<string, string> ann = new()
        {
            ["AWS_ACCESS_KEY_ID"] = Regex.Match(key, @"AKIA\w+").Value,
            ["AWS_SECRET_ACCESS_KEY"] = "never checked",
        };
        CommandResult[] named = await Task.WhenAll(((string[])["status", "admin node list"]).Select(
            line => S3dProcess.RunAsync([.. line.Split(' '), "--endpoint", _hosts.Url(3)], ann)));
        Assert.All(named, result => Assert.Contains("a node can verify only the root key", result.Error));
        await _hosts[3].KillAsync();
        string[] backup = ["--from", _hosts.PathOf("backups"), "--encryption-key-file", _hosts.Own(3, "master.key")];
        Assert.Matches("(?s)do NOT start an empty replacement.*--from BACKUP.*Start the other hosts", await RecoverAsync(3));
        Start(3, 2);
        await _hosts.ReadyAsync(3, 2);

        // The parity covers one host, so the other one takes its shards from the backup.
        string said = await RecoverAsync(1, 0, [.. backup, "--node", _hosts.Address(1), "--install-key"]);
        Assert.Contains("The cluster keeps the metadata", said);
        Assert.DoesNotMatch("is now the metadata directory|change is lost|loses any change|in use again|KEY_COPY", said);
        Start(1);
        await WholeAsync(1);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Backup_should_become_a_separate_cluster_on_other_hosts()
    {
        await FormAsync(1, 2);
        await _hosts.ConfirmKeyAsync();
        await _hosts.AdminAsync(1, "backup", "--out", _hosts.PathOf("backup"));
        string[] backup = ["--from", _hosts.PathOf("backup"), "--encryption-key-file", _hosts.Own(1, "master.key")];
        Assert.Contains($"node 2 ({_hosts.Address(2)}, 1 disk)", await RecoverAsync(5, exit: 2, backup));
        foreach (int node in _all)
        {
            Assert.Contains("for a test copy", await RecoverAsync(node + 4, exit: 6, [.. backup, "--node", $"{node}"]));
            Assert.Matches("(?s)If a rotation has retired it.*a COPY of any key file", await RecoverAsync(
                node + 4, 0, [.. backup, "--node", $"{node}", "--hosts", $"{_hosts.Address(5)},{_hosts.Address(6)}"]));
            _hosts.Start(node + 4, [_hosts.Data(node + 4), .. backup[2..]]);
        }

        await _hosts.ReadyAsync(5, 6);
        await WriteAndCheckAsync(6);
        Assert.DoesNotContain(_hosts.Address(5), File.ReadAllText(_hosts.Own(2, "cluster.toml")));
        await _hosts.SettledAsync(1, nodes: 2);
    }

    private void Start(params int[] hosts) => Array.ForEach(hosts, host => _hosts.Start(host, _hosts.Line(_all)));

    private async Task FormAsync(params int[] hosts)
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        Start(_all = hosts);
        await _hosts.FormedAsync(hosts);
        await WriteAndCheckAsync(hosts[^1]);
    }

    private async Task<string> RecoverAsync(int host, int exit = 0, params string[] flags)
    {
        CommandResult result = await S3dProcess.RunAsync(["recover", _hosts.Data(host), "--yes", .. flags], _hosts.Variables);
        _output.WriteLine(result.Output + result.Error);
        Assert.Equal(exit, result.ExitCode);
        return result.Output + result.Error;
    }

    private async Task WholeAsync(int host)
    {
        await _hosts.ReadyAsync(_all);
        await _hosts.StatusAsync(host, status => status.Raft.VotersReachable == 3
            && status.Storages.All(disk => disk.State == "ok"));
        await WriteAndCheckAsync(host);
    }

    private Task WriteAndCheckAsync(int host) => _load.WriteAndCheckAsync(_hosts.Client(host), $"at host {host}");
}
