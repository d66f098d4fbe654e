using System.Security;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that create, delete and configure buckets. The first bucket always exists, and never has a quota.</summary>
internal static class BucketSteps
{
    public const int BucketsMax = 6;

    public static readonly Operation[] All =
    [
        new("create bucket", 1, CreateAsync, "CreateBucket object-lock") { Percent = 80, RunsBeforeUpgrade = true },
        new("delete bucket", 1, DeleteAsync, "DeleteBucket"),
        new("versioning", 2, VersioningAsync, "versioning") { RunsBeforeUpgrade = true },
        new("bucket settings", 4, SettingAsync, "BucketSetting tagging cors website policy encryption Preflight")
        {
            RunsBeforeUpgrade = true,
        },
        new("quota", 2, QuotaAsync, "quota/set") { RunsBeforeUpgrade = true },
        new("lifecycle", 1, ExpireAsync, "lifecycle") { Seconds = 15, NeedsHealth = true, Percent = 25 },
    ];

    public static string Tagging(string key, string value)
        => $"<Tagging><TagSet><Tag><Key>{key}</Key><Value>{value}</Value></Tag></TagSet></Tagging>";

    /// <summary>Lifecycle rules that expire nothing.</summary>
    public static string IdleRules(string name, int count) => Rules(Enumerable.Range(0, count)
        .Select(n => Rule($"{name}-{n}", $"customers/{n:d5}/tmp/", "<Expiration><Days>30</Days></Expiration>")));

    /// <summary>A DeleteObjects request for up to 1,000 keys.</summary>
    public static Request Deletion(string bucket, IEnumerable<string> keys, bool isQuiet = true)
    {
        string objects = string.Concat(keys.Select(key => $"<Object><Key>{SecurityElement.Escape(key)}</Key></Object>"));
        string quiet = isQuiet ? "<Quiet>true</Quiet>" : "";
        return new Request("POST", bucket).Ask("delete").Sending($"<Delete>{quiet}{objects}</Delete>");
    }

    public static async Task CreateAsync(Run run, Bucket bucket)
    {
        Request request = new Request("PUT", bucket.Name)
            .With("x-amz-bucket-object-lock-enabled", bucket.HasObjectLock ? "true" : null);
        await run.Gateway.MustAsync(request, run.Random);
        if (bucket is { Versioning: Versioning.Enabled, HasObjectLock: false })
            await run.Gateway.MustAsync(VersioningOf(bucket), run.Random);
        run.Model.Buckets.Add(bucket);
    }

    public static async Task<bool> CreateAsync(Run run)
    {
        int kind = run.Random.Next(5);
        if (run.Model.Buckets.Count >= BucketsMax)
            return false;
        await CreateAsync(run, new Bucket(run.Model.NewName("bucket"))
        {
            Versioning = kind == 0 ? Versioning.Off : Versioning.Enabled,
            HasObjectLock = kind > 2,
        });
        return true;
    }

    /// <summary>Creates a bucket that the model does not know, without rewind history.</summary>
    public static async Task<string> CreateScratchAsync(Run run, string? name = null)
    {
        name ??= run.Model.NewName(Racers.Bucket);
        await run.Gateway.MustAsync(new Request("PUT", name));
        await run.Gateway.AdminAsync($"rewind set --bucket {name} --keep 0 --yes");
        return name;
    }

    /// <summary>Deletes a bucket with all that it holds.</summary>
    public static async Task RemoveAsync(Run run, string name)
    {
        await MultipartSteps.AbortAllAsync(run, name);
        Bucket? bucket = run.Model.Buckets.Find(one => one.Name == name);
        while ((await run.Gateway.MustAsync(new Request("GET", name).Ask("versions"))).All("Version", "DeleteMarker").ToArray()
            is { Length: > 0 } entries)
        {
            await Parallel.ForEachAsync(entries, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (entry, _) =>
            {
                (string key, string? id) = (Response.Field(entry, "Key")!, Response.Field(entry, "VersionId"));
                if (bucket?[key].Find(version => version.Id == id) is { HasLegalHold: true })
                    await run.Gateway.MustAsync(VersionSteps.LegalHold(name, key, id, isOn: false));
                await run.Gateway.MustAsync(new Request("DELETE", name, key).Ask("versionId", id)
                    .With(VersionSteps.Bypass, bucket?.HasObjectLock == true ? "true" : null));
            });
        }

        var request = new Request("DELETE", name);
        Finding.Expect(request, await run.Gateway.SettleAsync(request, run.Random), 204, 404);
        run.Model.Buckets.RemoveAll(one => one.Name == name);
    }

    public static Request VersioningOf(Bucket bucket) => new Request("PUT", bucket.Name).Ask("versioning")
        .Sending($"<VersioningConfiguration><Status>{bucket.Versioning}</Status></VersioningConfiguration>");

    public static async Task SetQuotaAsync(Run run, Bucket bucket, long? bytes)
    {
        if (bytes != bucket.QuotaBytes)
            await run.Gateway.AdminAsync($"quota {(bytes is null ? "remove" : $"set --bytes {bytes}")} --bucket {bucket.Name}");
        bucket.QuotaBytes = bytes;
    }

    private static string Rules(IEnumerable<string> rules)
        => $"<LifecycleConfiguration>{string.Concat(rules)}</LifecycleConfiguration>";

