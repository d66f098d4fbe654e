using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Upgrades;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>All that happens to a cluster over the years, in one run under load. It begins with an older release.</summary>
[Collection(Alone.Name)]
public sealed partial class YearsSpecs(ITestOutputHelper output)
{
    private static readonly int[] Founders = [1, 2, 3];

    private readonly ChaosOptions _options = new();
    private ServerHosts _cluster = null!;
    private string _allNodes = "";

    private Administrator Admin => new(_cluster);

    private ClusterFolder Files => _cluster.Files;

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task No_request_should_fail_while_everything_is_exchanged()
    {
        string old = OlderPrograms.Require(OlderPrograms.Last);
        var shape = new ClusterShape(5, 2, 1) { Program = old, HasFile = true, Hocon = "predastore.maintenance.orphan-interval = 30s" };
        using ServerHosts cluster = _cluster = await ServerHosts.CreateAsync(shape, output);
        await cluster.RunAsync(async () =>
        {
            IReadOnlyList<string> picture = await FoundAsync();
            await using OrdinaryClients clients = await StartClientsAsync();
            (string, Func<Task>)[] steps =
            [
                ("all nodes upgraded", UpgradeAsync), ("certificates renewed", RenewAsync), ("CA changed", ChangeCaAsync),
                ("master key changed", Admin.ChangeMasterKeyAsync), ("disk exchanged", ExchangeDiskAsync), ("server replaced", ReplaceServerAsync),
                ("node 4 added", () => AddAsync(4)), ("node 5 added", () => AddAsync(5)), ("node 1 retired", RetireAsync),
            ];
            foreach ((string name, Func<Task> step) in steps)
            {
                long begun = Stopwatch.GetTimestamp();
                await step();
                long requests = clients.Requests;
                await UntilAsync(() => clients.Requests >= requests + 20, "more requests");
                Say($"{name}: {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s; {clients.Requests} requests so far, {clients.Failures.Count} failed");
            }

            await clients.PauseAsync();
            await cluster.WaitExactAsync(Administrator.Limit);
            Assert.Empty(await clients.CheckAndEmptyAsync());
            await cluster.Client(5).DeleteBucketAsync(OrdinaryClients.Bucket);
            Assert.Equal(picture, await ClusterPicture.TakeAsync(cluster.Client(5)));
            Say($"seed {_options.Seed}: the data of the old program reads the same, and the census is exact\n{await Admin.RunAsync(["status", "--verbose", .. Admin.Target])}");
            Assert.True(clients.Failures.IsEmpty, string.Join('\n', clients.Failures));
        });
    }

    private static Task UntilAsync(Func<bool> condition, string what) => Wait.UntilAsync(() => condition(), Administrator.Limit, what);

    private async Task<IReadOnlyList<string>> FoundAsync()
    {
        _allNodes = File.ReadAllText(Files.ConfigFile);
        WriteFile(Founders);
        Array.ForEach(Founders, node => _cluster.StartNode(node));
        await _cluster.WaitReadyAsync();
        await GoldenWorkload.FillAsync(_cluster);
        await StartAsync(3);
        await HealedAsync();
        return await ClusterPicture.TakeAsync(_cluster.Client());
    }

    // Clients read the CA file once, so they get the future CA now. Nodes get it in their step.
    private async Task<OrdinaryClients> StartClientsAsync()
    {
        await CertsAsync("next");
        byte[] old = File.ReadAllBytes(Files.CaFile);
        TrustBoth();
        OrdinaryClients clients = await OrdinaryClients.StartAsync(_cluster, _options.Seed, largeEvery: 100);
        Administrator.Replace(Files.CaFile, old);
        return clients;
    }

    private async Task UpgradeAsync()
    {
        foreach (int node in _cluster.Nodes)
            _cluster.UseProgram(node, null);
        foreach (int node in Founders)
        {
            await _cluster.StopAsync(node);
            await StartAsync(node);
        }

        await Admin.AdminAsync("upgrade", "finish");
    }

    private async Task RenewAsync()
    {
        Directory.CreateDirectory(Files["renewed"]);
        Copy("certs", "ca*.pem", "renewed");
        await CertsAsync("renewed");
        await TakenAsync("new certificate", () => Copy("renewed", "node-*.pem", "certs"));
    }

