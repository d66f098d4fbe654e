using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>
/// One run of <c>move/start</c>: imports the users, creates each bucket with the settings of the source, and starts its
/// migration. Every step is idempotent, so an interrupted run is simply repeated.
/// </summary>
internal sealed class MigrationStarter(Gate gate, MigrationNode node, MigrationStart request, string account, RemoteStore store)
{
    private const string SlashesNotDropped =
        "MinIO drops the leading slashes of keys, so a client that requests '/a' finds nothing "
        + "on this cluster. Finish the upgrade, and run 's3d admin migrate slashes --bucket NAME --leading drop'.";

    private readonly MigrationRecords _records = new(gate);
    private readonly SourceSettings _settings = new(store.Connection);
    private readonly List<string> _started = [], _known = [];
    private readonly List<RefusedBucket> _refused = [];
    private readonly List<ImportResult> _imported = [];
    private IReadOnlyDictionary<string, long> _createdMs = new Dictionary<string, long>();
    private IReadOnlyDictionary<string, string> _unchecked = new Dictionary<string, string>();
    private bool _isMinio;

    private RemoteStore Source => request.CurrentOnly ? store.CurrentOnly() : store;

    /// <exception cref="RemoteStoreException">The source cannot be used, and no bucket was created.</exception>
    public async Task<MigrationStarted> RunAsync(AdminCaller caller, CancellationToken cancel)
    {
        SortedDictionary<string, long> buckets = request.Buckets is { Count: > 0 } named
            ? new(named.Distinct().ToDictionary(name => name, _ => 0L), StringComparer.Ordinal)
            : await new RemoteBuckets(store.Connection).ListAsync(cancel);
        _isMinio = await _settings.IsMinioAsync(buckets.Keys.FirstOrDefault(ResourceName.IsValidBucket), cancel);
        if (!_isMinio && request.RootUser is not null)
            throw new AdminException(AdminFault.Invalid,
                $"--root-user applies only to MinIO, and the remote {request.Remote} is not MinIO.");
        MigrationRow[] existing = await _records.SelectAsync(request.Remote, null, cancel);

        // A source that has lost its data has lost its users and settings too.
        MigrationRow[] begun = [.. existing.Where(RemoteMetadataRows.IsRunning)];
        _unchecked = await _records.RequireSameSourceAsync(node.Service, begun, cancel);
        bool isRecognized = begun.Length > _unchecked.Count;
        if (gate.Store.FeatureLevel >= Feature.SafeMigrations)
            _createdMs = await store.ListCreationTimesAsync(cancel);

        // An access key that was revoked on this cluster after a cutover must not come back with the next bucket.
        bool skipsUsers = !request.NoUsers && !request.Replace
            && existing.Any(migration => migration is { CutMs: > 0, Cancelled: false });
        List<ImportResult> users = request.NoUsers || skipsUsers || await NamesNoBucketAsync(cancel)
            ? []
            : await ImportUsersAsync(caller, isRecognized, cancel);
        _imported.AddRange(users);
        ulong limit = (ulong?)request.BytesPerSecond
            ?? existing.FirstOrDefault(RemoteMetadataRows.IsRunning)?.BytesPerSecond ?? 0;
        Dictionary<string, MigrationRow> byBucket = existing
            .Where(migration => migration is not { Cancelled: true, Move.Phase: MigrationPhase.Done })
            .ToDictionary(migration => migration.Bucket);
        foreach ((string name, long createdMs) in buckets)
        {
            try
            {
                await StartBucketAsync(name, createdMs, byBucket.GetValueOrDefault(name), limit, cancel);
            }
            catch (Exception error) when (error is RemoteStoreException or AdminException { Fault: AdminFault.Refused })
            {
                _refused.Add(new RefusedBucket(name, error.Message));

                // Otherwise each further bucket would wait for its own timeout.
                await RemoteMetadataRows.CallRemoteAsync(
                    () => _settings.IsMinioAsync(null, cancel), "Run the command again to continue with the remaining buckets.");
            }
        }

        MigrationRow[] running = [.. (await _records.SelectAsync(request.Remote, null, cancel))
            .Where(RemoteMetadataRows.IsRunning)];
        foreach (MigrationRow migration in running.Where(migration => migration.BytesPerSecond != limit))
            await _records.ChangeAsync(new ChangeMove { Bucket = migration.Bucket, BytesPerSecond = limit }, "LimitMove", cancel);

        // Only buckets have reports, so the report of the oldest migration holds the entries about users.
        if (running.MinBy(migration => migration.Move.Id) is { } oldest)
            await _records.ReportLossesAsync(oldest.Bucket, users, cancel);
        string[] warnings = skipsUsers && _isMinio
            ? ["Clients already use this cluster, so no users were imported. "
                + "--replace overwrites the users with those of the source."]
            : [];
        return new MigrationStarted(_started, _known, _refused, _imported, warnings);
    }

