using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that note a moment, and later read, clone or restore a bucket as it was then.</summary>
internal static class RewindSteps
{
    public static readonly Operation[] All
        = [new("rewind", 5, StepAsync, "rewind/restore rewind/set rewind/purge") { Seconds = 1 }];

    /// <summary>
    /// Takes over a bucket that a restore has filled. The restore chooses the version IDs and what is noncurrent, but the current
    /// objects must be the expected ones, and a bucket with versioning must keep all that it had.
    /// </summary>
    public static async Task AdoptAsync(Run run, string name, Bucket expected)
    {
        if (await run.Observer.ObjectDifferenceAsync(name, expected) is { } difference)
            throw new Finding("a restore has the wrong result", difference);
        Bucket seen = await run.Observer.BucketAsync(name);
        Bucket? bucket = run.Model.Buckets.Find(one => one.Name == name);
        foreach ((string key, ObjectVersion now) in seen.Objects)
        {
            ObjectVersion then = expected.Current(key)!;
            bool wasPublic = then.IsPublic || bucket?[key].Exists(old => old.IsPublic && old.Name == now.Name) == true;
            Finding.Unless(now.Encryption == then.Encryption && (wasPublic || !now.IsPublic), "a restore has the wrong result",
                () => $"{name}/{key} is {now}, and was {then}");
        }

        if (bucket is null)
        {
            run.Model.Buckets.Add(seen);
            return;
        }

        foreach (string key in bucket.Keys.Keys.Where(_ => bucket.Versioning == Versioning.Enabled))
        {
            ObjectVersion? lost = bucket[key].Find(old => old.Name is not null
                && !seen[key].Exists(one => (one.Id, one.Name) == (old.Id, old.Name) && (one.IsLocked || !old.IsLocked)));
            Finding.Unless(lost is null, "a restore lost a version", () => $"{name}/{key} lacks {lost}");
        }

        bucket.Keys = seen.Keys;
    }

    /// <summary>Reads a bucket as it was, unless it has been deleted.</summary>
    public static async Task RequireAliasAsync(Run run, DateTime time, Bucket past)
    {
        string alias = $"{past.Name}-{time:yyyyMMdd}t{time:HHmmss}z-s3alias";
        if (run.Model.Buckets.Exists(one => one.Name == past.Name)
            && await run.Observer.ObjectDifferenceAsync(alias, past) is { } difference)
            throw new Finding("an alias differs from the past", difference);
    }

    private static async Task<bool> StepAsync(Run run)
    {
        if (run.Site.Trouble.Fault is { EvictsHistory: true })
            return false;
        if (run.Model.Moments.Count == 0 || run.Random.Chance(25))
        {
            // Nothing may change in the whole second.
            DateTime second = DateTime.UnixEpoch.AddSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1);
            await Task.Delay(second.AddSeconds(1.05) - DateTime.UtcNow);
            run.Model.Moments.Add((second, run.Model.Snapshot()));
            return false;
        }

        (DateTime time, List<Bucket> buckets) = run.Random.Any(run.Model.Moments);
        if (run.Random.Any(buckets) is not { } past)
            return false;
        Bucket? now = run.Model.Buckets.Find(one => one.Name == past.Name);
        await RequireAliasAsync(run, time, past);

        bool clones = now is not null && run.Random.Chance(35);
        if (run.Random.Chance(25)
            || ((clones || now is null) && (run.Model.Buckets.Count >= BucketSteps.BucketsMax || !past.Objects.Any())))
            return true;

        // A restore that has started goes on by itself, so a failed command cannot simply be repeated.
        await run.Gateway.HealAsync();
        string name = clones ? run.Model.NewName("clone") : past.Name;
        if (now is not null && !clones)
            await BucketSteps.SetQuotaAsync(run, now, null);
        CommandResult result = await run.Gateway.TryCommandAsync(
            $"admin rewind restore --bucket {past.Name} --at {time:s}Z --yes {(clones ? "--to " + name : "--exact")}".Split(' '));
        Finding.Unless(
            result.ExitCode == 0 || result.Error.Contains("nothing to restore"), "a restore failed", () => $"{result}");
        await AdoptAsync(run, name, past);
        run.Features.Add(clones ? "clone" : now is null ? "undelete bucket" : "rewind restore");
        if (now is null)
            run.Model.Forget(name);
        if (run.Random.Chance(10))
        {
            await run.Gateway.AdminAsync($"rewind purge --bucket {past.Name} --yes");
            run.Model.Forget(past.Name);
        }

        return true;
    }
}
