using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Predastore.Host.Deployment.Directories;
using Predastore.Http.Admin;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>
/// Plants secrets and names wherever a store takes them, makes everything fail that uses them, and searches the archive of
/// <c>s3d support</c>. Whatever the test names has <see cref="Canary"/> in it, which no escaping changes.
/// </summary>
public sealed partial class SupportSpecs(ITestOutputHelper output)
{
    private const string Canary = "zqxcanary", Bucket = Canary + "-bucket", Key = $"päy \"roll\"/{Canary}-key+<1>.pdf";

    private readonly ConcurrentQueue<string> _quoted = [];

    [Fact]
    public async Task Archive_should_hold_no_secret_or_name_and_say_what_it_lacks()
    {
        ClusterShape shape = ClusterShape.Three with
        {
            HasMetrics = true,
            Hocon = "predastore.alert-delay = 6s",
            S3Settings = $"slow_request_ms = 0\ndomains = [\"{Canary}.example\"]",
            MoreToml = $"[metrics]\ntoken = \"{Canary}-metrics-token\"\nbuckets = 10",
        };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            using HttpListener peer = StartQuotingPeer(cluster);
            (string userKey, string userSecret) = await PlantAsync(cluster, peer.Prefixes.Single().TrimEnd('/'));
            ClusterStatus status = await cluster.StatusAsync(1, status => status.Replication?.Outgoing is [{ Error: not null }]
                && status.Damage?.FirstLost is not null && _quoted.Any(text => text.Contains("webhook-path")));
            Assert.Contains($"{Canary}-key", cluster.LogOf(2));
            Assert.Contains(status.Problems!, problem => problem.Code == "objects-lost" && problem.Message.Contains(Canary));
            await Poll.UntilAsync(
                async () => (await cluster.AdminAsync(1, "problem", "history", "--all", "--json")).Contains("objects-lost"),
                ServerHosts.Limit, () => "the lost object among the past problems", TimeSpan.FromSeconds(1));
            byte[][] secrets =
            [
                File.ReadAllBytes(cluster.Files.KeyFile),
                .. new[] { Canary, ClusterFolder.SecretAccessKey, ClusterFolder.AccessKeyId, ServerHosts.Secret }
                    .Concat([userKey, userSecret]).Select(Encoding.UTF8.GetBytes),
            ];

            Dictionary<string, string> files = await CollectAsync(cluster, "all.zip", secrets);
            Assert.Contains("Everything was collected.", files["README.txt"]);
            Assert.Contains("Warning SlowRequests: Slow request <withheld>", files["node-2/log.txt"]);
            Assert.Matches(@"Information \w+: Replica 3/\w+ is \w+ in term \d", files["node-3/log.txt"]);
            Assert.Contains("[metrics] token = <withheld>", files["node-2/settings.txt"]);
            Assert.Contains("[s3] slow_request_ms = 0", files["node-2/settings.txt"]);
            Assert.Contains("predastore.disk.free{storage=\"3\"} ", files["node-3/metrics.txt"]);
            Assert.Contains(files.Values, text => text.Contains("predastore.bucket.objects{bucket=\"<withheld"));
            Assert.Contains(status.Storages[0].Name, files["cluster/status.json"]);
            Assert.Contains("\"code\": \"objects-lost\"", files["cluster/status.json"]);
            Assert.Contains("\"code\": \"objects-lost\"", files["cluster/problems.json"]);
            Assert.Contains("\"requestsPerSecond\"", files["cluster/history-month.json"]);

            await RefusalsAsync(cluster, userKey, userSecret);

            await cluster.KillAsync(2, 3);
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => cluster.OnceClient().GetObjectAsync(Bucket, Key));
            files = await CollectAsync(cluster, "alone.zip", secrets, exit: 1);
            Assert.Contains("node-2: all files: the node does not respond", files["README.txt"]);
            Assert.Contains("\"code\": \"quorum-lost\"", files["cluster/status.json"]);
            Assert.Contains("Replica 1/", files["node-1/log.txt"]);