    private async Task ChangeCaAsync()
    {
        await TakenAsync("reloaded the CA certificates", TrustBoth);
        await TakenAsync("new certificate", () => Copy("next", "node-*.pem", "certs"));
        await TakenAsync("reloaded the CA certificates", () => Copy("next", "ca*.pem", "certs"));
        foreach (string unused in Directory.GetFiles(Files["certs"], "node-*.pem").Where(file => !File.Exists(Files[$"next/{Path.GetFileName(file)}"])))
            File.Delete(unused);
    }

    private async Task ExchangeDiskAsync()
    {
        await HealedAsync();
        await _cluster.StopAsync(2);
        Directory.Delete(Files.StorageFolder(2), recursive: true);
        await StartAsync(2);
        await HealedAsync();
    }

    private async Task ReplaceServerAsync()
    {
        await _cluster.KillAsync(3);
        Directory.Delete(Files.NodeFolder(3), recursive: true);
        string lost = _cluster.Address(3);
        _cluster.Addresses[3] = _cluster.Network.HiddenHost(3);
        _allNodes = _allNodes.Replace($"\"{lost}\"", $"\"{_cluster.Address(3)}\"", StringComparison.Ordinal);
        await TakenAsync("reloaded the cluster file", () => WriteFile(Founders));
        await CertsAsync("certs");
        await StartAsync(3, "--new-replica");
        await Admin.AdminAsync("node", "replace", "--node", "3");
        await HealedAsync();
    }

    private async Task AddAsync(int node)
    {
        await TakenAsync("reloaded the cluster file", () => WriteFile([.. Enumerable.Range(1, node)]));
        await CertsAsync("certs");
        await StartAsync(node);
        await Admin.AdminAsync("node", "add", "--node", $"{node}");
    }

    private async Task RetireAsync()
    {
        await Admin.AdminAsync("node", "remove", "--node", "1", "--fewer");
        await _cluster.StopAsync(1);
        await TakenAsync("reloaded the cluster file", () => WriteFile([2, 3, 4, 5]));
    }

    private Task StartAsync(int node, params string[] flags)
    {
        _cluster.StartNode(node, flags);
        return _cluster.WaitReadyAsync(node);
    }

    private Task HealedAsync() => Wait.UntilAsync(
        async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            return await _cluster.CensusAsync() is { Missing: 0, Unreachable: 0, HealBacklog: 0 }
                && (await _cluster.StatusAsync()).Storages.All(storage => storage.State != "healing");
        },
        Administrator.Limit, "all shards are there");

    // Changes files, and waits until every running node has logged that it has taken them.
    private Task TakenAsync(string words, Action change)
    {
        Dictionary<int, int> read = _cluster.Nodes.Where(_cluster.IsRunning).ToDictionary(node => node, node => _cluster.LogOf(node).Length);
        change();
        return Wait.UntilAsync(
            () => read.All(log => _cluster.LogOf(log.Key)[log.Value..].Contains(words, StringComparison.Ordinal)), TimeSpan.FromMinutes(1), words);
    }

    private Task<string> CertsAsync(string folder) => Admin.RunAsync("certs", "--config", Files.ConfigFile, "--out", Files[folder]);

    private void TrustBoth() => Administrator.Replace(Files.CaFile, [.. File.ReadAllBytes(Files["next/ca.pem"]), .. File.ReadAllBytes(Files.CaFile)]);

    private void Copy(string from, string pattern, string to)
    {
        foreach (string file in Directory.GetFiles(Files[from], pattern))
            Administrator.Replace(Files[$"{to}/{Path.GetFileName(file)}"], File.ReadAllBytes(file));
    }

    private void WriteFile(int[] nodes) => Administrator.Replace(Files.ConfigFile, Encoding.UTF8.GetBytes(
        Entry().Replace(_allNodes, entry => nodes.Any(node => entry.Groups[2].Value == $"{node}") ? entry.Value : "")));

    private void Say(string line) => _options.Say(output, line);

    [GeneratedRegex(@"\[\[(db|storage)\]\]\s+id = (\d+)[^\[]*")]
    private static partial Regex Entry();
}
