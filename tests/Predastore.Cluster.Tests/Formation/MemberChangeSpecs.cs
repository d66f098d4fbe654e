using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>What an operator changes in a cluster without a cluster file.</summary>
public sealed class MemberChangeSpecs(ITestOutputHelper output) : HostsSpecs
{
    [Fact]
    public async Task Cluster_should_survive_a_lost_home_disk_a_removal_and_new_keys()
    {
        string[] line = [.. _hosts.Line(1, 2, 3).Select(url => url + "/d{1...2}")];
        Array.ForEach([1, 2, 3], host => _hosts.Start(host, [.. line, .. KeyOf(host)]));
        await _hosts.ReadyAsync(1, 2, 3);
        var load = LedgerLoad.Of(_hosts, output);
        await load.WriteAsync(20, _hosts.Client(1));

        string outdated = await TokenAsync();
        await RotateMasterKeyAsync(1, 2, 3);
        await _hosts[2].KillAsync();
        Directory.Delete(Path.Combine(_hosts.Data(2), "d1"), recursive: true);
        _hosts.Start(2, [.. line, .. KeyOf(2)]);
        await _hosts.ReadyAsync(2);
        await _hosts.SettledAsync(2, nodes: 3);

        string[] join = [_hosts.Data(4) + "/d{1...2}", "--join", _hosts.Address(1), "--token"];
        await _hosts.RefusedAsync(4, [.. join, outdated], "before a master key rotation");
        _hosts.Start(4, [.. join, await TokenAsync(), .. KeyOf(4)], variables: []);
        await _hosts.SettledAsync(4, nodes: 4);
        await RepeatAsync("node", "remove", "--node", "3", "--allow-reduced-redundancy", "--timeout", "20");
        await _hosts[3].WaitForExitAsync();
        Assert.Contains("was removed", _hosts[3].Tail);
        await _hosts.PrintsAsync(4, "its new metadata replica");
        await _hosts.SettledAsync(4, nodes: 3);

        _hosts.Variables["S3D_ROOT_PASSWORD"] = "the-new-password";
        await _hosts.KillAsync(1, 2);
        Array.ForEach([1, 2], host => _hosts.Start(host, [.. line, .. KeyOf(host)]));
        await _hosts.SettledAsync(4, nodes: 3);

        await _hosts[1].KillAsync();
        await load.WriteAsync(5, _hosts.Client(2), _hosts.Client(4));
        await load.CheckAsync("with only the two new replicas");
        Assert.Empty(Directory.GetFiles(_hosts.Data(1), "master.key*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Two_hosts_that_join_at_once_should_make_five_voters()
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        Array.ForEach([1, 2, 3], host => _hosts.Start(host, _hosts.Line(1, 2, 3)));
        await _hosts.ReadyAsync(1, 2, 3);
        var load = LedgerLoad.Of(_hosts, output);
        await load.WriteAsync(20, _hosts.Client(1));

        Array.ForEach([4, 5], host => _hosts.Start(host, _hosts.Line(1, 2, 3, 4, 5)));
        await _hosts.ReadyAsync(4, 5);
        await _hosts.SettledAsync(5, nodes: 5);
        await _hosts[1].KillAsync();
        await load.WriteAsync(5, _hosts.Client(4), _hosts.Client(5));
        await load.CheckAsync("without the first host");

        // Only with the new hosts as voters is there still a quorum.
        await _hosts[2].KillAsync();
        await _hosts.RunAsync("bucket", "create", "later", "--wait", "1m", "--endpoint", _hosts.Url(5));
    }

    private string[] KeyOf(int host) => ["--encryption-key-file", _hosts.PathOf($"{host}.key")];

    private Task<string> TokenAsync() => _hosts.RunAsync(["token", Path.Combine(_hosts.Data(2), "d2"), .. KeyOf(2)]);

    private Task RepeatAsync(params string[] words) => Poll.UntilAsync(
        async () =>
        {
            CommandResult result = await _hosts.TryAsync(1, ["admin", .. words]);
            output.WriteLine(result.Output + result.Error);
            return result.ExitCode == 0;
        },
        TimeSpan.FromMinutes(3), string.Join(' ', words), TimeSpan.FromSeconds(2));

    private async Task RotateMasterKeyAsync(params int[] hosts)
    {
        string id = Regex.Match(await _hosts.RunAsync("keygen", "--out", _hosts.PathOf("new.key")), "[0-9a-f]{16}").Value;
        byte[] key = File.ReadAllBytes(_hosts.PathOf("new.key"));
        Array.ForEach(hosts, host => File.AppendAllBytes(KeyOf(host)[1], key));
        await RepeatAsync("master-key", "rotate", "--key", id);
        await Poll.UntilAsync(
            async () => !(await _hosts.AdminAsync(1, "master-key", "list", "--json")).Contains("\"former\""),
            TimeSpan.FromMinutes(3), "the end of the rotation", TimeSpan.FromSeconds(1));
        Array.ForEach(hosts, host => File.WriteAllBytes(KeyOf(host)[1], key));
    }
}
