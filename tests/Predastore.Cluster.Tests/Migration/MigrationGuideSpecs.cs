using System.CommandLine;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Manual;
using Predastore.Host.Commands;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>docs/guides/migration.md, as its reader types it, between a real MinIO and a real <c>s3d server</c>.</summary>
public sealed partial class MigrationGuideSpecs(ITestOutputHelper output)
{
    private const string AnnSecret = "the-secret-of-ann";
    private static readonly string Page = PageRunner.Read("guides/migration.md");

    [SkippableFact]
    public async Task Every_command_of_the_guide_should_work()
    {
        string mc = OtherStore.Program("minio-mc");
        using OtherStore minio = await OtherStore.MinioAsync(tls: true);
        using var server = new OneServer();
        using AmazonS3Client old = minio.Client();
        Dictionary<string, string> variables = new(server.Variables)
        {
            ["MC_CONFIG_DIR"] = minio["mc"],
            ["MC_HOST_old"] = minio.Url.Replace("//", $"//{minio.KeyId}:{minio.Secret}@", StringComparison.Ordinal),
            ["AWS_ACCESS_KEY_ID"] = "",
        };
        Directory.CreateDirectory(minio["mc/certs/CAs"]);
        File.Copy(minio.CaFile!, minio["mc/certs/CAs/ca.pem"]);
        File.Copy(minio.CaFile!, minio["minio-ca.pem"]);
        await File.WriteAllTextAsync(minio["migration.json"], Blocks("json").Single());
        await File.WriteAllTextAsync(minio["hidden.txt"], "report/2025\n");
        Task starting = server.StartAsync(server["data"]);
        variables["AWS_ENDPOINT_URL"] = server.Url;
        await Task.WhenAll(starting, FillAsync(old));
        await TypeAsync($"mc admin user add old ann {AnnSecret} && mc admin policy attach old readwrite --user ann"
            + $" && mc admin user add old gone {AnnSecret}"
            + " && mc anonymous set download old/photos && mc ilm rule add old/photos --noncurrent-expire-newer 2");
        using AmazonS3Client ann = server.Client("ann", AnnSecret), root = server.Client();

        Dictionary<string, string> said = [];
        foreach (string line in Blocks("sh").SelectMany(block => block.Split('\n', StringSplitOptions.RemoveEmptyEntries)))
        {
            if (line.Contains("migrate cutover", StringComparison.Ordinal))
            {
                await BeforeCutAsync(old, ann);
                await TypeAsync("mc admin user remove old gone");
            }

            said[line] = await TypeAsync(line, line.EndsWith("--wait", StringComparison.Ordinal) ? 6 : 0);
            if (line.Contains("migrate cutover", StringComparison.Ordinal))
                await ann.DeleteObjectAsync(new DeleteObjectRequest { BucketName = "secrets", Key = "kms" });
        }

        Assert.Contains("not being migrated: scratch.", Said("migrate cutover"), StringComparison.Ordinal);
        Assert.Contains("The user gone: It was removed", Said("migrate cutover"), StringComparison.Ordinal);
        Assert.Matches("secrets/of a client, version null: .*SSE-C", Said("--wait"));
        Assert.Matches("were skipped \\(1\\):\n  secrets/of a client", Said("migrate report"));
        Assert.Matches("secrets/sealed, version null: .*KMS key arn:aws:kms:old-key", Said("migrate report"));
        Assert.Matches("bucket photos: Its lifecycle rule .* keeps 2 older versions", Said("migrate report"));
        Assert.Matches("policy consoleAdmin: ", Said("migrate report"));
        await old.DeleteObjectAsync("photos", "report/2025");
        Assert.Equal("hidden", await ann.TextAsync("photos", "report/2025"));
        await ann.DeleteObjectAsync("photos", "report/2025");
        foreach (string bucket in (string[])["photos", "vault", "videos"])
            await StoreComparison.RequireSameAsync(old, root, bucket);
        Assert.Equal(System.Net.HttpStatusCode.OK, await server.StatusOfAsync("/photos/a0"));
        var part = new GetObjectMetadataRequest { BucketName = "videos", Key = "gaps", PartNumber = 1 };
        GetObjectMetadataResponse head = await ann.GetObjectMetadataAsync(part);
        Assert.Equal((3, SourceObjects.PartBytes + 1), (head.PartsCount, head.ContentLength));
        Assert.DoesNotContain("videos/", Said("migrate report"), StringComparison.Ordinal);

        string audit = await TypeAsync("s3d admin audit --limit 1000 --json");
        Assert.All(
            ["SetRemote", "StartMove", "LimitMove", "CancelMove", "CutMove", "FinishMove", "FinishMoveAndDrop", "RemoveRemote"],
            action => Assert.Contains($"\"{action}\"", audit, StringComparison.Ordinal));
        string secret = (await File.ReadAllTextAsync(minio["migration.secret"])).Trim();
        Assert.DoesNotContain(secret, string.Concat([audit, server.Process.Tail, .. said.Values]), StringComparison.Ordinal);

        string Said(string words) => said.First(one => one.Key.Contains(words, StringComparison.Ordinal)).Value;

        async Task<string> TypeAsync(string line, int wanted = 0)
        {
            string script = $"mc() {{ '{mc}' \"$@\"; }}; s3d() {{ {S3dProcess.ShellCommand} \"$@\"; }}; "
                + line.Replace("https://minio.example.com:9000", minio.Url, StringComparison.Ordinal);
            (int code, string text) = await ClientSpecs.RunAsync("bash", ["-c", script], minio[""], variables);
            output.WriteLine($"$ {line}\n{text}");
            Assert.True(code == wanted, $"{line} ended with {code}:\n{text}\n{server.Process.Tail}");
            return text;
        }
    }

