using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Mistakes and crashes while a cluster forms, and while hosts join it.</summary>
public sealed class FormationFaultSpecs(ITestOutputHelper output) : HostsSpecs
{
    [Fact]
    public async Task Hosts_that_disagree_should_say_why_and_form_once_they_agree()
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        string[] line = _hosts.Line(1, 2);
        _hosts.Start(1, line);
        (string[] Words, string Variable, string Value, string Message)[] mistakes =
        [
            (line, ServerHosts.SecretVariable, "another-secret-than-that", "it has a different S3D_CLUSTER_SECRET"),
            (line, ServerHosts.SecretVariable, "", "it has no S3D_CLUSTER_SECRET"),
            (line, "S3D_ROOT_PASSWORD", "another-password", "it has different root credentials"),
            (_hosts.Line(1, 2, 3), "UNUSED", "", "use the same list on all hosts"),
        ];
        foreach ((string[] words, string variable, string value, string message) in mistakes)
        {
            _hosts.Start(2, words, new(_hosts.Variables) { [variable] = value });
            await _hosts.PrintsAsync(1, message);
            await _hosts[2].KillAsync();
            Assert.Empty(Directory.GetFiles(_hosts.PathOf(""), "master.key", SearchOption.AllDirectories));
        }

        _hosts.Start(2, _hosts.Line(2, 1));
        await _hosts.ReadyAsync(1, 2);
        string[] join = [_hosts.Data(3), "--join", _hosts.Address(1)];
        await _hosts.RefusedAsync(
            3, join, "it has a different S3D_CLUSTER_SECRET",
            new() { [ServerHosts.SecretVariable] = "another-secret-than-that" });
        await _hosts.RefusedAsync(3, _hosts.Line(1, 3), "use the same list on all hosts");
        await _hosts.RefusedAsync(
            3, [.. join, "--token", await _hosts.RunAsync("token", _hosts.Data(1), "--ttl", "1ms")], "expired");

        string token = await _hosts.RunAsync("token", _hosts.Data(2));
        _hosts.Start(3, [.. join, "--token", token]);
        await _hosts.ReadyAsync(3);
        await _hosts.RefusedAsync(4, [_hosts.Data(4), "--join", _hosts.Address(2), "--token", token], "already used");
    }

    [Fact]
    public async Task Formation_should_finish_after_a_crash_of_all_hosts_at_each_step()
    {
        int[] all = [1, 2, 3];
        string[] line = _hosts.Line(all);
        (int Host, string File)[] steps =
        [
            (2, "enrollment"), (1, "master.key"), (1, "member"), (3, "master.key"), (2, "member"), (1, "node-1/db/identity"),
            (3, "node-3/db/identity"), (2, "disk/identity"),
        ];
        foreach ((int host, string file) in steps)
        {
            Array.ForEach(all, one => _hosts.Start(one, line));
            await _hosts.UntilAsync(() => File.Exists(_hosts.Own(host, file)), file);
            await _hosts.KillAllAsync();

            // No kill can be timed between the key file and the member file, so leave what it would have left.
            if ((host, file) == (1, "master.key") && !all[1..].Any(one => File.Exists(_hosts.Own(one, file))))
                File.Delete(_hosts.Own(1, "member"));
        }

        Array.ForEach(all, one => _hosts.Start(one, line));
        await _hosts.ReadyAsync(all);
        var load = LedgerLoad.Of(_hosts, output);
        await load.WriteAsync(20, all.Select(_hosts.Client));

        // This cluster has no secret, and the root password has done its only job.
        await _hosts.WipeAsync(1);
        await _hosts.RefusedAsync(1, line, "the root password admits no host");
        _hosts.Start(1, [.. line, "--token", await _hosts.RunAsync("token", _hosts.Data(2))]);
        await _hosts.ReadyAsync(1);
        await _hosts.SettledAsync(1, nodes: 3);
        await load.CheckAsync("after the rejoin");
    }
}
