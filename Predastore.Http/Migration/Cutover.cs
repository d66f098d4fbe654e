using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>
/// One run of <c>move/cut</c>. From the cutover on, nothing looks at the users and settings of the source any more. Invariant:
/// without an administrator's consent, a bucket is cut over only if its source is the one that the migration began with, and
/// all that has been changed or removed there has carried over.
/// </summary>
internal sealed class Cutover(Gate gate, MigrationNode node, MigrationCutover request, AdminCaller caller)
{
    private const int ListedKeysMax = 1000, NamedMax = 20;
    private const string WithoutSource =
        "No bucket was cut over. --force cuts over without the source, but reads fail until the source is back.";

    private readonly MigrationRecords _records = new(gate);
    private readonly List<string> _warnings = [];
    private readonly List<ImportResult> _followed = [];

    /// <summary>Returns warnings.</summary>
    public async Task<List<string>> RunAsync(MigrationRow[] migrations, CancellationToken cancel)
    {
        if (migrations.Length > 0 && migrations.All(migration => migration is { Cancelled: true, CutMs: 0 }))
        {
            throw new AdminException(
                AdminFault.Refused, "The migration was cancelled. Nothing was compared with the source, or cut over.");
        }

        MigrationRow[] copying = [.. migrations.Where(migration => migration.Move.Phase == MigrationPhase.Copying)];
        string[] unlistable =
            [.. copying.Where(migration => migration.Error.StartsWith(MigrationRow.ListingFailed, StringComparison.Ordinal))
                .Select(migration => migration.Bucket)];
        if (unlistable.Length > 0)
        {
            _warnings.Add($"The last listing of these buckets failed: {RemoteResponse.QuoteAll(unlistable)}. "
                + "Clients get 503 for keys that cannot be listed.");
        }

        bool asksSource = copying.Length > 0 && !request.Force;
        MigrationRecords.RequireNotPaused(asksSource ? migrations.Except(copying) : migrations);
        if (asksSource)
            await PrepareAsync(copying, cancel);
        foreach (MigrationRow migration in copying)
            await _records.ChangeAsync(new ChangeMove { Bucket = migration.Bucket, Cut = true }, "CutMove", cancel);
        return _warnings;
    }

    private static string[] Lines(ImportResult[] results)
    {
        IEnumerable<string> named = results.Take(NamedMax)
            .Select(result => $"The {result.Kind} {RemoteResponse.Quote(result.Name)}: {result.Reason}");
        return results.Length > NamedMax ? [.. named, $"There are {results.Length - NamedMax} more of these."] : [.. named];
    }

    // Everything is read before the source is recognized, so that nothing is taken from one that has just lost its data.
    private async Task PrepareAsync(MigrationRow[] migrations, CancellationToken cancel)
    {
        using RemoteStore store = await _records.OpenSourceAsync(request.Remote, cancel);
        var source = new SourceSettings(store.Connection);
        List<Dictionary<string, string>> states = await RemoteMetadataRows.CallRemoteAsync(
            () => Batches.RunAsync(migrations, one => source.VersioningAndLockAsync(one.Bucket, cancel)), WithoutSource);
        await RemoteMetadataRows.CallRemoteAsync(
            () => Batches.RunAsync(migrations, migration => (migration.CurrentOnly ? store.CurrentOnly() : store)
                .ListAsync(migration.Bucket, "", migration.Cursor, null, ListedKeysMax, cancel)),
            "No bucket was cut over, because clients would get 503 for keys that cannot be listed. --force cuts over anyway.");
        bool isMinio =
            await RemoteMetadataRows.CallRemoteAsync(() => source.IsMinioAsync(migrations[0].Bucket, cancel), WithoutSource);
        List<SourceBucket> settings = await RemoteMetadataRows.CallRemoteAsync(
            () => Batches.RunAsync(migrations, one => source.SettingsAsync(one.Bucket, isMinio, cancel)), WithoutSource);
        List<Func<Task>> userChanges =
            await RemoteMetadataRows.CallRemoteAsync(() => ReadUsersAsync(source, isMinio, migrations, cancel), WithoutSource);
        if (await _records.RequireSameSourceAsync(node.Service, migrations, cancel) is { Count: > 0 } errors)
            throw new AdminException(AdminFault.Refused, $"{errors.First().Value} {WithoutSource}");

        foreach (Func<Task> change in userChanges)
            await change();
        await _records.ReportLossesAsync(migrations[0].Bucket, _followed, cancel);
        foreach ((MigrationRow migration, Dictionary<string, string> state, SourceBucket bucket) in
            migrations.Zip(states, settings))
            await FollowBucketAsync(migration, state, bucket, cancel);
        ImportResult[] disputes = [.. _followed.Where(result => result.IsDisputed)];
        if (disputes.Length > 0 && !request.KeepDifferences)
        {
            throw new AdminException(AdminFault.Refused, "No bucket was cut over, because access that was taken away at the "
                + $"source could stay open on this cluster. {string.Join(' ', Lines(disputes))} Change or remove these on this "
                + $"cluster, or take those of the source with 's3d admin migrate start --remote {request.Remote} --replace'. To "
                + "keep them as they are, add --keep-differences.");
        }

        _warnings.AddRange(await new UnmigratedBuckets(gate).WarningsAsync(migrations, cancel));
        _warnings.AddRange(Lines([.. _followed.Where(result => result.Outcome == ImportOutcome.Replaced).Union(disputes)]));
    }

