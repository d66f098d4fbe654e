using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Host.Config;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;

namespace Predastore.Host.Client.Buckets;

/// <summary>A bucket as <c>s3d bucket list --json</c> prints it.</summary>
internal sealed record ListedBucket(string Name, string Created);

/// <summary>Manages buckets through the S3 API, so the permissions of the access key apply. Every change is idempotent.</summary>
internal sealed class BucketClient(S3Session session)
{
    /// <summary>Returns the name if it is valid. Any other text could address an object.</summary>
    public static string Checked(string name) => ResourceName.IsValidBucket(name) ? name : throw new StartupException(
        $"'{name}' is not a bucket name; use 3 to 63 lowercase letters, digits, hyphens and dots", ExitCode.Usage);

    public async Task<bool> IsMissingAsync(string name)
        => (await session.SendAsync(HttpMethod.Head, Checked(name))).Status == 404;

    /// <summary>Creates the bucket unless the account has it. It never turns a setting off.</summary>
    public async Task EnsureAsync(string name, bool versioning, bool objectLock)
    {
        S3Response created = await session.SendAsync(
            HttpMethod.Put, Checked(name), "", objectLock ? [("x-amz-bucket-object-lock-enabled", "true")] : []);
        // In us-east-1, an own bucket with another ACL has the same error code as the bucket of another account.
        bool isOwn = created.ErrorCode == "BucketAlreadyOwnedByYou"
            || (created.ErrorCode == "BucketAlreadyExists" && (await ListAsync(name)).Exists(bucket => bucket.Name == name));
        if (!isOwn)
            created.Require($"create bucket {name}");
        else if (objectLock)
            await RequireObjectLockAsync(name);
        if (versioning && !objectLock)
        {
            const string Enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
            (await session.SendAsync(HttpMethod.Put, $"{name}?versioning=", Enabled)).Require($"enable versioning of {name}");
        }
    }

    public async Task<List<ListedBucket>> ListAsync(string prefix = "")
    {
        List<ListedBucket> buckets = [];
        for (string? token = ""; token is not null;)
        {
            string query = $"?continuation-token={Uri.EscapeDataString(token)}&max-buckets=1000&prefix={prefix}";
            XmlNode page = (await session.SendAsync(HttpMethod.Get, query)).Require("list buckets")
                .Document("ListAllMyBucketsResult");
            buckets.AddRange((page["Buckets"]?.Children ?? []).Select(
                bucket => new ListedBucket(bucket.TextOf("Name") ?? "", bucket.TextOf("CreationDate") ?? "")));
            token = page.TextOf("ContinuationToken") is { Length: > 0 } next ? next : null;
        }

        return buckets;
    }

    /// <summary>Replaces the bucket policy. Unless <paramref name="replacesAny"/>, it refuses to drop other statements.</summary>
    public async Task SetAnonymousAsync(string name, bool downloads, bool uploads, bool replacesAny)
    {
        string resource = $"{Checked(name)}?policy=";
        if (!replacesAny && await session.SendAsync(HttpMethod.Get, resource) is { ErrorCode: not "NoSuchBucketPolicy" } stored
            && !OnlyAllowsEverybody(stored.Require($"read the policy of bucket {name}").Body.Span))
        {
            throw new StartupException(
                $"the policy of bucket {name} has other statements than plain anonymous access, so nothing was changed; "
                + "edit it with 's3d admin bucket-policy', or add --replace to discard it", ExitCode.Refused);
        }

        S3Response response = downloads || uploads
            ? await session.SendAsync(HttpMethod.Put, resource, AnonymousPolicy.Of(name, downloads, uploads))
            : await session.SendAsync(HttpMethod.Delete, resource);
        response.Require($"change the policy of bucket {name}");
    }

    private static bool OnlyAllowsEverybody(ReadOnlySpan<byte> policy)
    {
        try
        {
            JsonNode? statements = JsonNode.Parse(policy)?["Statement"];
            return statements is JsonArray list ? list.All(IsPlain) : IsPlain(statements);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            return false;
        }

        static bool IsPlain(JsonNode? statement) => statement is JsonObject members
            && members.All(member => member.Key is "Sid" or "Effect" or "Principal" or "Action" or "Resource")
            && members["Effect"]?.ToString() == "Allow"
            && members["Principal"]?.ToJsonString() is "\"*\"" or """{"AWS":"*"}""" or """{"AWS":["*"]}""";
    }

    private async Task RequireObjectLockAsync(string name)
    {
        S3Response response = await session.SendAsync(HttpMethod.Get, $"{name}?object-lock=");
        if (response.Status == 404)
            throw new StartupException($"bucket {name} exists without Object Lock; use another name", ExitCode.Refused);
        response.Require($"read the Object Lock configuration of bucket {name}");
    }
}
