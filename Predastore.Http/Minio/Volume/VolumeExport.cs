using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Converts the users and bucket settings of a volume into the files of MinIO's export archives, so that a volume gets the same
/// policy translation as an online migration.
/// </summary>
internal static class VolumeExport
{
    private const string Policies = "policies.json";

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

    /// <summary>At least one file, because an archive has no bucket without files.</summary>
    public static List<ArchiveFile> OfBucket(MinioVolume volume, string bucket)
    {
        string path = volume.SystemPath($"buckets/{bucket}/.metadata.bin");
        List<ArchiveFile> files = MinioVolumeException.Guard(path, () =>
        {
            PackedMap fields = volume.ReadSystemObject(path) switch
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

    public static IEnumerable<ArchiveFile> OfIdentities(MinioVolume volume)
    {
        string root = volume.SystemPath("config/iam");
        foreach ((string prefix, string suffix, string file, Func<JsonObject, JsonNode> convert) in IdentityKinds)
        {
            JsonObject all = [];
            foreach ((string name, string document) in StockPolicies.All.Where(_ => file == Policies))
                all[name] = JsonNode.Parse(document);
            foreach (string key in KeyTree.Exists(root) ? volume.Tree.Keys(root, prefix) : [])
            {
                string path = KeyTree.DirectoryOf(root, key), name = key[prefix.Length..];

                // The key of site replication has full access, and belongs to the other MinIO sites.
                if (!name.EndsWith(suffix, StringComparison.Ordinal) || key == "service-accounts/site-replicator-0/identity.json"
                    || volume.ReadSystemObject(path) is not { } content)
                    continue;
                if (content is not [(byte)'{', ..])
                {
                    throw new MinioVolumeException($"the users and policies in {volume.Root} are encrypted with MinIO's KMS, "
                        + $"so they cannot be imported; {MinioVolumeException.MigrateOnline}");
                }

                all[name[..^suffix.Length]] = MinioVolumeException.Guard(path, () => convert(Parse(content)).DeepClone());
            }

            yield return new ArchiveFile("", file, $"config/iam/{prefix}", Encoding.UTF8.GetBytes(all.ToJsonString()));
        }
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
