using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Versions that enter a real server by a migration, by replication and from a backup.</summary>
public sealed class IncomingVersionSpecs : IDisposable
{
    private readonly OneServer _source = new(), _server = new();

    public void Dispose()
    {
        _server.Dispose();
        _source.Dispose();
    }

    [Fact]
    public async Task Migration_and_replication_should_write_each_change_of_a_version_to_the_audit_log()
    {
        await Task.WhenAll(_source.StartAsync(_source["d"]), StartAsync());
        using AmazonS3Client source = _source.Client(), s3 = _server.Client();
        await source.PutBucketAsync("old");
        await source.WriteAsync("old", "k", "text");
        await _server.AddRemoteAsync("old", _source.Url);
        await _server.TypeAsync("admin move start --remote old --no-users");
        await LineAsync("migration change PutObject old/k");

        foreach (AmazonS3Client client in (AmazonS3Client[])[source, s3])
            await client.PutBucketAsync(new PutBucketRequest { BucketName = "locked", ObjectLockEnabledForBucket = true });
        JsonNode issued = JsonNode.Parse(await _server.AskAsync(
            "admin", "remote", "accept", "--name", "main", "--bucket", "locked", "--deletes", "--json"))!;
        await _source.AddRemoteAsync("dr", _server.Url, $"{issued["key"]!["keyId"]}", $"{issued["secret"]}",
            $"--deletes --allow {TwoSites.Account}:locked");
        await TwoSites.RuleAsync(source, "locked");
        string large = (await source.WriteAsync("locked", "large", new string('l', 300_000))).VersionId;
        string held = (await source.WriteAsync("locked", "held", "text")).VersionId;
        await LineAsync("replication change PutObject locked/large source=locked");
        await source.PutObjectLegalHoldAsync(Hold("held", ObjectLockLegalHoldStatus.On));
        await LineAsync("replication change PutObjectLegalHold locked/held source=locked legalHold=ON");

        await s3.PutObjectLegalHoldAsync(Hold("held", ObjectLockLegalHoldStatus.On));
        await source.PutObjectLegalHoldAsync(Hold("held", ObjectLockLegalHoldStatus.Off));
        await source.DeleteObjectAsync("locked", "held", held);
        await source.DeleteObjectAsync("locked", "large", large);
        await LineAsync("replication denial DeleteObject locked/held source=locked");
        JsonNode erased = await LineAsync("replication deletion DeleteObject locked/large source=locked");
        Assert.Equal((large, (string?)issued["key"]!["keyId"]), ((string?)erased["versionId"], (string?)erased["accessKey"]));
        Assert.Equal(("text", null), (await s3.TextAsync("locked", "held"), await s3.TextAsync("locked", "large")));
    }

    [Fact]
    public async Task Restore_should_open_nothing_that_was_void_or_is_refused_and_be_audited()
    {
        await StartAsync();
        await _server.TypeAsync("admin public-access set --acls honour");
        using AmazonS3Client s3 = _server.Client();
        await SourceObjects.EachAsync(["open", "closed", "plain", "blocking"], bucket => s3.PutBucketAsync(bucket));
        await s3.PutBucketAsync(
            new PutBucketRequest { BucketName = "owned", ObjectOwnership = ObjectOwnership.BucketOwnerEnforced });
        foreach (string bucket in (string[])["open", "closed"])
            await s3.WriteAsync(bucket, bucket, "text", put => put.CannedACL = S3CannedACL.PublicRead);
        await s3.PutPublicAccessBlockAsync(
            new() { BucketName = "closed", PublicAccessBlockConfiguration = new() { IgnorePublicAcls = true } });
        await s3.PutPublicAccessBlockAsync(
            new() { BucketName = "blocking", PublicAccessBlockConfiguration = new() { BlockPublicAcls = true } });
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --repository {_server["repository"]}");

        foreach ((string from, string to) in ((string, string)[])[("closed", "plain"), ("open", "blocking"), ("open", "owned")])
        {
            Assert.Contains("Versions restored as private", await RestoreAsync(from, to));
            Assert.Equal(
                ("text", HttpStatusCode.Forbidden), (await s3.TextAsync(to, from), await _server.StatusOfAsync($"/{to}/{from}")));
            await LineAsync($"restore change PutObject {to}/{from} by=administrator {OneServer.User}");
        }

        await s3.WriteAsync("blocking", "open", "newer");
        Assert.Contains("current again", await RestoreAsync("open", "blocking"));
        Assert.DoesNotContain("current again", await RestoreAsync("open", "blocking"));
        Assert.Equal(HttpStatusCode.Forbidden, await _server.StatusOfAsync("/blocking/open"));
        Assert.DoesNotContain("A public ACL has arrived", _server.Process.Tail);
        await RestoreAsync("open", "plain");
        await Wait.UntilAsync(
            () => _server.Process.Tail.Contains("A public ACL has arrived in bucket plain by restore"),
            OneServer.Limit, "the log warns");
        Assert.Equal(HttpStatusCode.OK, await _server.StatusOfAsync("/plain/open"));
    }

    private static PutObjectLegalHoldRequest Hold(string key, ObjectLockLegalHoldStatus status)
        => new() { BucketName = "locked", Key = key, LegalHold = new() { Status = status } };

    private static string TextOf(JsonNode line)
        => $"{line["principal"]} {line["kind"]} {line["operation"]} {line["bucket"]}/{line["key"]} {line["target"]}".Trim();

    private Task<string> RestoreAsync(string from, string to) => _server.TypeAsync(
        $"restore object --from {_server["repository"]} --bucket {from} --key {from} --to {to} --make-current");

    private async Task StartAsync()
    {
        await File.WriteAllTextAsync(_server["more.toml"], $"[s3]\naudit_log = '{_server["audit.log"]}'\n");
        await _server.StartAsync(_server["d"], "--config", _server["more.toml"]);
    }

    private async Task<JsonNode> LineAsync(string wanted)
    {
        JsonNode? found = null;
        await Wait.UntilAsync(async () =>
        {
            // The last line may not be whole yet.
            string[] lines = (await File.ReadAllTextAsync(_server["audit.log"])).Split('\n')[..^1];
            found = lines.Select(text => JsonNode.Parse(text)!).FirstOrDefault(line => TextOf(line) == wanted);
            return found is not null;
        }, OneServer.Limit, $"the audit log has '{wanted}'");
        return found!;
    }
}
