using System.Globalization;
using System.Net;
using System.Text;
using System.Xml.Linq;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Auth;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>A real MinIO behind a proxy, with buckets in host names and with keys from its AssumeRole.</summary>
public sealed class RemoteOptionSpecs(ITestOutputHelper output)
{
    private const string Old = "migrated", Copied = "replicated";

    [SkippableFact]
    public async Task Migration_and_replication_should_work_with_temporary_keys_through_a_proxy()
    {
        using OtherStore minio = await OtherStore.MinioAsync(domain: "localhost");
        using AmazonS3Client there = minio.Client();
        using var proxy = new ForwardProxy(IPEndPoint.Parse(new Uri(minio.Url).Authority));
        using var site = new Site(await ServerHosts.StartAsync(ClusterShape.One with { LogLevel = "Debug" }, output));
        ClusterFolder files = site.Cluster.Files;
        var move = new MigrationAdministrator(site.Cluster);
        await site.Cluster.RunAsync(async () =>
        {
            foreach (string bucket in (string[])[Old, Copied])
            {
                await there.PutBucketAsync(bucket);
                await there.VersioningAsync(bucket, VersionStatus.Enabled);
            }

            await there.WriteAsync(Old, "a b/first", new string('1', 300_000));
            await File.WriteAllTextAsync(files["proxy"], ForwardProxy.Credentials + "\n");
            string route = $"--address http://localhost:9000 --plain-http --virtual-host --proxy {proxy.Url}";
            string[] first = [.. await KeyAsync(), "--proxy-credentials-file", files["proxy"]];
            await site.AdminAsync($"remote set --name old {route}", first);
            await site.AdminAsync($"remote set --name dr {route} --allow {TwoSites.Account}:{Copied}", first);
            await move.RunAsync($"start --bucket {Old}");

            await site.BucketAsync(Copied);
            await TwoSites.RuleAsync(site.S3, Copied);
            await site.S3.WriteAsync(Copied, "a b/large", new string('2', 300_000));
            await site.DrainAsync();
            Assert.Equal(new string('2', 300_000), await there.TextAsync(Copied, "a b/large"));

            // MinIO issues no token for less than 15 minutes, so the token of another key stands in for an expired one.
            string[] second = await KeyAsync();
            await site.AdminAsync("remote set --name old --skip-test", [.. second[..4], .. first[4..6]]);
            await there.WriteAsync(Old, "second", "written while the token was refused");
            await move.TryAsync("cut");
            await move.WaitAsync("the error", all => all[0].Error?.Contains("rejects the session token") == true);
            await site.AdminAsync("remote set --name old", second);
            await move.RunAsync("cut");
            await move.FinishAsync();
            Assert.Equal(2, await StoreComparison.RequireSameAsync(there, site.S3, Old));

            string passed = string.Join('\n', proxy.Requests);
            Assert.Contains($"GET http://{Old}.localhost:9000/a%20b/first", passed);
            Assert.Contains($"PUT http://{Copied}.localhost:9000/a%20b/large", passed);
            string shown = await site.AdminAsync("remote list");
            Assert.Contains($"a session token, virtual-host addressing, the proxy {proxy.Url} with credentials", shown);
            shown += await site.AdminAsync("remote list --json") + await site.AdminAsync("audit --json") + site.Cluster.LogOf(1);
            Assert.All([ForwardProxy.Password, File.ReadAllText(second[5])], secret => Assert.DoesNotContain(secret, shown));
        });

        async Task<string[]> KeyAsync()
        {
            Dictionary<string, string> key = await AssumeRoleAsync(minio);
            string id = key["AccessKeyId"];
            await File.WriteAllTextAsync(files[id], key["SecretAccessKey"]);
            await File.WriteAllTextAsync(files[$"{id}.token"], key["SessionToken"]);
            return ["--key-id", id, "--secret-file", files[id], "--session-token-file", files[$"{id}.token"]];
        }
    }

    private static async Task<Dictionary<string, string>> AssumeRoleAsync(OtherStore minio)
    {
        const string Body = "Action=AssumeRole&Version=2011-06-15";
        string now = DateTime.UtcNow.ToString(SigV4.TimeFormat, CultureInfo.InvariantCulture);
        string scope = $"{now[..8]}/{minio.Region}/sts/aws4_request";
        string canonical = $"POST\n/\n\nhost:{new Uri(minio.Url).Authority}\nx-amz-date:{now}\n\nhost;x-amz-date\n"
            + SigV4.Sha256Hex(Body);
        string signature = SigV4.Sign(
            SigV4.SigningKey(minio.Secret, now[..8], minio.Region, "sts"),
            SigV4.StringToSign(now, scope, SigV4.Sha256Hex(canonical)));
        using var request = new HttpRequestMessage(HttpMethod.Post, minio.Url)
        {
            Content = new StringContent(Body, Encoding.UTF8, "application/x-www-form-urlencoded"),
            Headers = { { "x-amz-date", now } },
        };
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"{SigV4.Algorithm} Credential={minio.KeyId}/{scope}, SignedHeaders=host;x-amz-date, Signature={signature}");
        using HttpClient http = OneServer.Http();
        using HttpResponseMessage response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return XElement.Parse(text).Descendants().Single(one => one.Name.LocalName == "Credentials").Elements()
            .ToDictionary(one => one.Name.LocalName, one => one.Value);
    }
}