    private static AdminException Refusal(string reason) => new(AdminFault.Refused, reason);

    // A mistyped bucket name starts no migration, so it must not import the users either.
    private async Task<bool> NamesNoBucketAsync(CancellationToken cancel)
    {
        foreach (string name in (request.Buckets ?? []).Where(ResourceName.IsValidBucket))
        {
            try
            {
                await Source.ListAsync(name, "", "", null, 1, cancel);
                return false;
            }
            catch (RemoteStoreException)
            {
                // The bucket is refused later, with the reason. If the whole source is offline, this throws.
                await _settings.IsMinioAsync(null, cancel);
            }
        }

        return request.Buckets is { Count: > 0 };
    }

    private async Task<List<ImportResult>> ImportUsersAsync(AdminCaller caller, bool isRecognized, CancellationToken cancel)
    {
        try
        {
            if (!_isMinio)
                return [Lost("Users can be imported only from MinIO. Create them with 's3d admin user add'.")];
            MinioImport import = await _settings.ExportMinioUsersAsync(request.RootUser, cancel);
            ImportOrigin origin = ImportOrigin.Of(request.Remote!, await _records.SelectAsync(null, null, cancel), isRecognized);
            var follower = new IdentityFollower(gate, account, origin, caller) { Replaces = request.Replace, AddsUsers = true };
            List<ImportResult> results =
                await follower.RunAsync(import, root => _settings.ExportMinioUsersAsync(root, cancel), cancel);
            return [.. results, .. import.Losses];
        }
        catch (MinioArchiveException error)
        {
            return [Lost(error.Message)];
        }

        ImportResult Lost(string reason) => new("users", $"of {request.Remote}", ImportOutcome.Lost, reason);
    }

