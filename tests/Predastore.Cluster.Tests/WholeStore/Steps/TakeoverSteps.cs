using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that steer the conversion of MinIO's drives. A bandwidth limit stretches it over the other steps.</summary>
internal static class TakeoverSteps
{
    private const string Remote = "minio-volume";

    public static readonly Operation[] All =
    [
        new("consent", 4, ConsentAsync, "move/reclaim") { Percent = 100, Fits = IsTakeover },
        new("stop conversion", 2, StopAsync) { Percent = 70, Fits = IsTakeover },
        new("conversion limit", 2, LimitAsync) { Percent = 100, Fits = IsTakeover },
        new("check MinIO's files", 1, CheckAsync) { Percent = 100, Fits = IsTakeover },
        new("finish conversion", 1, FinishAsync) { Seconds = 20, NeedsHealth = true, Percent = 20, Fits = IsTakeover },
    ];

    /// <summary>Call it once the hosts have started.</summary>
    public static async Task BeginAsync(Run run)
    {
        await run.Gateway.ReadyAsync();

        // Migrated buckets ignore public ACLs, which the model has in all buckets.
        foreach (Bucket bucket in run.Model.Buckets)
            await run.Gateway.MustAsync(new Request("DELETE", bucket.Name).Ask("publicAccessBlock"));

        // A consent, quotas and lifecycle rules need the whole listing.
        await Finding.UnlessWithinAsync(Health.HealSeconds, "MinIO's drives are not listed", async ()
            => (await ReadStatusAsync(run)).Values.FirstOrDefault(one => !(bool)one["listed"]! || (bool)one["verifying"]!)
                ?.ToJsonString());
    }

    /// <summary>Converts all that is left. The store must be healthy.</summary>
    public static async Task<bool> FinishAsync(Run run)
    {
        if (!await CheckAsync(run) || run.Minio is not { } files)
            return false;
        await run.VerifyAsync();
        Bucket[] rest = [.. Running(run)];
        await ReclaimAsync(run, "--all", rest);
        await SteerAsync(run, $"limit --remote {Remote} --bytes-per-second none", rest);
        await run.Gateway.AdminAsync(
            $"migrate finish --remote {Remote} --wait --timeout 55{(files.Lost is [] ? "" : " --accept-mismatches")}");
        await CheckAsync(run);
        Finding.Unless(run.Minio is null, "a finished migration goes on", () => string.Join(", ", Running(run)));
        return true;
    }

    /// <summary>A working disk cannot be drained while a migration reads MinIO's files on it.</summary>
    public static async Task<bool> RefusesDrainAsync(Run run, JsonNode disk)
    {
        string directory = $"{disk["name"]}".Split(':')[^1];
        if (run.Minio is not { } files || !files.Left.Select(run.Machines.Drives.PathOf).Contains(directory))
            return false;

        // With a consent, a migration can end at any moment.
        if (Running(run).All(bucket => files.Consented.Contains(bucket.Name)))
        {
            await FinishAsync(run);
            return false;
        }

        CommandResult result = await run.Gateway.TryCommandAsync("admin", "disk", "drain", "--id", $"{disk["id"]}");
        Finding.Unless(result.ExitCode == Gateway.Refused, "a disk with MinIO's files is drained", () => $"{result}");
        return true;
    }

    private static bool IsTakeover(Deployment deployment) => deployment.Minio is not null;

    private static IEnumerable<Bucket> Running(Run run) => run.Model.Buckets.Where(one => one.Source == Source.MinioDrives);

    private static async Task<Dictionary<string, JsonNode>> ReadStatusAsync(Run run)
    {
        Dictionary<string, JsonNode> buckets = (await run.Gateway.ReadAdminAsync("move/status"))["buckets"].Items()
            .Where(one => (string?)one["remote"] == Remote).ToDictionary(one => (string)one["bucket"]!);
        run.Log(string.Join("; ", buckets.Select(one
            => $"{one.Key} is {one.Value["phase"]}, {one.Value["versionsLeft"]} of {one.Value["versions"]} versions left")));
        return buckets;
    }

    // The store refuses a command for migrations that have ended by themselves.
    private static Task<string> SteerAsync(Run run, string line, params Bucket[] buckets) => run.Gateway.CommandAsync(
        ["admin", "migrate", .. line.Split(' ')], async () => await ReadStatusAsync(run) is var status
            && buckets.All(bucket => (string?)status[bucket.Name]["phase"] is "ending" or "done"));

    // The model learns here which migrations have ended.
    private static async Task<bool> CheckAsync(Run run)
    {
        if (run.Minio is not { } files)
            return false;
        Trouble trouble = run.Site.Trouble;
        await trouble.Onset;
        Dictionary<string, JsonNode> status = await ReadStatusAsync(run);
        files.RequireUnchanged(trouble.Fault is null ? null : trouble.Victim?.Drive);
        foreach (Bucket bucket in Running(run))
        {
            JsonNode migration = status[bucket.Name];
            Finding.Unless(
                files.Consented.Contains(bucket.Name) != (migration["reclaim"] is null), "the status is wrong about the way back",
                () => migration.ToJsonString());
            if ((string?)migration["phase"] == "done" && trouble.Fault is null)
            {
                files.RequireGone(bucket.Name);
                bucket.Source = Source.None;
            }
        }

        // The manual says to remove the flag now, and many operators leave it.
        if (!Running(run).Any())
            (run.Minio, run.Site.ImportsMinio) = (null, run.Random.Chance(50));
        return true;
    }

    // For a bucket that has one, this repeats the consent, or renews it after a stop or a recovery.
    private static async Task<bool> ConsentAsync(Run run)
    {
        await CheckAsync(run);
        if (run.Random.Any(Running(run)) is not { } bucket)
            return false;
        await ReclaimAsync(run, $"--bucket {bucket.Name}", bucket);
        return true;
    }

    // Disks that were full get the space of deleted objects back a moment later, and a consent is refused until then.
    private static async Task ReclaimAsync(Run run, string choice, params Bucket[] buckets)
    {
        await run.Gateway.RepeatAsync(Service.Whole, async ()
            => (await run.Gateway.ReadAdminAsync("move/status"))["space"] is { } space && !(bool)space["fitsWithReclaim"]!
                ? $"there is no room for a conversion: {space.ToJsonString()}"
                : null);
        run.Minio!.Consented.UnionWith(buckets.Select(bucket => bucket.Name));
        await SteerAsync(run, $"reclaim {choice} --yes", buckets);
    }

    private static async Task<bool> StopAsync(Run run)
    {
        if (run.Random.Any(Running(run).Where(one => run.Minio!.Consented.Contains(one.Name))) is not { } bucket)
            return false;
        await SteerAsync(run, $"reclaim --bucket {bucket.Name} --stop", bucket);
        JsonNode migration = (await ReadStatusAsync(run))[bucket.Name];
        Finding.Unless(
            (bool)migration["reclaim"]!["stopped"]! || (string?)migration["phase"] is "ending" or "done", "a stop is ignored",
            () => migration.ToJsonString());
        return true;
    }

    private static async Task<bool> LimitAsync(Run run)
    {
        if (run.Minio is null)
            return false;
        string rate = run.Random.Of("1KiB", "1KiB", "50KiB", "50KiB", "200KiB", "200KiB", "1MiB", "none");
        await SteerAsync(run, $"limit --remote {Remote} --bytes-per-second {rate}", [.. Running(run)]);
        return true;
    }
}
