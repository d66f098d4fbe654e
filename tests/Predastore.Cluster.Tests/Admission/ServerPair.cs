using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Sites;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Admission;

/// <summary>
/// Two real <c>s3d server</c>. The source replicates to the remote "dr", deletions included, and the target migrates from "old".
/// </summary>
public sealed class ServerPair : IAsyncLifetime, IDisposable
{
    private readonly HttpClient _anonymous = OneServer.Http();

    internal OneServer Source { get; } = new();

    internal OneServer Target { get; } = new();

    internal AmazonS3Client SourceS3 { get; private set; } = null!;

    internal AmazonS3Client TargetS3 { get; private set; } = null!;

    /// <summary>WRITE_ROUTES_SEED: the first seed. WRITE_ROUTES_COUNT: how many seeds each test runs.</summary>
    internal static int[] Seeds(int count) =>
        [.. Enumerable.Range(TestVariables.Number("WRITE_ROUTES_SEED", 1), TestVariables.Number("WRITE_ROUTES_COUNT", count))];

    public async Task InitializeAsync()
    {
        await Task.WhenAll(Source.StartAsync(Source["data"]), Target.StartAsync(Target["data"]));
        foreach (OneServer server in (OneServer[])[Source, Target])
            await server.TypeAsync("admin public-access set --acls honour");
        (SourceS3, TargetS3) = (Source.Client(), Target.Client());
        JsonNode issued = JsonNode.Parse(await Target.TypeAsync("admin remote accept --name main --bucket * --deletes --json"))!;
        await Source.AddRemoteAsync(
            "dr", Target.Url, $"{issued["key"]!["keyId"]}", $"{issued["secret"]}", $"--deletes --allow {TwoSites.Account}:*");
        await Target.AddRemoteAsync("old", Source.Url);
    }

    /// <summary>Returns at the first moment at which the status calls the replication of a bucket current.</summary>
    internal async Task WaitUntilCurrentAsync(string bucket)
    {
        string status = "";
        await Poll.UntilAsync(IsCurrentAsync, OneServer.Limit, () => $"{bucket} is current:\n{status}", Wait.Interval);

        async Task<bool> IsCurrentAsync()
        {
            status = await Source.TypeAsync($"admin replication status --bucket {bucket} --json");
            return (string?)JsonNode.Parse(status)!["outgoing"]![0]!["state"] == "current";
        }
    }

    /// <summary>True if a caller without a key can read the version at the target.</summary>
    internal async Task<bool> IsPublicAsync(string bucket, string key, string versionId)
    {
        using HttpResponseMessage response =
            await _anonymous.GetAsync(new Uri($"{Target.Url}/{bucket}/{key}?versionId={versionId}"));
        Assert.Contains(response.StatusCode, (HttpStatusCode[])[HttpStatusCode.OK, HttpStatusCode.Forbidden]);
        return response.StatusCode == HttpStatusCode.OK;
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _anonymous.Dispose();
        SourceS3?.Dispose();
        TargetS3?.Dispose();
        Source.Dispose();
        Target.Dispose();
    }
}
