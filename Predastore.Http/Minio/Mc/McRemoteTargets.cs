using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Operations;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// The remote targets of <c>mc replicate</c>. Each is a remote that allows the owner of the source bucket one target bucket.
/// Address, key and limit are read from the remote itself, so a change with <c>s3d admin remote set</c> shows.
/// </summary>
internal sealed class McRemoteTargets(AdminActions admin)
{
    private const string Replication = "replication";

    private static readonly string[] UnsupportedFlags = ["replicationSync", "insecureTLS", "edge"];

    public (string Route, McAction Action)[] All =>
    [
        ("PUT set-remote-target", new("SetRemote", SetAsync) { IsBodySealed = true }),
        ("GET list-remote-targets", new("ListRemotes", ListAsync)),
        ("DELETE remove-remote-target", new("RemoveRemote", RemoveAsync) { Status = 204 }),
    ];

    private async Task<JsonNode?> SetAsync(IamCall call, McCall asked)
    {
        (BucketRow bucket, List<RemoteRow> remotes) = await ReadAsync(call, asked);
        RefuseUnsupported(asked);
        string target = asked.Text("targetbucket") ?? "", endpoint = asked.Text("endpoint") ?? "";

        // A repeated call finds the same remote, which keeps its CA and what an administrator allows.
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{bucket.Name} {endpoint} {target}"));
        string name = $"minio-{Convert.ToHexStringLower(hash, 0, 8)}";
        bool isUpdate = asked.Target["update"] == "true";
        RemoteRow? old = isUpdate ? Find(remotes, asked.Text("arn")) : remotes.Find(one => one.Name == name);
        if (!isUpdate && old is not null && !HasEndpoint(old, endpoint))
            throw IamError.Invalid($"This target is the remote {name}, which has moved to {old.Address}. Update or remove it.");
        if (!ResourceName.IsValidBucket(target) || (old is not null && DestinationOf(old).Bucket != target))
            throw IamError.Invalid("targetbucket must be a bucket name without a path, and an update cannot change it.");

        var change = new RemoteChange(old?.Name ?? name)
        {
            BytesPerSecond = asked.Number("bandwidthlimit"),
            MinioSettings = new Dictionary<string, string>
            {
                ["sourcebucket"] = bucket.Name,
                ["targetbucket"] = target,
                ["endpoint"] = endpoint,
                ["path"] = asked.Text("path") ?? "",
                ["region"] = asked.Text("region") ?? "",
                ["disableProxy"] = asked.Flag("disableProxy") ? "on" : "off",
                ["healthCheckDuration"] = asked.Number("healthCheckDuration").ToString(CultureInfo.InvariantCulture),
            },
        };
        if (old is null)
            change = change with { Allow = [new Allowance(bucket.Owner, target)], Deletes = true };
        if (!isUpdate || asked.Target["creds"] == "true")
            change = WithConnection(change, asked, old);
        if (change.KeyId is not null || asked.Target["path"] == "true")
        {
            bool hasReplicationKey = new RemoteRow { KeyId = change.KeyId ?? old!.KeyId }.Merges;
            change = change with { VirtualHost = asked.Text("path") == "off", Bucket = hasReplicationKey ? null : target };
        }

        await admin.RunAsync(call, RemoteActions.Set, change);
        return new ReplicationDestination(change.Name!, target).MinioArn;
    }

    private static void RefuseUnsupported(McCall asked)
    {
        if (Array.Find(UnsupportedFlags, asked.Flag) is { } flag)
            throw IamError.Invalid($"Predastore does not support {flag} for a remote target. Turn it off.");
        if (asked.Text("type") is not (null or Replication) || asked.Text("storageclass") is not null)
            throw IamError.Invalid("A remote target must have the type replication. Its storage class belongs in the rule.");
        if (asked.Text("path") is not (null or "auto" or "on" or "off"))
            throw IamError.Invalid("path must be auto, on or off.");
    }