            await cluster.KillAsync(1);
            files = await CollectAsync(cluster, "none.zip", secrets, exit: 5);
            Assert.Equal(["README.txt", "client.txt"], files.Keys);
            Assert.Contains("no node responded", files["README.txt"]);
        });
    }

    private static async Task<(string Key, string Secret)> PlantAsync(ServerHosts cluster, string peer)
    {
        AmazonS3Client s3 = cluster.Client(2);
        await AddVersionedAsync(s3, Bucket);
        string user = await AdminAsync($"user add --name {Canary}-user --may-read {Bucket}/{Canary}-prefix/");
        await AdminAsync($"events set --name {Canary}-hook --kind webhook --address {peer}/{Canary}-webhook-path?t={Canary} "
            + $"--secret-file {Secret("token")} --signing-key-file {Secret("signing-key")} --skip-test");
        await AdminAsync($"events set --name {Canary}-basic --kind webhook --address {peer}/basic --user {Canary}-login "
            + $"--secret-file {Secret("url-password")} --skip-test");
        await AdminAsync($"alert add --name {Canary}-chat --kind webhook --address {peer}/{Canary}-alert-path "
            + $"--secret-file {Secret("alert")} --skip-test");
        await AdminAsync($"ldap set --url {peer.Replace("http", "ldap")} --bind-dn cn={Canary} --user-base dc={Canary} "
            + $"--bind-password-file {Secret("ldap")} --user-filter (uid=%s) --skip-test");
        await AdminAsync($"remote set --name {Canary}-source --address {peer} --plain-http --key-id {Canary}-id --skip-test "
            + $"--secret-file {Secret("source")} --session-token-file {Secret("session")}");
        await cluster.ConfirmKeyAsync();
        await AdminAsync($"backup schedule --repository s3://{Canary}-backups/{Canary} --repository-endpoint {peer} --every 1m "
            + $"--repository-key-id {Canary}-backup-id --repository-secret-file {Secret("backup")} "
            + $"--encryption-key-file {cluster.Files.KeyFile}", "rejected LIST");
        using (var target = new OneServer())
        {
            string file = Secret("remote"), password = await File.ReadAllTextAsync(file);
            target.Variables["MINIO_ROOT_PASSWORD"] = password;
            await target.StartAsync(target["data"]);
            await AddVersionedAsync(target.Client(password: password), $"{Canary}-copy");
            await AdminAsync($"remote set --name {Canary}-remote --address {target.Url} --plain-http --key-id {OneServer.User} "
                + $"--secret-file {file} --allow {StoreNote.Account}:*");
            await ReplicateAsync(s3);
        }

        await s3.PutBucketNotificationAsync(new()
        {
            BucketName = Bucket,
            QueueConfigurations = [new() { Queue = $"arn:aws:sqs:::{Canary}-hook", Events = [EventType.ObjectCreatedAll] }],
        });

        string data = Canary + Convert.ToHexString(Noise.Bytes(100_000));
        var put = new PutObjectRequest { BucketName = Bucket, Key = Key, ContentBody = data };
        (put.Metadata[Canary], put.TagSet) = (Canary, [new() { Key = Canary, Value = Canary }]);
        await s3.PutObjectAsync(put);
        Assert.StartsWith(Canary, await s3.TextAsync(Bucket, Key));
        await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => s3.GetObjectAsync(Bucket, Key + "-absent"));
        (string key, string secret) = (UserKey().Match(user).Groups[1].Value, UserKey().Match(user).Groups[2].Value);
        foreach ((string id, string password) in new[] { (key, secret), (secret, key) })
        {
            AmazonS3Client other = cluster.Client(3, credentials: new Amazon.Runtime.BasicAWSCredentials(id, password));
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => other.GetObjectAsync(Bucket, Key));
        }

        foreach (int node in cluster.Nodes)
            SegmentDamage.Apply(cluster.Files.NodeFolder(node));
        await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => s3.TextAsync(Bucket, Key));
        await AdminAsync("disk scrub");
        return (key, secret);

        async Task<string> AdminAsync(string line, string? failure = null)
        {
            using var said = new StringWriter();
            int code = await cluster.Admin.ExecuteAsync(["admin", .. line.Split(' '), .. cluster.Admin.TargetOf(1)], said, said);
            Assert.True(failure is null ? code == 0 : said.ToString().Contains(failure), $"{line}: {said}");
            return said.ToString();
        }

        string Secret(string name)
        {
            Administrator.Replace(cluster.PathOf(name), Encoding.UTF8.GetBytes($"{Canary}-{name}-0123456789abcdef"));
            return cluster.PathOf(name);
        }
    }

    private static async Task AddVersionedAsync(AmazonS3Client s3, string bucket)
    {
        await s3.PutBucketAsync(bucket);
        await s3.PutBucketVersioningAsync(
            new() { BucketName = bucket, VersioningConfig = new() { Status = VersionStatus.Enabled } });
    }

    private static async Task ReplicateAsync(AmazonS3Client s3)
    {
        var rule = new ReplicationRule
        {
            Status = ReplicationRuleStatus.Enabled,
            Destination = new() { BucketArn = $"arn:aws:s3:::{Canary}-remote/{Canary}-copy" },
            Filter = new() { Prefix = "" },
            Priority = 1,
            DeleteMarkerReplication = new() { Status = DeleteMarkerReplicationStatus.Enabled },
        };
        await s3.PutBucketReplicationAsync(
            new() { BucketName = Bucket, Configuration = new() { Role = "arn:aws:iam::123456789012:role/any", Rules = [rule] } });
    }

    private static async Task RefusalsAsync(ServerHosts cluster, string userKey, string userSecret)
    {
        byte[] before = await File.ReadAllBytesAsync(cluster.PathOf("all.zip"));
        Assert.Equal(2, (await cluster.TryAsync(1, "support", "--output", cluster.PathOf("all.zip"))).ExitCode);
        Assert.Equal(before, await File.ReadAllBytesAsync(cluster.PathOf("all.zip")));

        CommandResult denied = await S3dProcess.RunAsync(
            ["support", "--output", cluster.PathOf("denied.zip"), "--endpoint", cluster.Url(1), "--tls-ca", cluster.CaFile!],
            new Dictionary<string, string>
            {
                ["AWS_ACCESS_KEY_ID"] = userKey,
                ["AWS_SECRET_ACCESS_KEY"] = userSecret,
                ["AWS_REGION"] = ClusterFolder.Region,
            });
        Assert.Contains("admin:ServerInfo", denied.Error);
        Assert.Equal((5, false), (denied.ExitCode, File.Exists(cluster.PathOf("denied.zip"))));
    }

    private static async Task<Dictionary<string, string>> CollectAsync(
        ServerHosts cluster, string name, byte[][] secrets, int exit = 0)
    {
        CommandResult result = await cluster.TryAsync(1, "support", "--output", cluster.PathOf(name));
        Assert.True(result.ExitCode == exit, result.Output + result.Error);
        await using ZipArchive zip = await ZipFile.OpenReadAsync(cluster.PathOf(name));
        Dictionary<string, string> files = [];
        foreach (ZipArchiveEntry entry in zip.Entries)
        {
            using var reader = new StreamReader(await entry.OpenAsync(), Encoding.Latin1);
            string text = files[entry.FullName["s3d-support/".Length..]] = await reader.ReadToEndAsync();
            foreach (string form in secrets.SelectMany(FormsOf))
            {
                string? line = $"{entry.FullName}\n{text}".Split('\n')
                    .FirstOrDefault(one => one.Contains(form, StringComparison.OrdinalIgnoreCase));
                Assert.True(line is null, $"{entry.FullName} has {form}: {line}");
            }

            // The hash of a key would confirm a guess of it. The commit in a version has 40 digits.
            Assert.DoesNotMatch("[0-9a-f]{41}", text);
        }

        return files;
    }

    // Base64 has three forms, by where the secret starts in a longer text.
    private static IEnumerable<string> FormsOf(byte[] secret) =>
    [
        Encoding.Latin1.GetString(secret), Uri.EscapeDataString(Encoding.Latin1.GetString(secret)), Convert.ToHexString(secret),
        System.Text.Json.JsonEncodedText.Encode(Encoding.Latin1.GetString(secret)).Value,
        .. Enumerable.Range(0, 3).Select(skip => Convert.ToBase64String(secret, skip, (secret.Length - skip) / 3 * 3))
            .SelectMany(text => new[] { text, text.Replace('+', '-').Replace('/', '_') }),
    ];

    [GeneratedRegex(@"(\S+)\s+Secret key\s+(\S+)")]
    private static partial Regex UserKey();

    // It refuses each request, and quotes it with its credentials, as the error pages of proxies do.
    private HttpListener StartQuotingPeer(ServerHosts cluster)
    {
        var peer = new HttpListener { Prefixes = { $"http://{cluster.Address(9)}:9000/" } };
        peer.Start();
        _ = Task.Run(async () =>
        {
            while (peer.IsListening)
            {
                HttpListenerContext call = await peer.GetContextAsync();
                string quote = WebUtility.HtmlEncode($"{call.Request.RawUrl} {call.Request.Headers}");
                _quoted.Enqueue(quote);
                call.Response.StatusCode = 403;
                call.Response.Close(
                    Encoding.UTF8.GetBytes($"<Error><Code>AccessDenied</Code><Message>{quote}</Message></Error>"),
                    willBlock: false);
            }
        });
        return peer;
    }
}
