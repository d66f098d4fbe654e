using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Power;

/// <summary>A real server with three disks loses its power right after large uploads, and two disks their indexes.</summary>
public sealed class DirectWriteSpecs
{
    private const string Bucket = "direct";

    private static readonly int[] Sizes = [1 << 20, 200_000, 9_000_001];

    [SkippableTheory]
    [InlineData("S3D_DIRECT_WRITES", "on")]
    [InlineData("S3D_DIRECT_WRITES", "off")]
    [InlineData("POWER_REFUSE_DIRECT", "open")]
    [InlineData("POWER_REFUSE_DIRECT", "write")]
    public async Task Large_objects_should_survive_a_power_cut_and_an_index_rebuild(string variable, string value)
    {
        using PowerTools? tools = PowerTools.TryCreate(out string why);
        Skip.If(tools is null, $"the library that stands for a disk without power needs a C compiler: {why}");
        using var server = new OneServer { Variables = { [variable] = value } };
        foreach ((string name, string text) in tools.Variables(server["all"], null, null))
            server.Variables[name] = text;
        string[] disks = [server["all/a"], server["all/b"], server["all/c"]];
        await server.StartAsync(disks);
        using AmazonS3Client before = server.Client();
        await before.PutBucketAsync(Bucket);
        await Task.WhenAll(Sizes.Select(size => before.PutObjectAsync(
            new PutObjectRequest { BucketName = Bucket, Key = $"{size}", InputStream = new MemoryStream(Body(size)) })));

        await server.Process.KillAsync();
        Assert.Equal(value == "on", PowerTools.WroteDirectly(server["all"]));
        tools.Cut(server["all"], seed: 0);

        // Parity could replace one disk, but not two.
        foreach (string disk in disks[..2])
            Directory.Delete(Directory.GetDirectories(disk, "index", SearchOption.AllDirectories).Single(), recursive: true);
        await server.StartAsync(disks);

        using AmazonS3Client after = server.Client();
        foreach (int size in Sizes)
        {
            using GetObjectResponse found = await after.GetObjectAsync(Bucket, $"{size}");
            Assert.Equal(Content.Name(Body(size)), await Content.NameAsync(found.ResponseStream));
        }
    }

    private static byte[] Body(int size)
    {
        byte[] body = new byte[size];
        new Random(size).NextBytes(body);
        return body;
    }
}
