using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that change or permanently delete one version. They are safe to repeat.</summary>
internal static class VersionSteps
{
    public const string Bypass = "x-amz-bypass-governance-retention";

    public static readonly Operation[] All =
    [
        new("delete version", 3, EraseAsync) { RunsBeforeUpgrade = true },
        new("tags and ACLs", 3, LabelAsync, "PutObjectTagging DeleteObjectTagging GetObjectTagging PutObjectAcl GetObjectAcl")
        {
            RunsBeforeUpgrade = true,
        },
        new("object lock", 3, LockAsync, "PutObjectRetention GetObjectRetention PutObjectLegalHold GetObjectLegalHold")
        {
            RunsBeforeUpgrade = true,
        },
    ];

    public static Request LegalHold(string bucket, string key, string? id, bool isOn) => new Request("PUT", bucket, key)
        .Ask("versionId", id).Ask("legal-hold").Sending($"<LegalHold><Status>{(isOn ? "ON" : "OFF")}</Status></LegalHold>");

    private static async Task<bool> EraseAsync(Run run)
    {
        if (run.AnyBucket(one => !one.Keys.IsEmpty) is not { } bucket)
            return false;
        string key = run.Random.Any(bucket.Keys.Keys)!;
        ObjectVersion version = run.Random.Any(bucket[key])!;
        bool bypasses = bucket.HasObjectLock && run.Random.Chance(50);
        bool isLocked = version.HasLegalHold || (version.HasRetention && !bypasses);
        Request request = new Request("DELETE", bucket.Name, key).Ask("versionId", version.Id)
            .With(Bypass, bypasses ? "true" : null);
        Finding.Expect(request, await run.Gateway.SettleAsync(request, run.Random), isLocked ? [403] : []);
        await run.RequireAsync(bucket, key, isLocked ? bucket[key] : bucket[key].Remove(version));
        return true;
    }

    private static async Task<bool> LabelAsync(Run run)
    {
        if (run.AnyVersion() is not var (bucket, key, version))
            return false;
        Request request = new Request("PUT", bucket.Name, key).Ask("versionId", version.Id);
        string value = $"{run.Random.Next(1000)}";
        (request, ObjectVersion changed) = run.Random.Next(bucket.IsReplicated ? 2 : 3) switch
        {
            0 => (request.Ask("tagging").Sending(BucketSteps.Tagging("step", value)), version with { Tags = $"step={value}" }),
            1 => (request.Ask("tagging") with { Method = "DELETE" }, version with { Tags = "" }),
            _ => (request.Ask("acl").With("x-amz-acl", version.IsPublic ? "private" : "public-read"),
                version with { IsPublic = !version.IsPublic }),
        };
        await run.Gateway.MustAsync(request, run.Random);
        await run.RequireAsync(bucket, key, bucket[key].Replace(version, changed));
        return true;
    }

    private static async Task<bool> LockAsync(Run run)
    {
        if (run.AnyVersion((one, _) => one.HasObjectLock) is not var (bucket, key, version))
            return false;
        bool isOn = !version.HasLegalHold;
        Request retention = new Request("PUT", bucket.Name, key).Ask("versionId", version.Id).Ask("retention")
            .Sending($"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{WriteSteps.Until}</RetainUntilDate></Retention>");
        (Request request, ObjectVersion changed, string text) = run.Random.Chance(60)
            ? (LegalHold(bucket.Name, key, version.Id, isOn), version with { HasLegalHold = isOn }, isOn ? "ON" : "OFF")
            : (retention, version with { HasRetention = true }, "2099");
        await run.Gateway.MustAsync(request, run.Random);
        Response read = await run.Gateway.MustAsync(new Request("GET", bucket.Name, key) { Query = request.Query });
        Finding.Unless(read.Text.Contains(text), "a lock was not stored", () => $"after {request}, it is {read.Text}");
        await run.RequireAsync(bucket, key, bucket[key].Replace(version, changed));
        return true;
    }
}
