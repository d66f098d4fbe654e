using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Host.Client;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Server;

/// <summary>What a listener, such as <c>mc watch</c>, hears of a real server.</summary>
public sealed class ListenerSpecs : IDisposable
{
    private const string Bucket = "homes", Last = "own/last";

    private readonly OneServer _server = new();
    private readonly HttpClient _http = OneServer.Http();
    private readonly List<HttpResponseMessage> _open = [];

    [Fact]
    public async Task Listener_should_hear_only_what_listings_and_head_would_show()
    {
        using AmazonS3Client s3 = await StartAsync();
        string old = (await s3.PutObjectAsync(Put("own/old"))).VersionId;
        await s3.PutObjectAsync(Put("own/old"));
        HttpResponseMessage owner = await ListenAsync(isSigned: true), stranger = await ListenAsync();

        await s3.PutObjectAsync(Put("other/plan"));
        await s3.PutObjectAsync(Put("own/new"));
        PutObjectRequest secret = Put("own/secret");
        secret.ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256;
        secret.ServerSideEncryptionCustomerProvidedKey = Convert.ToBase64String(Noise.Next(32));
        await s3.PutObjectAsync(secret);
        await s3.GetObjectMetadataAsync(Bucket, "own/old", old);
        await s3.DeleteObjectAsync(Bucket, "own/old", old);
        await s3.PutObjectAsync(Put(Last));

        Assert.Equal(
            ["own/new size version metadata", "own/secret size version", "own/old", "own/old"], await HearAsync(stranger));
        Assert.Equal(
            [
                "other/plan size version metadata caller address owner", "own/new size version metadata caller address owner",
                "own/secret size version caller address owner", "own/old size version metadata caller address owner",
                "own/old version caller address owner",
            ],
            await HearAsync(owner));
    }

    [Fact]
    public async Task Anonymous_listeners_should_leave_slots_for_signed_ones()
    {
        using AmazonS3Client s3 = await StartAsync();
        for (int count = 0; count < 64; count++)
            Assert.Equal(HttpStatusCode.OK, (await ListenAsync()).StatusCode);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await ListenAsync()).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await ListenAsync(isSigned: true)).StatusCode);
        _open[0].Dispose();
        await Wait.UntilAsync(async () => (await ListenAsync()).IsSuccessStatusCode, OneServer.Limit, "a free slot");
    }

    public void Dispose()
    {
        _open.ForEach(response => response.Dispose());
        _http.Dispose();
        _server.Dispose();
    }

    private static PutObjectRequest Put(string key)
        => new() { BucketName = Bucket, Key = key, ContentBody = "text", Metadata = { ["colour"] = "red" } };

    // The key of each event before the last, and the fields that have a value.
    private static async Task<List<string>> HearAsync(HttpResponseMessage response)
    {
        using var limit = new CancellationTokenSource(OneServer.Limit);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(limit.Token));
        List<string> heard = [];
        while (JsonNode.Parse((await lines.ReadLineAsync(limit.Token))!)!["Records"]![0]! is var record
            && record["s3"]!["object"]! is var about && $"{about["key"]}" != Last)
        {
            (string Name, JsonNode? Value)[] fields =
            [
                ("size", about["size"] ?? about["eTag"]), ("version", about["versionId"]), ("metadata", about["userMetadata"]),
                ("caller", record["userIdentity"]!["principalId"]), ("address", record["source"]!["host"]),
                ("owner", record["s3"]!["bucket"]!["ownerIdentity"]!["principalId"]),
            ];
            heard.Add(string.Join(
                ' ', fields.Where(one => $"{one.Value}".Length > 0).Select(one => one.Name).Prepend($"{about["key"]}")));
        }

        return heard;
    }

    // The headers come when the server has begun to listen.
    private async Task<HttpResponseMessage> ListenAsync(bool isSigned = false)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            $"{_server.Url}/{Bucket}?events=s3%3AObjectAccessed%3AHead&events=s3%3AObjectCreated%3APut"
                + "&events=s3%3AObjectRemoved%3ADelete");
        if (isSigned)
            RequestSigner.Sign(request, OneServer.User, OneServer.Password, "us-east-1", DateTimeOffset.UtcNow);
        _open.Add(await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead));
        return _open[^1];
    }

    private async Task<AmazonS3Client> StartAsync()
    {
        await File.WriteAllTextAsync(_server["more.toml"], "[s3]\ncustomer_keys_over_http = true\n");
        await _server.StartAsync(_server["data"], "--config", _server["more.toml"]);
        AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync(Bucket);
        await s3.VersioningAsync(Bucket, VersionStatus.Enabled);
        await s3.PutBucketPolicyAsync(Bucket, """
            {"Statement": [
              {"Effect": "Allow", "Principal": "*", "Action": "s3:ListenBucketNotification", "Resource": "arn:aws:s3:::homes"},
              {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::homes/*"},
              {"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::homes",
               "Condition": {"StringEquals": {"s3:prefix": "own/"}}}]}
            """);
        return s3;
    }
}
