using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>
/// What <c>s3d status</c> says about the things that a disaster needs: the metadata, and the copies of the master key.
/// </summary>
public sealed class KeyCopySpecs(ITestOutputHelper output) : ClusterSpecs(output, DiskCluster.Shape(3) with { HasFile = true })
{
    [Fact]
    public Task Status_should_name_outdated_keys_and_the_copies_of_the_metadata() => Cluster.RunAsync(async () =>
    {
        Administrator admin = Cluster.Admin;
        string config = Cluster.Files["kept/cluster.toml"];
        string[] copies = [Cluster.Files["kept/master.key"], Cluster.Files["kept/hosts/a/master.key"]];
        Directory.CreateDirectory(Cluster.Files["kept/hosts/a"]);
        File.Copy(Cluster.Files.ConfigFile, config);
        await admin.RunAsync("keygen", "--out", copies[0]);
        File.Copy(copies[0], copies[1]);

        Assert.Contains($"is missing in {copies[0]}, {copies[1]}, and", await StatusAsync(), StringComparison.Ordinal);
        Administrator.Replace(copies[0], [.. File.ReadAllBytes(copies[0]), .. File.ReadAllBytes(Cluster.Files.KeyFile)]);
        Assert.Contains($"is missing in {copies[1]}, and", await StatusAsync(), StringComparison.Ordinal);
        Administrator.Replace(copies[1], [1, 2, 3]);
        Assert.Contains(copies[1], await StatusAsync(), StringComparison.Ordinal);
        File.Copy(Cluster.Files.KeyFile, copies[1], overwrite: true);
        string status = await StatusAsync();
        Assert.DoesNotContain("master.key", status, StringComparison.Ordinal);
        Assert.Contains("\"copies\": 3", status, StringComparison.Ordinal);

        Task<string> StatusAsync() => admin.RunAsync("status", "--json", "--config", config, "--tls-ca", Cluster.Files.CaFile);
    });
}