    private static RemoteChange WithConnection(RemoteChange change, McCall asked, RemoteRow? old)
    {
        McCall? key = asked.Member("credentials") is { ValueKind: JsonValueKind.Object } json ? asked with { Body = json } : null;
        if (key?.Text("accessKey") is not { } id || key.Text("secretKey") is not { } secret)
            throw IamError.Invalid("A remote target needs credentials with accessKey and secretKey.");
        bool isSecure = asked.Flag("secure");
        return change with
        {
            Address = $"{(isSecure ? "https" : "http")}://{asked.Text("endpoint")}",
            PlainHttp = !isSecure,
            Ca = isSecure && old is { Ca.Length: > 0 } ? old.Ca : null,
            Region = asked.Text("region"),
            KeyId = id,
            Secret = secret,
            SessionToken = key.Text("sessionToken"),
        };
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        (_, List<RemoteRow> remotes) = await ReadAsync(call, asked);
        return asked.Target["type"] is null or "" or Replication ? new JsonArray([.. remotes.Select(Describe)]) : [];
    }

    private async Task<JsonNode?> RemoveAsync(IamCall call, McCall asked)
    {
        RemoteRow remote = Find((await ReadAsync(call, asked)).Remotes, asked.Parameter("arn"));
        await admin.RunAsync(call, RemoteActions.Remove, new RemoteName(remote.Name));
        return null;
    }

    private static JsonObject Describe(RemoteRow remote)
    {
        var address = new Uri(remote.Address);
        string path = remote.VirtualHost ? "off" : "on";
        return new JsonObject
        {
            ["arn"] = DestinationOf(remote).MinioArn,
            ["type"] = Replication,
            ["api"] = "s3v4",
            ["sourcebucket"] = remote.MinioSourceBucket,
            ["targetbucket"] = Written("targetbucket"),
            ["endpoint"] = HasEndpoint(remote, Written("endpoint")) ? Written("endpoint") : address.Authority,
            ["secure"] = address.Scheme == Uri.UriSchemeHttps,
            ["credentials"] = new JsonObject { ["accessKey"] = remote.KeyId },
            ["region"] = (Written("region"), remote.Region) is ("", "us-east-1") ? "" : remote.Region,
            ["path"] = (Written("path") == "off") == remote.VirtualHost ? Written("path") : path,
            ["bandwidthlimit"] = remote.BytesPerSecond,
            ["replicationSync"] = false,
            ["disableProxy"] = Written("disableProxy") == "on",
            ["healthCheckDuration"] =
                long.TryParse(Written("healthCheckDuration"), CultureInfo.InvariantCulture, out long periodNs) ? periodNs : 0,
        };

        string Written(string name) => remote.MinioSettings.GetValueOrDefault(name, "");
    }

    private static bool HasEndpoint(RemoteRow remote, string endpoint)
    {
        var address = new Uri(remote.Address);
        return Urls.TryParse($"{address.Scheme}://{endpoint}", out Uri? other) && other == address;
    }

    private static ReplicationDestination DestinationOf(RemoteRow remote)
        => new(remote.Name, remote.MinioSettings.GetValueOrDefault("targetbucket", ""));

    private static RemoteRow Find(List<RemoteRow> remotes, string? arn) => remotes.Find(one => DestinationOf(one).MinioArn == arn)
        ?? throw new IamError("XMinioAdminRemoteTargetNotFoundError", 404, "The remote target does not exist.");

    private static async Task<(BucketRow Bucket, List<RemoteRow> Remotes)> ReadAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameter("bucket");
        QueryResult found = await call.Gate.Store.QueryAsync(new Query { GetBucket = new() { Name = name } }, call.Cancel);
        StoreResults.Require(found.Code, found.Message);
        return (found.Bucket, await BucketReplication.RemoteTargetsAsync(call.Gate.Store, found.Bucket, call.Cancel));
    }
}