    private async Task StartBucketAsync(
        string name, long createdMs, MigrationRow? migration, ulong limit, CancellationToken cancel)
    {
        if (migration is { Cancelled: true })
            throw Refusal("Its migration was cancelled and is still being cleaned up. Run the command again in a moment.");

        if (request.CurrentOnly && migration is { CurrentOnly: false, Move.Phase: <= MigrationPhase.CutOver })
            throw Refusal("Its migration copies all versions. For --current-only, cancel it, empty the bucket, and start again.");

        // After the cutover, the settings on this cluster are authoritative.
        if (migration is { Move.Phase: not MigrationPhase.Copying })
        {
            _known.Add(name);
            return;
        }

        if (!ResourceName.IsValidBucket(name) || ReservedBuckets.Has(name))
            throw Refusal(
                "This cluster does not allow this bucket name. Copy the objects to another bucket with a tool such as rclone.");
        BucketRow? local = await _records.BucketAsync(name, cancel);
        if (local is not null && migration is null)
            await RequireUsableAsync(local, createdMs, cancel);
        await (migration is { CurrentOnly: true } ? store.CurrentOnly() : Source).ListAsync(name, "", "", null, 1, cancel);
        Dictionary<string, string> state = await _settings.VersioningAndLockAsync(name, cancel);
        if (_unchecked.TryGetValue(name, out string? error))
            throw Refusal(error);
        SourceBucket source = await _settings.SettingsAsync(name, _isMinio, cancel);
        (ImportedBucket item, List<ImportResult> results) = (source.Item, [.. source.Losses]);
        var follower = new SettingsFollower(gate, source);
        List<ImportResult> followed = migration is null ? [] : await follower.RunAsync(migration, request.Replace, cancel);

        // A bucket without any settings may be left over from an interrupted run.
        bool replace = request.Replace || (migration is null && local is { Documents: { Count: 0 }, Tags: [], Quota: null });
        var import = new BucketImport(gate, migration is null ? account : local!.Owner, dryRun: false, replace);
        results.InsertRange(0, await import.RunAsync(item, cancel));
        local = await _records.BucketAsync(name, cancel) ?? throw Refusal(results[0].Reason ?? "The bucket was just deleted.");
        if (migration is null && local.Owner != account)
            throw Refusal(results[0].Reason!);
        results.RemoveAll(result => followed.Count > 0 && result.Outcome == ImportOutcome.Same);
        results.InsertRange(0, followed);
        results.AddRange(await BucketAlignment.ApplyAsync(gate, local, state, request.Replace, cancel));
        if (state.ContainsKey("object-lock") && await _records.BucketAsync(name, cancel) is not { ObjectLock: true })
            throw Refusal($"Object Lock cannot be enabled on the bucket, so its locks would be lost. {results[^1].Reason}");

        if (migration is null)
            results.AddRange(await RecordStartAsync(item, await follower.FirstFactsAsync(local, cancel), limit, cancel));
        (migration is null ? _started : _known).Add(name);
        _imported.AddRange(results);
        await _records.ReportLossesAsync(name, results, cancel);
    }

    // Returns what this migration will not carry over.
    private async Task<List<ImportResult>> RecordStartAsync(
        ImportedBucket bucket, IReadOnlyDictionary<string, string> facts, ulong limit, CancellationToken cancel)
    {
        List<ImportResult> losses = [];
        if (_isMinio && gate.Store.FeatureLevel >= Feature.LeadingSlashes)
            await _records.SetSlashesAsync(bucket.Name, drops: true, cancel);
        else if (_isMinio)
            losses.Add(ImportResult.Of(bucket, ImportOutcome.Lost, SlashesNotDropped));
        var start = new ChangeMove
        {
            Bucket = bucket.Name,
            Start = request.Remote,
            BytesPerSecond = limit,
            CurrentOnly = request.CurrentOnly,
            SourceCreatedMs = _createdMs.GetValueOrDefault(bucket.Name),
        };
        if (gate.Store.FeatureLevel >= Feature.SafeMigrations)
            start.Settings.Add(facts.ToDictionary());
        await _records.ChangeAsync(start, "StartMove", cancel);
        if (request.CurrentOnly)
        {
            losses.Add(ImportResult.Of(bucket, ImportOutcome.Lost,
                "Only its current objects are migrated, without older versions, delete markers and version IDs."));
        }

        return losses;
    }

    // Checks a bucket that already exists on this cluster, before any of its settings is changed.
    private async Task RequireUsableAsync(BucketRow local, long createdMs, CancellationToken cancel)
    {
        if (local.Move is not null)
            throw Refusal($"The bucket is already being migrated from {local.Move.Remote}.");
        if (local.Owner != account)
            throw Refusal(
                $"Account {local.Owner} has a bucket of this name. Select that account with --account, or delete the bucket.");
        if (!_isMinio && local.DropsLeadingSlashes)
            throw Refusal(
                $"The bucket drops leading slashes. Run 's3d admin migrate slashes --bucket {local.Name} --leading keep'.");
        if (!_isMinio && createdMs == local.CreatedMs / 1000 * 1000)
            throw Refusal(
                "The remote seems to be this cluster: both report the same creation time for the bucket. Check its address.");
        var query = new Query { ListVersions = new ListVersions { Bucket = local.Name, AllVersions = true, Limit = 1 } };
        if ((await _records.Rows.QueryAsync(query, cancel)).Entries.Count > 0)
            throw Refusal(
                "The bucket already has objects on this cluster. "
                + "A migration needs an empty bucket, so move them to another bucket.");
    }
}
