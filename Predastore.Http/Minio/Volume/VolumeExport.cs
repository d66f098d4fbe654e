using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Converts the users and bucket settings on MinIO's drives into the files of its export archives, so that they get the same
/// policy translation as an online migration.
/// </summary>
internal static class VolumeExport
{
    private const string Policies = "policies.json", Root = "config/iam/";
    private const int ReadsAtOnce = 8, UploadsCountedMax = 20;

    private static readonly (string Field, string File)[] BucketFields =
    [
        ("PolicyConfigJSON", "policy.json"), ("NotificationConfigXML", "notification.xml"), ("QuotaConfigJSON", "quota.json"),
        ("LifecycleConfigXML", "lifecycle.xml"), ("VersioningConfigXML", "versioning.xml"), ("TaggingConfigXML", "tagging.xml"),
        ("ObjectLockConfigXML", "object-lock.xml"), ("EncryptionConfigXML", "bucket-encryption.xml"),
        ("ReplicationConfigXML", "replication.xml"),
    ];

    // The path below config/iam is Prefix, name, Suffix. A name may contain slashes.
    private static readonly (string Prefix, string Suffix, string File, Func<JsonObject, JsonNode> Convert)[] IdentityKinds =
    [
        ("policies/", "/policy.json", Policies, stored => stored["Policy"] ?? stored),
        ("users/", "/identity.json", "users.json", CredentialsOf),
        ("groups/", "/members.json", "groups.json", stored => stored),
        ("service-accounts/", "/identity.json", "svcaccts.json", ServiceAccountOf),
        ("policydb/users/", ".json", "user_mappings.json", stored => stored),
        ("policydb/groups/", ".json", "group_mappings.json", stored => stored),
        ("policydb/sts-users/", ".json", "stsuser_mappings.json", stored => stored),
    ];

    /// <summary>The prefixes of the keys below <c>.minio.sys</c> that hold the users and their permissions.</summary>
    public static IEnumerable<string> IdentityPrefixes => IdentityKinds.Select(kind => Root + kind.Prefix);

    public static string SettingsKeyOf(string bucket) => $"buckets/{bucket}/.metadata.bin";

    /// <summary>
    /// Reads the users and all buckets. The service accounts of <paramref name="rootUser"/> become keys of the account.
    /// </summary>
    /// <exception cref="MinioVolumeException">Something of that cannot be imported.</exception>
    public static async Task<MinioImport> ReadAsync(
        MinioSystem system, string? rootUser, DateTimeOffset now, CancellationToken cancel)
    {
        string[] buckets = (await system.Store.ListBucketsAsync(cancel)).Buckets;
        foreach (string bucket in buckets.Where(bucket => !IsAllowed(bucket)))
        {
            if (await system.Store.PagesAsync(bucket, "", cancel)
                .AnyAsync(page => page.Keys.Any(key => key.Versions.Count > 0), cancel))
                throw new MinioVolumeException($"the bucket name {bucket} is not allowed; in MinIO, move its objects elsewhere");
        }

        List<ArchiveFile> identities = await OfIdentitiesAsync(system, cancel), settings = [];
        foreach (string[] some in buckets.Where(IsAllowed).Chunk(ReadsAtOnce))
            settings.AddRange(
                (await Task.WhenAll(some.Select(bucket => OfBucketAsync(system, bucket, cancel)))).SelectMany(files => files));
        try
        {
            var import = new MinioImport();
            new MinioIdentities(import, MinioDrive.SystemBucket, identities, rootUser, now).Read();
            MinioBuckets.Read(import, MinioDrive.SystemBucket, settings);
            await AddOmissionsAsync(system.Store, buckets, import, cancel);
            return import;
        }
        catch (MinioArchiveException error)
        {
            // Its second sentence is advice for archives.
            throw new MinioVolumeException($"{error.Message.Split(". ")[0]}; {MinioVolumeException.MigrateOnline}", error);
        }
    }

    public static bool IsAllowed(string bucket) => ResourceName.IsValidBucket(bucket) && !ReservedBuckets.Has(bucket);

