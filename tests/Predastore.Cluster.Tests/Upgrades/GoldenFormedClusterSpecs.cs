using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>Clusters that a released program formed without a cluster file, opened by this program at new addresses.</summary>
public sealed class GoldenFormedClusterSpecs : IDisposable
{
    private static readonly int[] Members = [1, 2, 3];

    private readonly ServerHosts _hosts = new() { Variables = { [ServerHosts.SecretVariable] = ServerHosts.Secret } };

    public static TheoryData<string> Releases => [.. new DirectoryInfo(Archives).GetFiles("*.tar.br").Select(file => file.Name)];

    private static string Archives => Path.Combine(AppContext.BaseDirectory, "golden", "formed");

    [SkippableTheory]
    [MemberData(nameof(Releases))]
    public async Task Formed_cluster_should_keep_its_objects_and_their_history(string release)
    {
        IReadOnlyList<string> expected = GoldenArchive.Unpack(Path.Combine(Archives, release), _hosts.PathOf(""));
        await StartAsync();
        foreach (int host in Members)
            Assert.Equal(expected, await PictureAsync(host));
        using var level = new GoldenLevelFour(_hosts);
        await level.CheckAsync();
        using var five = new GoldenLevelFive(_hosts);
        if ((await _hosts.StatusAsync(1, status => status.FeatureLevel > 0)).FeatureLevel >= 5)
            await five.CheckAsync();
    }

    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Directories_of_a_release_should_be_packed()
    {
        string? path = Environment.GetEnvironmentVariable("GOLDEN_CLUSTER");
        Skip.If(string.IsNullOrEmpty(path), "scripts/golden.sh runs it for a release");
        await StartAsync();
        uint? levelMax = (await _hosts.StatusAsync(1, status => status.FeatureLevel == status.Nodes[0].LevelMax)).FeatureLevel;
        await RollBackAsync();
        using var five = new GoldenLevelFive(_hosts);
        if (levelMax >= 5)
            await five.FillAsync();
        using var level = new GoldenLevelFour(_hosts);
        await level.FillAsync();
        IReadOnlyList<string> picture = await PictureAsync(1);
        await _hosts.StopAsync(Members);
        IEnumerable<string> directories = Members.Select(_hosts.Data).Append(five.Repository).Where(Directory.Exists);
        GoldenArchive.Pack(path, _hosts.PathOf(""), directories.SelectMany(GoldenArchive.FilesOf), picture);
        if (Environment.GetEnvironmentVariable("GOLDEN_REPLICA") is { Length: > 0 } replica)
            TemporaryFolder.Copy(MetadataOf(1), replica);
    }

    public void Dispose() => _hosts.Dispose();

    // Only a start with older metadata commits MarkRollback.
    private async Task RollBackAsync()
    {
        await _hosts.StopAsync(Members);
        Array.ForEach(Members, host => TemporaryFolder.Copy(MetadataOf(host), _hosts.PathOf($"older{host}")));
        await StartAsync();
        using (AmazonS3Client s3 = _hosts.Client(1))
            await s3.WriteAsync(Workload.Bucket, "rolled back", new string('x', 5000));
        await _hosts.StopAsync(Members);
        foreach (int host in Members)
        {
            Directory.Delete(MetadataOf(host), recursive: true);
            Directory.Move(_hosts.PathOf($"older{host}"), MetadataOf(host));
        }

        await StartAsync("--accept-older-metadata");
        await _hosts.AdminAsync(1, "recovery", "resume");
    }

    private async Task<IReadOnlyList<string>> PictureAsync(int host)
    {
        using AmazonS3Client s3 = _hosts.Client(host);
        return await ClusterPicture.TakeAsync(s3);
    }

    private Task StartAsync(params string[] options)
    {
        Array.ForEach(Members, host => _hosts.Start(host, [.. _hosts.Line(Members), .. options]));
        return _hosts.ReadyAsync(Members);
    }

    private string MetadataOf(int host) => _hosts.Own(host, $"node-{host}/db");
}
