using System.Net;
using System.Net.NetworkInformation;
using System.Text;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Shards.Placement;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>A cluster with cluster files, once the metadata holds its definition.</summary>
public sealed class ImportedFileSpecs(ITestOutputHelper output) : ClusterSpecs(output, Shape)
{
    private const string SecondKey = "second", SecondSecret = "the-second-secret";
    private const int WeightMax = 1000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static readonly ClusterShape Shape = new(2, 1, 1)
    {
        Replicas = 1,
        HasFile = true,
        MoreToml = $"[[auth]]\naccess_key_id = \"{SecondKey}\"\nsecret_access_key = \"{SecondSecret}\"\n"
            + "account_id = \"123456789012\"\ndisplay_name = \"test\"\n",
    };

    private ClusterFolder Files => Cluster.Files;

    [Fact]
    public Task Cluster_should_follow_edits_keep_omitted_disks_and_admit_a_host() => Cluster.RunAsync(async () =>
    {
        await Cluster.Client().PutBucketAsync("kept");
        await Cluster.Client().PutObjectAsync(new() { BucketName = "kept", Key = "key", ContentBody = "content" });
        string original = await File.ReadAllTextAsync(Files.ConfigFile);
        await File.AppendAllTextAsync(Files.ConfigFile, ClusterFileText.Disk(102, node: 2, Cluster.Network));
        await StatusAsync(status => Serves(status, disks: 3));

        // Only the file of node 2 has its new address, and that file omits the new disk.
        string before = Cluster.Address(2);
        await Cluster[2].TerminateAsync();
        Cluster.Addresses[2] = Cluster.Network.HiddenHost(2);
        await File.WriteAllTextAsync(Files.OwnConfigFile(2), original.Replace($"\"{before}\"", $"\"{Cluster.Address(2)}\""));
        Cluster.StartNode(2);
        await StatusAsync(status => Serves(status, disks: 3)
            && status.Warns("omits disk 102") && status.Warns("that node runs at"));

        await JoinAsync();
    });

    [Fact]
    public Task Disk_that_waits_to_join_the_ring_should_be_neither_drained_nor_replaced() => Cluster.RunAsync(async () =>
    {
        // A disk that the file omits stays in the ring, so the weights of the next ones do not fit.
        string file = await File.ReadAllTextAsync(Files.ConfigFile);
        ListHeavyDisks(101, 1);
        await StatusAsync(status => Serves(status, disks: 3) && status.Ring.Epoch == 2);
        ListHeavyDisks(102, Ring.WeightSumMax / WeightMax);
        await StatusAsync(status => status.Warns("the weights may sum"));

        foreach (string words in (string[])["drain --id 102", "replace --id 102 --by 1"])
        {
            CommandResult refused = await Cluster.Admin.TryAdminAsync(["disk", .. words.Split(' ')]);
            Assert.Contains("Disk 102 is new, and is about to join the ring", refused.Error, StringComparison.Ordinal);
        }

        void ListHeavyDisks(int first, int count) => Administrator.Replace(Files.ConfigFile, Encoding.UTF8.GetBytes(
            file + string.Concat(Enumerable.Range(first, count).Select(
                id => $"{ClusterFileText.Disk(id, node: 1, Cluster.Network)}weight = {WeightMax}\n"))));
    });

    private static bool Serves(ClusterStatus status, int disks) => status.Storages.Count(disk => disk.State == "ok") == disks;

    private async Task JoinAsync()
    {
        Assert.DoesNotContain(
            IPEndPoint.Parse($"{Cluster.Address(1)}:6661"), IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners());
        Administrator admin = Cluster.Admin;
        string[] ask = ["token", "--config", Files.ConfigFile, "--node", "1", "--base-path", Files.Path, "--encryption-key-file"];
        await admin.RunAsync("keygen", "--out", Files["other.key"]);
        Assert.Contains("not the master key", (await admin.TryAsync([.. ask, Files["other.key"]])).Error);
        string token = (await admin.RunAsync([.. ask, Files.KeyFile])).Trim();

        using var hosts = new ServerHosts();
        hosts.Start(3, [hosts.Data(3), "--join", Cluster.Address(1), "--token", token], variables: []);
        await hosts.WaitReadyAsync(3);
        await StatusAsync(status => Serves(status, disks: 4) && !status.Warns("differ") && !status.Warns("its own file"));
        using AmazonS3Client client = OneServer.ClientOf(hosts.Url(3), SecondKey, SecondSecret);
        Assert.Equal("content", await client.TextAsync("kept", "key"));
        Assert.Contains("plain HTTP, unlike", hosts.Printed(3));

        // A restart within the process reads the file again, so this also revokes the key.
        foreach (string file in (string[])[Files.ConfigFile, Files.OwnConfigFile(2)])
            await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace(SecondSecret, "another-secret"));
        await File.WriteAllTextAsync(Files["shared.toml"], "[s3]\nslow_request_ms = 60000\n");
        await admin.AdminAsync("settings", "set", "--file", Files["shared.toml"], "--encryption-key-file", Files.KeyFile);
        await hosts.PrintsAsync(3, "This node restarts");
        await StatusAsync(status => Serves(status, disks: 4) && !status.Warns("restarts") && !status.Warns("differ"));
        await hosts.WaitReadyAsync(3);
        AmazonS3Exception refused = await Assert.ThrowsAsync<AmazonS3Exception>(() => client.GetObjectAsync("kept", "key"));
        Assert.Equal("SignatureDoesNotMatch", refused.ErrorCode);
    }

    private Task StatusAsync(Func<ClusterStatus, bool> condition) => Cluster.StatusAsync(1, condition, Limit);
}