    private static string Rule(string id, string prefix, string action)
        => $"<Rule><ID>{id}</ID><Filter><Prefix>{prefix}</Prefix></Filter><Status>Enabled</Status>{action}</Rule>";

    private static async Task<bool> DeleteAsync(Run run)
    {
        if (run.AnyBucket(
            one => one != run.Model.Buckets[0] && one is { IsReplicated: false, IsMigrating: false }) is not { } bucket)
            return false;
        var request = new Request("DELETE", bucket.Name);
        if (!bucket.Keys.IsEmpty && run.Site.Trouble.IsCalm)
            Finding.Expect(request, await run.Gateway.SettleAsync(request, run.Random), 409);
        await RemoveAsync(run, bucket.Name);
        return true;
    }

    private static async Task<bool> VersioningAsync(Run run)
    {
        if (run.AnyBucket(
            one => one is { HasObjectLock: false, IsReplicated: false, Source: not Source.Peer }) is not { } bucket)
            return false;
        bucket.Versioning = bucket.Versioning == Versioning.Enabled ? Versioning.Suspended : Versioning.Enabled;
        await run.Gateway.MustAsync(VersioningOf(bucket), run.Random);
        return true;
    }

    private static async Task<bool> SettingAsync(Run run)
    {
        (Bucket bucket, Random random) = (run.AnyBucket()!, run.Random);
        string text = run.Model.NewName(random.Of("public", "private")) + "x";
        string encryption = random.Any(run.Model.KmsKeys) is { } kmsKey ? "aws:kms " + kmsKey : ObjectVersion.Default;
        string keyElement = encryption.Split(' ') is [_, var key] ? $"<KMSMasterKeyID>{key}</KMSMasterKeyID>" : "";
        (string setting, string document) = random.Next(7) switch
        {
            0 => ("tagging", Tagging("step", text)),
            1 => ("cors", $"<CORSConfiguration><CORSRule><AllowedOrigin>http://{text}</AllowedOrigin>"
                + "<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>"),
            2 => ("website",
                $"<WebsiteConfiguration><IndexDocument><Suffix>{text}</Suffix></IndexDocument></WebsiteConfiguration>"),
            3 => ("lifecycle", IdleRules(text, random.Of(1, 400, 1000))),
            4 => ("encryption", "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
                + $"<SSEAlgorithm>{encryption.Split(' ')[0]}</SSEAlgorithm>{keyElement}"
                + "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"),
            _ => ("policy", $$"""
                {"Version": "2012-10-17", "Id": "{{text}}", "Statement": {"Effect": "Allow", "Principal": "*",
                 "Action": "s3:GetObject", "Resource": "arn:aws:s3:::{{bucket.Name}}/{{(text[1] == 'u' ? "*" : "nothing")}}"} }
                """),
        };
        bool deletes = random.Chance(25);
        Request request = new Request(deletes ? "DELETE" : "PUT", bucket.Name).Ask(setting);
        await run.Gateway.MustAsync(deletes ? request : request.Sending(document), random);
        if (setting == "encryption")
            bucket.Encryption = deletes ? ObjectVersion.Default : encryption;
        else
            bucket.Settings = bucket.Settings.SetItem(setting, deletes ? null : text);
        if (setting == "cors" && !deletes)
        {
            await run.Gateway.MustAsync(new Request("OPTIONS", bucket.Name, "b") { Caller = Caller.Anonymous }
                .With("origin", $"http://{text}").With("access-control-request-method", "GET"));
        }

        return true;
    }

    private static async Task<bool> QuotaAsync(Run run)
    {
        if (run.AnyBucket(one => one != run.Model.Buckets[0] && one.Source != Source.Peer) is not { } bucket)
            return false;
        long bytes = Math.Max(1, run.Model.UsedBytes(bucket) + run.Random.Size());
        await SetQuotaAsync(run, bucket, bucket.QuotaBytes is not null && run.Random.Chance(60) ? null : bytes);
        return true;
    }

    // Without versioning the rule expires objects, and with it noncurrent versions that have no lock.
    private static async Task<bool> ExpireAsync(Run run)
    {
        if (run.AnyBucket(one => one is { IsReplicated: false, Source: not Source.Peer, Keys.IsEmpty: false }) is not { } bucket)
            return false;

        // A rule applies to a version in MinIO's format only once that has been read.
        if (bucket.IsMigrating)
            await run.VerifyAsync();
        await StorageSteps.ShortenDaysAsync(run);
        await (run.Peer?.HealAsync() ?? Task.CompletedTask);
        (string prefix, bool isVersioned) = (run.Random.Of("", "a/", "b"), bucket.Versioning != Versioning.Off);
        Request request = new Request("PUT", bucket.Name).Ask("lifecycle");
        await run.Gateway.MustAsync(request.Sending(Rules([Rule("now", prefix, isVersioned
            ? "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
            : "<Expiration><Days>1</Days></Expiration>")])), run.Random);
        foreach (string key in bucket.Keys.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
            bucket[key] = [.. bucket[key].Where((version, index) => isVersioned && (index == 0 || version.IsLocked))];
        var observer = new Observer(run.Gateway, run.Model) { IsFollowing = true };
        await Finding.UnlessWithinAsync(90, "a lifecycle rule has the wrong effect", ()
            => observer.DifferenceAsync(bucket, comparesSettings: false));
        await run.Gateway.MustAsync(request with { Method = "DELETE" }, run.Random);
        bucket.Settings = bucket.Settings.SetItem("lifecycle", null);
        return true;
    }
}
