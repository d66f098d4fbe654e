using System.Text.RegularExpressions;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>The metrics of real nodes, and the names by which alerts, dashboard and manual call them.</summary>
public sealed partial class MetricsSpecs(ITestOutputHelper output) : ClusterSpecs(output, ClusterShape.Three with { MoreToml = "[metrics]\nbuckets = 10" })
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    [Fact]
    public Task Every_name_in_alerts_dashboard_and_manual_should_be_on_a_page() => Cluster.RunAsync(async () =>
    {
        await UseAsync();

        string[] monitoring = ["config/monitoring/alerts.yml", "config/monitoring/alerts_test.yml", "config/monitoring/grafana.json", "docs/reference/metrics.md"];
        Dictionary<string, string[]> named = monitoring.ToDictionary(file => file, file => Names(File.ReadAllText(Path.Combine(Checkout.Root, file))));
        Assert.All(named.Values, names => Assert.True(names.Length > 10));

        // The first look at the other clocks, and the first scrub, take a moment.
        string[] texts = [];
        string[] missing = [];
        await Poll.UntilAsync(
            async () =>
            {
                texts = await Task.WhenAll(Cluster.Nodes.Select(Cluster.MetricsAsync));
                HashSet<string> shown = [.. texts.SelectMany(Samples), .. texts.SelectMany(Families)];
                missing = [.. named.SelectMany(file => file.Value.Except(shown).Select(name => $"{file.Key}: {name}"))];
                return missing.Length == 0;
            },
            Limit, () => $"no node shows {string.Join(", ", missing)}", Wait.Interval);

        Assert.Matches(@"\npredastore_cluster_objects\{.*\} 1\b", string.Concat(texts));
        Assert.Empty(texts.SelectMany(Families).Where(name => name.StartsWith("predastore_", StringComparison.Ordinal)).Except(named["docs/reference/metrics.md"]).Order());
        await CheckRedundancyAsync();
    });

    private static string[] Names(string text) => [.. Name().Matches(text).Select(match => match.Value).Distinct()];

    private static IEnumerable<string> Samples(string page) => Sample().Matches(page).Select(match => match.Groups[1].Value);

    // A histogram is many series; the manual calls it by the name that they have in common.
    private static IEnumerable<string> Families(string page) => Family().Matches(page).Select(match => match.Groups[1].Value);

    // The cluster has one object with 2+1. Another one, written without a host, gets fewer shards and waits for a rewrite.
    private async Task CheckRedundancyAsync()
    {
        const string Objects = "predastore_redundancy_objects", Left = "predastore_work_left";
        const string Remaining = "predastore_work_remaining_seconds";
        await ShowsAsync([1, 2, 3], (Objects, "1", "1"), (Objects, "0", "0"), (Left, "rewriting", "0"), (Remaining, "rewriting", "0"));

        await Cluster.KillAsync(3);
        await ShowsAsync([1, 2], (Objects, "1", "0"), (Objects, "0", "1"), (Objects, "-1", "0"));
        await Cluster.StatusAsync(1, status => status.Nodes is [_, _, { State: not "up" }], Limit);
        await Cluster.Client().PutObjectAsync(
            new PutObjectRequest { BucketName = "metrics", Key = "b", InputStream = new MemoryStream(Noise.Bytes(1 << 20)) });
        await ShowsAsync([1, 2], (Left, "rewriting", "1"), (Remaining, "rewriting", ""));

        // A metric without a value must be missing.
        Task ShowsAsync(int[] living, params (string Name, string Label, string Value)[] wanted) => Wait.UntilAsync(
            async () => string.Concat(await Task.WhenAll(living.Select(Cluster.MetricsAsync))) is var text && wanted.All(one
                => Regex.Match(text, $@"\n{one.Name}\{{.*(hosts|work)=""{one.Label}"".*\}} (\S+)").Groups[2].Value == one.Value),
            Limit, string.Join(", ", wanted));
    }

    // One request for each thing that is counted.
    private async Task UseAsync()
    {
        AmazonS3Client s3 = Cluster.Client();
        await s3.PutBucketAsync("metrics");
        await s3.PutObjectAsync(
            new() { BucketName = "metrics", Key = "a", InputStream = new MemoryStream(Noise.Bytes(1 << 20)) });
        using GetObjectResponse answer = await s3.GetObjectAsync("metrics", "a");
        await answer.ResponseStream.CopyToAsync(Stream.Null);
        AmazonS3Client stranger = Cluster.Client(credentials: new BasicAWSCredentials("AKIANOBODY", "some other secret"));
        await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => stranger.ListBucketsAsync());
        await Cluster.AdminAsync(1, "storage", "scrub");

        // No bucket uses the target, so nothing is sent to it.
        await new ClusterAdmin(Cluster).UsageAsync();
        await Cluster.AdminAsync(1, "events", "set", "--name", "idle", "--kind", "webhook", "--address", $"{Cluster.Endpoint(1)}", "--skip-test");
        await File.WriteAllTextAsync(Cluster.Files["old.secret"], "secret");
        await Cluster.AdminAsync(
            1, "remote", "set", "--name", "old", "--address", $"{Cluster.Endpoint(1)}", "--key-id", "key",
            "--secret-file", Cluster.Files["old.secret"], "--skip-test");
        await Cluster.AdminAsync(1, "remote", "accept", "--name", "other", "--bucket", "metrics");
        Assert.Contains("25 % of 4.0 MiB", await Cluster.AdminAsync(1, "quota", "set", "--bucket", "metrics", "--bytes", "4MiB"), StringComparison.Ordinal);
    }

    [GeneratedRegex(@"\b(predastore|dotnet|kestrel)_[a-z0-9_]+")]
    private static partial Regex Name();

    [GeneratedRegex(@"^([a-z0-9_]+)\{", RegexOptions.Multiline)]
    private static partial Regex Sample();

    [GeneratedRegex("^# TYPE ([a-z0-9_]+) ", RegexOptions.Multiline)]
    private static partial Regex Family();
}
