using System.Text;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>Stores what feature level 5 added in a golden cluster, and checks that a later program still acts on it.</summary>
internal sealed class GoldenLevelFive(ServerHosts hosts) : IDisposable
{
    private const string Compressed = "compressed", Uncompressed = "uncompressed", Restored = "restored", Parts = "parts";
    private const string Monitor = "monitor", Team = "team";
    private const int BlockBytes = 256 << 10, RepositoryBytesMax = 256 << 10;

    private readonly AmazonS3Client _s3 = hosts.Client(1);

    /// <summary>A backup, which belongs into the archive.</summary>
    public string Repository => hosts.PathOf("repository");

    public async Task FillAsync()
    {
        await FillObjectsAsync();
        await hosts.ConfirmKeyAsync();
        await AdminAsync("backup --repository", Repository);
        Assert.InRange(GoldenArchive.FilesOf(Repository).Sum(file => new FileInfo(file).Length), 1, RepositoryBytesMax);

        await AdminAsync($"user add --name {Monitor} --policy ClusterMonitoring");
        await AdminAsync($"user add --name {Team} --may-write {Compressed} --may-restore {Compressed}");
        await File.WriteAllTextAsync(hosts.PathOf("password"), OneServer.Password);
        foreach (string user in (string[])[Monitor, Team])
            await AdminAsync($"key add --user {user} --id {user} --secret-file", hosts.PathOf("password"));
        await AdminAsync("rewind limit --bytes 7GiB --yes");
        await _s3.DeleteObjectAsync(Compressed, "blocks");
        await UndeleteAsTeamAsync();
        await _s3.DeleteObjectAsync(Compressed, "one block");
    }

    public async Task CheckAsync()
    {
        JsonNode settings = JsonNode.Parse(await AsUserAsync(Monitor, "compression status --json"))!;
        Assert.Equal((true, Uncompressed), ((bool)settings["onByDefault"]!, $"{settings["bucketsOff"]![0]}"));
        Assert.Contains("admin:", await AsUserAsync(Monitor, "compression set --mode off", isAllowed: false));
        Assert.Contains($"{7L << 30}", await AdminAsync("rewind status --json"));
        await UndeleteAsTeamAsync();
        await hosts.RunAsync(
            "restore", "object", "--from", Repository, "--bucket", Compressed, "--all", "--to", Restored, "--create-bucket",
            "--endpoint", hosts.Url(1));

        // A range also reads the index of the blocks.
        foreach ((string key, byte[] body) in Bodies())
        {
            Assert.Equal(Content.Name(body), await HashAsync(Restored, key, null));
            int from = body.Length * 3 / 5;
            Assert.Equal(Content.Name(body.AsSpan(from..^1)), await HashAsync(Compressed, key, new(from, body.Length - 2)));
        }
    }

    public void Dispose() => _s3.Dispose();

    // The archives hold these bodies, so they must never change.
    private static Dictionary<string, byte[]> Bodies()
    {
        byte[] noise = new byte[5000];
        new Random(5).NextBytes(noise);
        return new()
        {
            ["converted"] = Text(10_000),
            ["one block"] = Text(20_000),
            ["incompressible"] = noise,
            ["blocks"] = [.. Text(3 * BlockBytes), .. noise],
            [Parts] = Text(Content.PartBytes + 300_000),
        };
    }

    // Numbered lines of 4 KiB, which take almost no space in the archive.
    private static byte[] Text(int size) => Encoding.ASCII.GetBytes(
        string.Concat(Enumerable.Range(0, (size / 4096) + 1).Select(line => $"{line}\n".PadLeft(4096, '.'))), 0, size);

    private async Task FillObjectsAsync()
    {
        Dictionary<string, byte[]> bodies = Bodies();
        await Task.WhenAll(_s3.PutBucketAsync(Compressed), _s3.PutBucketAsync(Uncompressed));
        await AdminAsync($"rewind set --bucket {Compressed} --keep 365d");
        await AdminAsync($"compression set --mode off --bucket {Uncompressed}");
        await AdminAsync("compression set --mode off");
        await PutAsync("converted");
        await AdminAsync("compression set --mode on");
        await AdminAsync($"compression convert --bucket {Compressed} --yes");
        await SourceObjects.EachAsync(["one block", "incompressible", "blocks"], PutAsync);
        await _s3.CopyObjectAsync(Compressed, "blocks", Uncompressed, "copy");

        string id = (await _s3.InitiateMultipartUploadAsync(Compressed, Parts)).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = Compressed, Key = Parts, UploadId = id };
        foreach ((int index, byte[] part) in bodies[Parts].Chunk(Content.PartBytes + 1).Index())
        {
            complete.AddPartETags(await _s3.UploadPartAsync(new()
            {
                BucketName = Compressed,
                Key = Parts,
                UploadId = id,
                PartNumber = index + 1,
                InputStream = new MemoryStream(part),
            }));
        }

        await _s3.CompleteMultipartUploadAsync(complete);

        Task PutAsync(string key)
            => _s3.PutObjectAsync(new() { BucketName = Compressed, Key = key, InputStream = new MemoryStream(bodies[key]) });
    }

    private async Task<string> HashAsync(string bucket, string key, ByteRange? range)
    {
        using GetObjectResponse got = await _s3.GetObjectAsync(new() { BucketName = bucket, Key = key, ByteRange = range });
        return await Content.NameAsync(got.ResponseStream);
    }

    private Task<string> UndeleteAsTeamAsync() => AsUserAsync(Team, $"rewind restore --bucket {Compressed} --deleted --yes");

    private async Task<string> AsUserAsync(string user, string words, bool isAllowed = true)
    {
        CommandResult result = await S3dProcess.RunAsync(
            ["admin", .. words.Split(' '), "--endpoint", hosts.Url(1)],
            new Dictionary<string, string> { ["AWS_ACCESS_KEY_ID"] = user, ["AWS_SECRET_ACCESS_KEY"] = OneServer.Password });
        Assert.True(isAllowed == (result.ExitCode == 0), result.Output + result.Error);
        return isAllowed ? result.Output : result.Error;
    }

    private Task<string> AdminAsync(string words, params string[] more) => hosts.AdminAsync(1, [.. words.Split(' '), .. more]);
}
