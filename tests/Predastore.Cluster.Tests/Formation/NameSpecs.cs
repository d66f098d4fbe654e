using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Traffic;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>The names of hosts and disks in commands, messages, logs and metrics.</summary>
public sealed class NameSpecs : HostsSpecs
{
    [Fact]
    public async Task Host_and_its_disk_should_have_their_names_also_while_it_is_down()
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        Array.ForEach([1, 2, 3], host => Start(host));
        await _hosts.FormedAsync(1, 2, 3);
        (string host, string disk) = (_hosts.Address(3), $"{_hosts.Address(3)}:{_hosts.Data(3)}");
        ClusterStatus before = await _hosts.StatusAsync(1);
        uint id = before.Storages.Single(one => one.Name == disk).Id, node = before.Nodes.Single(one => one.Name == host).Node;

        Assert.Matches(
            $"predastore_disk_info{{(?=.*storage=\"{id}\")(?=.*name=\"{Regex.Escape(disk)}\").*}} 1",
            await _hosts.MetricsAsync(3));
        Assert.Contains($"started on disks {id}", await _hosts.AdminAsync(1, "disk", "scrub", "--id", disk));
        Assert.EndsWith($"[node {node} = {host}]", await _hosts.AdminAsync(1, "node", "maintenance", host, "--for", "1h"));

        await _hosts.StopAsync(3);
        await _hosts.PrintsAsync(1, $"Node {node} has shut down [node {node} = {host}]");
        Assert.Matches($@"{Regex.Escape(disk)} +│ in +│ unreachable", await _hosts.AdminAsync(1, "disk", "list"));
        CommandResult scrub = await _hosts.TryAsync(1, "admin", "disk", "scrub");
        Assert.Equal(6, scrub.ExitCode);
        Assert.Contains($"[disk {id} = {disk}]", (scrub.Output + scrub.Error).ReplaceLineEndings(""));
        Assert.Equal(host, (await _hosts.Admin.CallAsync(TrafficActions.Show, new())).Single(one => one.Node == node).Name);
        Assert.Matches($@"{node} +│ {Regex.Escape(host)} +│ down, maintenance", await _hosts.AdminAsync(1, "node", "list"));
        Assert.Matches(
            $"predastore_peer_info{{(?=.*peer=\"{node}\")(?=.*name=\"{Regex.Escape(host)}\").*}} 1",
            await _hosts.MetricsAsync(1));
        Assert.Equal(before.Storages.Select(one => one.Serial), (await _hosts.StatusAsync(1)).Storages.Select(one => one.Serial));

        Start(3, "--new-disk", _hosts.Data(1));
        Assert.Contains($"choose from {disk} (disk {id})", await _hosts.FailureAsync(3));
        Start(3, "--new-disk", _hosts.Data(3));
        await _hosts.PrintsAsync(1, $"Node {node} is back online");
    }

    private void Start(int host, params string[] flags)
        => _hosts.Start(host, [.. _hosts.Line(1, 2, 3), "--metrics", $"{_hosts.Address(host)}:9464", .. flags]);
}