    // Returns what brings the identities of each account up to date.
    private async Task<List<Func<Task>>> ReadUsersAsync(
        SourceSettings source, bool isMinio, MigrationRow[] migrations, CancellationToken cancel)
    {
        ImportOrigin origin =
            ImportOrigin.Of(request.Remote!, await _records.SelectAsync(null, null, cancel), isRecognized: true);
        List<BucketRow?> buckets = await Batches.RunAsync(migrations, one => _records.BucketAsync(one.Bucket, cancel));
        List<Func<Task>> changes = [];
        foreach (string account in buckets.OfType<BucketRow>().Select(bucket => bucket.Owner).Distinct())
        {
            // Only a MinIO supplies users, so with another source a record that names no origin is not in question.
            var follower = new IdentityFollower(gate, account, origin, caller);
            if (!(await follower.ImportedAsync(cancel)).Exists(one => isMinio || one.Record.Description == origin.Label))
                continue;
            MinioImport? export = null;
            await UnlessUnreadableAsync(async () => export = isMinio
                ? await source.ExportMinioUsersAsync(null, cancel)
                : throw new MinioArchiveException("The source no longer responds as MinIO."));
            if (export is null)
                continue;
            changes.Add(() => UnlessUnreadableAsync(async () => _followed.AddRange(await RemoteMetadataRows.CallRemoteAsync(
                () => follower.RunAsync(export, root => source.ExportMinioUsersAsync(root, cancel), cancel), WithoutSource))));
        }

        return changes;
    }

    private async Task UnlessUnreadableAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (MinioArchiveException error)
        {
            string reason = $"They cannot be compared with those of this cluster. {error.Message}";
            _followed.Add(new ImportResult("users", $"of {request.Remote}", ImportOutcome.Lost, reason) { IsDisputed = true });
        }
    }

    private async Task FollowBucketAsync(
        MigrationRow migration, Dictionary<string, string> state, SourceBucket source, CancellationToken cancel)
    {
        List<ImportResult> results = await new SettingsFollower(gate, source).RunAsync(migration, replace: false, cancel);
        _followed.AddRange(results);
        if (await _records.BucketAsync(migration.Bucket, cancel) is not { } bucket)
            return;
        if (BucketAlignment.KeepsDefaultRetention(bucket, state))
            _warnings.Add($"Bucket {bucket.Name}: {BucketAlignment.DefaultRetentionKept}");
        results.AddRange(await BucketAlignment.ApplyAsync(gate, bucket, state, replace: false, cancel));
        await _records.ReportLossesAsync(bucket.Name, [.. source.Losses, .. results], cancel);
    }
}