    // Each bucket is looked at by itself, because MinIO keeps many other files below its settings.
    private static async Task AddOmissionsAsync(MinioStore store, string[] buckets, MinioImport import, CancellationToken cancel)
    {
        for (string after = "buckets/"; await NextKeyAsync(after) is { } key;)
        {
            string name = key.Split('/')[1];
            if (name.Length > 0 && MinioVolume.IsBucketName(name) && !buckets.Contains(name)
                && await store.ReadKeyAsync(
                    MinioDrive.SystemBucket, SettingsKeyOf(name), isStrict: true, cancel) is { Versions: [_, ..] })
                import.Lose("directory", name, "MinIO has settings for this bucket, but its directory is missing");
            after = key == $"buckets/{name}" ? key : $"buckets/{name}/\U0010FFFF";
        }

        StoredPage uploads = await store.ListAsync(MinioDrive.SystemBucket, "multipart/", "", UploadsCountedMax, cancel);
        if (uploads.Keys.Count > 0)
        {
            import.Lose("uploads", "in progress", $"Clients must repeat {(uploads.Last is null ? "" : "more than ")}"
                + Plural.Count(uploads.Keys.Count, "unfinished multipart upload"));
        }

        async Task<string?> NextKeyAsync(string after)
            => (await store.ListAsync(MinioDrive.SystemBucket, "buckets/", after, 1, cancel)).Keys.ElementAtOrDefault(0)?.Key;
    }

    // At least one file, because an archive has no bucket without files.
    private static async Task<List<ArchiveFile>> OfBucketAsync(MinioSystem system, string bucket, CancellationToken cancel)
    {
        string path = $"{MinioDrive.SystemBucket}/{SettingsKeyOf(bucket)}";
        byte[]? stored = await system.ReadAsync(SettingsKeyOf(bucket), cancel);
        List<ArchiveFile> files = MinioVolumeException.Guard(path, () =>
        {
            PackedMap fields = stored switch
            {
                null => new PackedMap(),
                [1, 0, 1, 0, .. var packed] => PackedMap.Parse(packed),
                _ => throw new InvalidDataException("it has an unknown format"),
            };
            if (fields.IsTrue("LockEnabled") && fields.Bytes("ObjectLockConfigXML").IsEmpty)
                throw new MinioVolumeException($"{path} has an old form of Object Lock; {MinioVolumeException.MigrateOnline}");
            return BucketFields.Select(one => FileOf(one.File, fields.Bytes(one.Field).ToArray()))
                .Where(file => file.Bytes.Length > 0).ToList();
        });
        return files.Count > 0 ? files : [FileOf("quota.json", [.. "{}"u8])];

        ArchiveFile FileOf(string name, byte[] content) => new(bucket, name, $"{bucket}/{name}", content);
    }

    private static async Task<List<ArchiveFile>> OfIdentitiesAsync(MinioSystem system, CancellationToken cancel)
    {
        List<ArchiveFile> files = [];
        foreach ((string prefix, string suffix, string file, Func<JsonObject, JsonNode> convert) in IdentityKinds)
        {
            JsonObject all = [];
            foreach ((string name, string document) in StockPolicies.All.Where(_ => file == Policies))
                all[name] = JsonNode.Parse(document);

            // The key of site replication has full access, and belongs to the other MinIO sites.
            await foreach (StoredKey[] keys in system.Store.PagesAsync(MinioDrive.SystemBucket, Root + prefix, cancel)
                .SelectMany(page => page.Keys).Where(key => key.Key.EndsWith(suffix, StringComparison.Ordinal)
                    && key.Key != $"{Root}service-accounts/site-replicator-0/identity.json").Chunk(ReadsAtOnce))
            {
                byte[]?[] contents = await Task.WhenAll(keys.Select(key => system.ReadAsync(key, cancel)));
                foreach ((StoredKey key, byte[]? content) in keys.Zip(contents))
                {
                    if (content is not null && key.Key.Length >= Root.Length + prefix.Length + suffix.Length)
                    {
                        all[key.Key[(Root.Length + prefix.Length)..^suffix.Length]] = MinioVolumeException.Guard(
                            $"{MinioDrive.SystemBucket}/{key.Key}", () => convert(Parse(content)).DeepClone());
                    }
                }
            }

            files.Add(new ArchiveFile("", file, Root + prefix, Encoding.UTF8.GetBytes(all.ToJsonString())));
        }

        return files;
    }

    private static JsonObject Parse(byte[] json)
        => JsonSerializer.Deserialize(json, VolumeJson.Default.JsonObject) ?? throw new JsonException();

    private static JsonObject CredentialsOf(JsonObject stored)
        => stored["credentials"] as JsonObject ?? throw new JsonException();

    // The policy that limits a service account is a claim of its session token, a JWT.
    private static JsonObject ServiceAccountOf(JsonObject stored)
    {
        JsonObject account = CredentialsOf(stored);
        JsonObject claims = account["sessionToken"]?.ToString().Split('.') is [_, var payload, _]
            ? Parse(Base64Url.DecodeFromChars(payload))
            : throw new InvalidDataException("it has no session token");
        account["parent"] = account["parentUser"]?.DeepClone();
        account["claims"] = claims;
        if (claims["sessionPolicy"]?.ToString() is { Length: > 0 } policy)
            account["sessionPolicy"] = Parse(Convert.FromBase64String(policy));
        return account;
    }
}
