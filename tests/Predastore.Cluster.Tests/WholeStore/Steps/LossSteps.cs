using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>
/// The one step that corrupts more shards than the parity covers. It uses a bucket outside the model, and the store must name
/// exactly the versions that have the destroyed data.
/// </summary>
internal static class LossSteps
{
    public static readonly Operation[] All =
    [
        new("lost objects", 2, LoseAsync, "damage/restore damage/give-up") { Seconds = 15, Percent = 40, NeedsHealth = true },
    ];

    private static async Task<bool> LoseAsync(Run run)
    {
        await run.QuiesceAsync();
        Gateway gateway = run.Gateway;
        string bucket = await BucketSteps.CreateScratchAsync(run);
        await gateway.MustAsync(BucketSteps.VersioningOf(new Bucket(bucket) { Versioning = Versioning.Enabled }));
        Written doomed = await WriteAsync(run, bucket, "doomed"), hurt = await WriteAsync(run, bucket, "hurt");
        Written intact = await WriteAsync(run, bucket, run.Random.Of("doomed", "intact"));
        Response copy = await gateway.MustAsync(
            new Request("PUT", bucket, "copy").With("x-amz-copy-source", $"/{bucket}/doomed?versionId={doomed.Id}"));
        Written[] lost = [doomed with { Key = "copy", Id = copy["x-amz-version-id"]! }, doomed];
        string remedy = await PrepareRemedyAsync(run, bucket, lost[0]);

        run.Machines.Hosts.Logs.ExpectDiskErrors();
        Corrupt(run, doomed, beyondParity: 1);
        Corrupt(run, hurt, beyondParity: 0);
        await gateway.ScrubAsync();
        await RequireNamesAsync(gateway, [.. lost.Select(one => $"{bucket}/{one.Key} {one.Id}")]);
        await RequireNoCopyAsync(gateway, bucket, doomed, run.Random.Of(hurt.Key, intact.Key));

        await gateway.AdminAsync($"damage {remedy}");
        await gateway.HealAsync();
        foreach (Written one in lost.Append(hurt).Append(intact))
        {
            Request read = one.Read(bucket);
            bool isGone = lost.Contains(one) && remedy.StartsWith("give-up", StringComparison.Ordinal);
            Response response = Finding.Expect(read, await gateway.SettleAsync(read), isGone ? 404 : 200);
            Finding.Unless(
                isGone || response.Body.AsSpan().SequenceEqual(one.Body), "a repair has the wrong result", () => $"{read}");
        }

        await BucketSteps.RemoveAsync(run, bucket);
        return true;
    }

    private static async Task<string> PrepareRemedyAsync(Run run, string bucket, Written last)
    {
        if (run.Random.Chance(40))
            return "give-up --yes";
        if (run.Deployment.Peer != PeerRole.Standby)
        {
            await BackupSteps.BackUpAsync(run);
            return $"restore --from {run.Site.Repository}";
        }

        // The repair of either version repairs both.
        Gateway standby = await PeerSteps.HealthyAsync(run);
        await Finding.UnlessWithinAsync(330, "the peer does not catch up", async ()
            => await standby.SettleAsync(last.Read(bucket)) is { IsSuccess: false } missing ? $"{missing}" : null);
        return "restore --from-replica";
    }

    private static async Task RequireNoCopyAsync(Gateway gateway, string bucket, Written lost, string destination)
    {
        Request copy = new Request("PUT", bucket, destination)
            .With("x-amz-copy-source", $"/{bucket}/{lost.Key}?versionId={lost.Id}");
        Response response = await gateway.SettleAsync(copy);
        Finding.Unless(response.Status == 400, "a copy of a lost object hides a readable one", () => $"{copy} got {response}");
    }

    private static async Task RequireNamesAsync(Gateway gateway, string[] expected)
    {
        await Finding.UnlessWithinAsync(Health.HealSeconds, "a lost object is not named", async () =>
        {
            string[] named =
            [
                .. from line in (await gateway.AdminAsync("damage list --state lost --json")).Split('\n')
                   where line.Length > 0
                   let one = JsonNode.Parse(line)!
                   select $"{one["bucket"]}/{one["key"]} {one["versionId"]}",
            ];
            string problem = $"it names [{string.Join(", ", named)}] instead of [{string.Join(", ", expected)}]";
            Finding.Unless(!named.Except(expected).Any(), "an intact object is named as lost", () => problem);
            JsonNode? status = await gateway.StatusAsync(gateway.Spared());
            return !named.SequenceEqual(expected) ? problem
                : ((string?)status?["health"], (long?)status?["damage"]!["lost"]) == ("critical", expected.Length) ? null
                : $"the status is {status?["health"]}, with {status?["damage"]?.ToJsonString()}";
        });
    }

    // The shards of an object are those that are new on the drives, and that have its size.
    private static async Task<Written> WriteAsync(Run run, string bucket, string key)
    {
        HashSet<string> before = [.. Extents(run).Select(HashOf)];
        byte[] body = new byte[run.Random.Next(600_000, 900_000)];
        run.Random.NextBytes(body);
        Response put = await run.Gateway.MustAsync(new Request("PUT", bucket, key) { Body = body });
        LiveExtent[] shards = [];
        await Finding.UnlessWithinAsync(Health.HealSeconds, "an upload lacks shards", () =>
        {
            shards = [.. Extents(run).Where(one => !before.Contains(HashOf(one))
                && Math.Abs((one.Header.Length * one.Header.Shard.K) - body.Length) < body.Length / 20).DistinctBy(IndexOf)];
            bool isWhole = shards is [{ Header.Shard: var first }, ..] && shards.Length == first.K + first.M;
            return Task.FromResult(isWhole ? null : $"the drives have {shards.Length} shards of {key}");
        });
        return new Written(key, put["x-amz-version-id"]!, body, HashOf(shards[0]));
    }

    // A compaction may move the shards at any time, and their old copies may still be there.
    private static void Corrupt(Run run, Written written, int beyondParity)
    {
        LiveExtent[] shards = [.. Copies().DistinctBy(IndexOf)];
        run.Random.Shuffle(shards);
        HashSet<uint> chosen = [.. shards.Take(shards[0].Header.Shard.M + beyondParity).Select(IndexOf)];
        HashSet<(string File, long Offset)> done = [];
        while (Copies().Where(one => chosen.Contains(IndexOf(one)) && done.Add((one.File, one.Offset))).ToList() is [_, ..] next)
        {
            foreach (LiveExtent extent in next)
                LiveExtents.Overwrite(extent.File, extent.FragmentAt(1) + 100, "rotten bytes"u8);
        }

        IEnumerable<LiveExtent> Copies() => Extents(run).Where(one => HashOf(one) == written.Hash);
    }

    private static uint IndexOf(LiveExtent extent) => extent.Header.Shard.Key.ShardIndex;

    private static string HashOf(LiveExtent extent) => $"{extent.Header.Shard.Key.ObjectHash}";

    private static IEnumerable<LiveExtent> Extents(Run run) => run.Site.Hosts.SelectMany(host => host.Drives)
        .SelectMany(drive => run.Machines.Drives.Segments(drive).Take(1))
        .SelectMany(segment => LiveExtents.Of(segment.Directory!.Parent!.FullName));

    private sealed record Written(string Key, string Id, byte[] Body, string Hash)
    {
        public Request Read(string bucket) => new Request("GET", bucket, Key).Ask("versionId", Id);
    }
}
