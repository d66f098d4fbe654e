using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;

namespace Predastore.Http.Remotes;

/// <summary>
/// <para>Deletes migrated keys in a running MinIO, through S3. Members throw <see cref="RemoteStoreException"/>.</para>
/// <para>
/// A deletion must hit exactly the version that was copied. So versioning is enabled in MinIO before anything is listed: a late
/// write then gets a new version ID, instead of replacing the null version. And it must hit MinIO. After a cutover, the address
/// of the source often leads to this cluster, which has the same keys, versions and users. So the mark of a consent is MinIO's
/// deployment ID.
/// </para>
/// </summary>
internal sealed class MinioDeletion(RemoteStore store)
{
    private const int KeysAtOnce = 16, InfoBytesMax = 16 << 20;

    // Older releases delete "a/b" together with "a", and no listing shows "a/b". This is the first one that is known not to.
    private const string ReleaseMin = "2024-12-18";

    private static readonly byte[] Enabled = [.. "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"u8];

    private RemoteConnection Connection => store.Connection;

    public async Task<ReclaimTerms> GetTermsAsync(string bucket, CancellationToken cancel)
    {
        await ReadVersioningAsync(bucket, cancel);
        await RequireNoReplicationAsync(bucket, cancel);
        return new ReclaimTerms(await ReadDeploymentAsync(cancel));
    }

    public async Task<LeftoverPage> ListAsync(MigrationRow migration, string after, int limit, CancellationToken cancel)
    {
        bool isVersioned = await ReadVersioningAsync(migration.Bucket, cancel);

        // What is listed can be imported as a late write.
        await RequireSameDeploymentAsync(migration, cancel);
        if (!isVersioned)
        {
            RemoteCall versioning = RemoteCall.Of(migration.Bucket).With("versioning");
            RemoteCall enable = versioning with { Change = HttpMethod.Put, Body = Enabled };
            if (await SendToMinioAsync(enable, cancel) is { IsOk: false } refusal)
                throw Connection.Refusal(refusal, $"enable versioning of the bucket {migration.Bucket} (s3:PutBucketVersioning)");
        }

        WholeKeys<ListedVersion> page = await SourceListing.ReadAsync(store, migration.Bucket, after, limit, cancel);
        return new([.. page.Versions.GroupBy(version => version.Key).Select(key => new Leftover(key.Key, [.. key]))], page.Last);
    }

    public async Task<string?[]> DeleteAsync(MigrationRow migration, IReadOnlyList<Leftover> keys, CancellationToken cancel)
    {
        await RequireSameDeploymentAsync(migration, cancel);
        await RequireNoReplicationAsync(migration.Bucket, cancel);
        if (!await ReadVersioningAsync(migration.Bucket, cancel))
            throw Connection.Unusable($"has had versioning suspended for the bucket {migration.Bucket}. It is enabled again");
        string?[] refusals = new string?[keys.Count];
        await Parallel.ForAsync(
            0, keys.Count, new ParallelOptions { MaxDegreeOfParallelism = KeysAtOnce, CancellationToken = cancel },
            async (index, stop) => refusals[index] = await DeleteAsync(migration.Bucket, keys[index], stop));
        return refusals;
    }

    // Oldest first, so that an interrupted deletion never makes an outdated version current.
    private async Task<string?> DeleteAsync(string bucket, Leftover key, CancellationToken cancel)
    {
        foreach (ListedVersion version in key.Versions.Reverse())
        {
            RemoteCall call = RemoteCall.Of(bucket, key.Key).With("versionId", version.Id) with { Change = HttpMethod.Delete };
            RemoteResponse response = await SendToMinioAsync(call, cancel);
            if (response.IsOk || response.Code is "NoSuchKey" or "NoSuchVersion")
                continue;
            return response.Status is 400 or 409 ? $"MinIO refuses to delete the version {version.Id}: {response.Summary}."
                : throw Connection.Refusal(response, $"delete versions of the bucket {bucket} (s3:DeleteObjectVersion)");
        }

        return null;
    }

    private async Task RequireSameDeploymentAsync(MigrationRow migration, CancellationToken cancel)
    {
        if (migration.Reclaim.Consent.SourceMark != await ReadDeploymentAsync(cancel))
            throw Connection.Unusable(
                "is another MinIO than at the time of the consent. Give the remote the address of that one");
    }

    // It also checks that every server can delete a single key.
    private async Task<string> ReadDeploymentAsync(CancellationToken cancel)
    {
        RemoteResponse response =
            await SendToMinioAsync(new RemoteCall("/minio/admin/v3/info") { BytesMax = InfoBytesMax }, cancel);
        if (response is not { IsOk: true, Body: { } body })
            throw Connection.Refusal(response, "read its release and its deployment ID (admin:ServerInfo)");
        try
        {
            using JsonDocument info = JsonDocument.Parse(body);
            string release = info.RootElement.GetProperty("servers").EnumerateArray()
                .Select(server => server.TryGetProperty("version", out JsonElement version) ? version.GetString() : null)
                .Select(version => version is [>= '0' and <= '9', ..] ? version : "").DefaultIfEmpty("")
                    .Min(StringComparer.Ordinal)!;
            return string.CompareOrdinal(release, ReleaseMin) >= 0
                ? info.RootElement.GetProperty("deploymentID").ToString()
                : throw Connection.Unusable(release.Length == 0
                    ? "has a server that is offline or does not name its release, so it is not known to delete keys safely"
                    : $"has the release {RemoteResponse.Quote(release)}, which may delete other keys below a deleted one. "
                        + $"Upgrade MinIO to {ReleaseMin} or later, or take over its drives with --import-minio");
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw Connection.Unusable("does not say its release and its deployment ID as MinIO does");
        }
    }

    // True if every write gets a version ID. MinIO can exclude prefixes from that.
    private async Task<bool> ReadVersioningAsync(string bucket, CancellationToken cancel)
    {
        RemoteResponse response = await SendToMinioAsync(RemoteCall.Of(bucket).With("versioning"), cancel);
        return response is { IsOk: true, Document: { Name: "VersioningConfiguration" } state }
            ? state.TextOf("Status") == "Enabled" && state["ExcludedPrefixes"] is null && state.TextOf("ExcludeFolders") != "true"
            : throw Connection.Refusal(response, $"read the versioning of the bucket {bucket}");
    }

    private async Task RequireNoReplicationAsync(string bucket, CancellationToken cancel)
    {
        RemoteResponse response = await SendToMinioAsync(RemoteCall.Of(bucket).With("replication"), cancel);
        if (response.IsOk)
        {
            throw Connection.Unusable($"replicates the bucket {bucket}, and could delete the replicas too. Remove the "
                + "replication in MinIO first");
        }

        if (response.Status != 404 && !response.IsUnsupported)
            throw Connection.Refusal(response, $"read the replication rules of the bucket {bucket}");
    }

    // MinIO ignores the expected owner. Predastore and Amazon refuse a change for which it is wrong, and no account has this one.
    private async Task<RemoteResponse> SendToMinioAsync(RemoteCall call, CancellationToken cancel)
    {
        RemoteResponse response = await Connection.SendAsync(
            call.Change is null ? call : call.WithHeader("x-amz-expected-bucket-owner", "minio"), cancel);
        return response.IsOfMinio || response.Status >= 500 ? response : throw Connection.Unusable(
            "does not respond as MinIO, and keys are deleted only there. "
            + "Give the remote an address that leads straight to MinIO");
    }
}