    [Fact]
    public void Commands_that_the_text_names_should_exist()
    {
        RootCommand root = CommandLine.Create(
            new CommandContext
            { Out = TextWriter.Null, Error = TextWriter.Null, Environment = _ => null, StartNode = RunningNode.StartAsync });
        string pages = Page + PageRunner.Read("reference/minio.md");
        string[] named = [.. Mention().Matches(pages).Select(match => match.Groups[1].Value)];
        Assert.NotEmpty(named);
        Assert.All(named, words => Assert.Empty(root.Parse(words).UnmatchedTokens));
    }

    private static async Task FillAsync(AmazonS3Client old)
    {
        await Task.WhenAll(
            SourceObjects.PlainAsync(old, "photos"), SourceObjects.LockedAsync(old, "vault", 12),
            SourceObjects.PartsAsync(old, "videos"),
            old.PutBucketAsync("scratch"), old.PutBucketAsync("secrets"));
        await old.WriteAsync("photos", "report", "in the way");
        await old.WriteAsync("photos", "report/2025", "hidden");
        foreach (string key in (string[])["kms", "sealed"])
            await old.WriteAsync("secrets", key, key, put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS);
        await old.WriteAsync("secrets", "of a client", "secret", put =>
        {
            put.ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256;
            put.ServerSideEncryptionCustomerProvidedKey = Convert.ToBase64String(new byte[32]);
        });
    }

    // Clients still work with the source, and can only read here.
    private static async Task BeforeCutAsync(AmazonS3Client old, AmazonS3Client ann)
    {
        await old.WriteAsync("photos", "a0", "changed");
        await old.DeleteObjectAsync("photos", "a-b");
        Assert.Equal(("changed", null), (await ann.TextAsync("photos", "a0"), await ann.TextAsync("photos", "a-b")));
        var refused = await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => ann.WriteAsync("photos", "early", "x"));
        Assert.Equal(503, (int)refused.StatusCode);
        await old.PutObjectTaggingAsync(new PutObjectTaggingRequest
        {
            BucketName = "photos",
            Key = "headers",
            Tagging = new() { TagSet = [new Tag { Key = "added", Value = "late" }] },
        });
    }

    private static IEnumerable<string> Blocks(string kind)
        => Block().Matches(Page).Where(block => block.Groups[1].Value == kind).Select(block => block.Groups[2].Value);

    [GeneratedRegex("^```([a-z]+)\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("`s3d ([^`]+)`")]
    private static partial Regex Mention();
}
