using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Formation;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Links;

/// <summary>The partition that every run has time for. <see cref="LinkSpecs"/> measures the pauses.</summary>
[Collection(HostInterfaces.Name)]
public sealed class PartitionSpecs(ITestOutputHelper output)
{
    private const string Bucket = "partition";
    private const string Key = "key";

    private static readonly TimeSpan Patience = SpeedGoal.Limit(10);
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(3);

    [SkippableFact]
    public async Task Leader_that_is_cut_off_should_acknowledge_nothing_and_return()
    {
        await using BridgedHosts bridge = await BridgedHosts.MakeAsync();
        ServerHosts hosts = bridge.Hosts;
        foreach (int host in (int[])[1, 2, 3])
            await bridge.StartAsync(host, [$"http://{BridgedHosts.Prefix}{{1...3}}{bridge.Mount}/data"]);
        await hosts.ReadyAsync(1, 2, 3);
        int leader = (int)(await hosts.SettledAsync(1, nodes: 3)).Raft.Leader!;
        var load = LedgerLoad.Of(hosts, output);
        load.Use(hosts.Client(1), hosts.Client(2), hosts.Client(3));

        await load.DuringAsync(() => CutOffAsync(
            leader, hosts.Client, isCut => isCut ? bridge.DropAsync(LinkFault.Host.At(leader)) : bridge.RepairAsync()));

        await hosts.SettledAsync(leader, nodes: 3);
        await load.CheckAsync("after the partition");
    }

    private static async Task CutOffAsync(int leader, Func<int, AmazonS3Client> client, Func<bool, Task> setCut)
    {
        using AmazonS3Client alone = client(leader), second = client((leader % 3) + 1), third = client(((leader + 1) % 3) + 1);
        await alone.PutBucketAsync(Bucket);
        await UntilAnsweredAsync(() => PutAsync(alone, Key, "before"), "the leader's gate takes a write");
        Assert.Equal("before", await UntilAnsweredAsync(() => GetAsync(alone), "the leader's gate reads"));

        await setCut(true);
        await UntilAnsweredAsync(() => PutAsync(second, Key, "during"), "the majority takes a write");
        Assert.Equal("during", await UntilAnsweredAsync(() => GetAsync(third), "the majority reads"));
        using var refusal = new CancellationTokenSource(RefusalTime);
        string?[] answers = await Task.WhenAll(
            TryAsync(() => GetAsync(alone, refusal.Token)), TryAsync(() => PutAsync(alone, "other", "alone", refusal.Token)));
        Assert.All(answers, Assert.Null);

        await setCut(false);
        Assert.Equal("during", await UntilAnsweredAsync(() => GetAsync(alone), "the old leader's gate reads again"));
        await UntilAnsweredAsync(() => PutAsync(alone, "other", "after"), "the old leader's gate takes a write again");
    }

    private static async Task<string> PutAsync(AmazonS3Client s3, string key, string body, CancellationToken cancel = default) =>
        (await s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = key, ContentBody = body }, cancel)).ETag;

    private static async Task<string> GetAsync(AmazonS3Client s3, CancellationToken cancel = default)
    {
        using GetObjectResponse got = await s3.GetObjectAsync(Bucket, Key, cancel);
        using var reader = new StreamReader(got.ResponseStream);
        return await reader.ReadToEndAsync(cancel);
    }

    private static async Task<string?> UntilAnsweredAsync(Func<Task<string>> request, string what)
    {
        string? answer = null;
        await Wait.UntilAsync(async () => (answer = await TryAsync(request)) is not null, Patience, what);
        return answer;
    }

    private static async Task<string?> TryAsync(Func<Task<string>> request)
    {
        try
        {
            return await request();
        }
        catch (Exception e) when (NoAnswer.Is(e))
        {
            return null;
        }
    }
}
