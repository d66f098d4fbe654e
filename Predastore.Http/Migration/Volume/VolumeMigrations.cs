using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Minio;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// The metadata changes of an import: what an administrator does with <c>migrate start</c>, <c>cutover</c> and <c>finish</c>.
/// Every step can be repeated after a crash.
/// </summary>
internal sealed class VolumeMigrations(Gate gate, string account)
{
    private static readonly AdminCaller Caller = new("--import-minio", "", "");

    private readonly MigrationRecords _records = new(gate);
    private readonly RemoteMetadataRows _remotes = new(gate);

    /// <summary>Refuses a store below the feature level that an import needs.</summary>
    public async Task RequireLevelAsync(uint level, CancellationToken cancel)
    {
        if ((await gate.Store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel)).Cluster.FeatureLevel < level)
            throw Refusal("the upgrade of this store is not finished", "run 's3d admin upgrade finish'");
    }

    /// <summary>Refuses a store that cannot take the import, and changes nothing.</summary>
    /// <param name="import">The content of the volume.</param>
    /// <param name="isResumed">True if an interrupted start may have left empty buckets.</param>
    /// <param name="cancel">Cancels the queries.</param>
    public async Task RequireUsableStoreAsync(MinioImport import, bool isResumed, CancellationToken cancel)
    {
        QueryResult cluster = await gate.Store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel);
        if (cluster.Holds is { PausesJobs: true } holds)
            throw Refusal($"migrations are paused, because {holds.Jobs}", "run 's3d admin recovery resume'");
        if (await gate.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel) is { Site.Row.TakesWrites: false })
            throw new MinioVolumeException("this site takes no writes; import the volume at the primary site");
        if ((await _remotes.AllAsync(cancel)).Remotes.Any(row => row.Name == VolumeRemote.Name && !VolumeRemote.Is(row)))
            throw Refusal($"this store already has a remote {VolumeRemote.Name}", "remove that remote");
        foreach (ImportedBucket bucket in import.Items.OfType<ImportedBucket>())
        {
            if (await _records.BucketAsync(bucket.Name, cancel) is not ({ } local and not { Move.Remote: VolumeRemote.Name }))
                continue;
            var first = new Query { ListVersions = new ListVersions { Bucket = bucket.Name, AllVersions = true, Limit = 1 } };
            if (!isResumed || local.Owner != account || (await gate.Store.QueryAsync(first, cancel)).Entries.Count > 0)
                throw Refusal($"both this store and MinIO have a bucket {bucket.Name}", "delete that bucket");
        }

        // MinIO's keys would get the permissions of the existing user, group or policy, and nobody watches this import.
        if (!isResumed && (await PlanIdentitiesAsync(import, cancel)).Find(
            one => one is { Outcome: ImportOutcome.Differs } or { Outcome: ImportOutcome.Same, Kind: not "policy" }) is { } taken)
            throw Refusal($"both this store and MinIO have a {taken.Kind} {taken.Name}", $"remove that {taken.Kind}");
    }

    /// <summary>Creates the users and buckets, and cuts each bucket over. Returns the result of each item.</summary>
    public async Task<List<ImportResult>> StartAsync(MinioImport import, VolumeImportOptions options, CancellationToken cancel)
    {
        using ChangeScope change = BeginChange();
        await PutRemoteAsync(options.Kms, cancel);
        List<ImportResult> results = [.. import.Losses.Select(WithoutArchiveAdvice)];

        // MinIO may have run since an interrupted start. No client has used this store yet, so the drives decide.
        var origin = new ImportOrigin(VolumeRemote.Name, SinceMs: 0);
        results.AddRange(await new IdentityFollower(gate, account, origin, Caller) { AddsUsers = true, RestoresRemoved = true }
            .RunAsync(import, exportWithRoot: null, cancel));
        results.AddRange(await CreateKmsKeyAsync(options.Kms, cancel));
        foreach ((int index, ImportedBucket bucket) in import.Items.OfType<ImportedBucket>().Index())
        {
            BucketRow? local = await _records.BucketAsync(bucket.Name, cancel);
            ImportedBucket wanted = local is null ? bucket : bucket with { Removed = SettingsFollower.Surplus(local, bucket) };
            results.AddRange(await CreateBucketAsync(wanted, cancel));
            if (local is { Move.Phase: >= MigrationPhase.CutOver })
                continue;
            var start = new ChangeMove { Bucket = bucket.Name, Start = VolumeRemote.Name };
            start.BytesPerSecond = (ulong)options.BytesPerSecond;
            await _records.ChangeAsync(start, "StartMove", cancel);

            // Only buckets have reports, so the first one holds the entries about users.
            await _records.ReportLossesAsync(
                bucket.Name, results.Where(one => one.Kind == "bucket" ? one.Name == bucket.Name : index == 0), cancel);
            await _records.ChangeAsync(new ChangeMove { Bucket = bucket.Name, Cut = true }, "CutMove", cancel);
        }

        return results;
    }

    /// <summary>Gives the other nodes a KMS key that the import began without. False if the feature level is too low.</summary>
    public async Task<bool> TryUpdateKmsAsync(MinioKms kms, CancellationToken cancel)
    {
        if (kms.Name.Length == 0 || (await _remotes.AllAsync(cancel)).Remotes.FirstOrDefault(VolumeRemote.Is) is not { } row
            || VolumeRemote.KmsOf(row, gate.Masters).Name.Length > 0)
            return true;
        if (gate.Store.FeatureLevel < Feature.MinioDrives)
            return false;
        using ChangeScope change = BeginChange();
        await PutRemoteAsync(kms, cancel);
        return true;
    }

    public async Task<MigrationRow[]> AllAsync(CancellationToken cancel)
        => [.. (await _remotes.AllAsync(cancel)).Moves.Where(migration => migration.Move.Remote == VolumeRemote.Name)];

    /// <summary>Removes the remote after the last migration. Returns the migrations.</summary>
    /// <param name="finishes">True to ask each migration to finish.</param>
    /// <param name="cancel">Cancels the changes.</param>
    public async Task<MigrationRow[]> AdvanceAsync(bool finishes, CancellationToken cancel)
    {
        using ChangeScope change = BeginChange();
        MigrationPage all = await _remotes.AllAsync(cancel);
        MigrationRow[] migrations = [.. all.Moves.Where(migration => migration.Move.Remote == VolumeRemote.Name)];

        // A second request would reset an administrator's --drop-unreadable.
        foreach (MigrationRow migration in migrations.Where(one => finishes && RemoteMetadataRows.IsRunning(one) && !one.Finish))
        {
            var finish = new ChangeMove { Bucket = migration.Bucket, Cut = true, Finish = true };
            await _records.ChangeAsync(finish, "FinishMove", cancel);
        }

        if (migrations.All(migration => migration.Move.Phase == MigrationPhase.Done) && all.Remotes.Any(VolumeRemote.Is))
        {
            var remove = new Command { RemoveRemote = new RemoveRemote { Name = VolumeRemote.Name } };
            await _records.Rows.ChangeAsync(remove, "RemoveRemote", $"remote {VolumeRemote.Name}", cancel);
        }

        return migrations;
    }

    private static ChangeScope BeginChange()
        => ChangeScope.Begin(command => AdminAudit.RowOf(MigrationActions.Start.Name, "{}"u8.ToArray(), Caller, command));

    private static ImportResult WithoutArchiveAdvice(ImportResult loss) => loss with
    {
        Reason = loss.Reason!.Contains("--root-user", StringComparison.Ordinal)
            ? "Its owner is neither a user in the volume nor the root user of this server. Create a new key."
            : loss.Reason.Replace("the archive", "the volume", StringComparison.Ordinal),
    };

    private static MinioVolumeException Refusal(string problem, string remedy)
        => new($"{problem}; import into a new store, or first start without --import-minio and {remedy}");

    private Task PutRemoteAsync(MinioKms kms, CancellationToken cancel) => _records.Rows.ChangeAsync(
        new Command { PutRemote = VolumeRemote.NewRow(gate.Masters, kms) }, "SetRemote", $"remote {VolumeRemote.Name}", cancel);

    // Clients and buckets name MinIO's key in their uploads. The new key of that name has another secret.
    private async Task<ImportResult[]> CreateKmsKeyAsync(MinioKms kms, CancellationToken cancel)
    {
        try
        {
            if (kms.Name.Length > 0)
            {
                await new IamApi(gate).RunAsync(
                    IdentityAdmin.CallerOf(Caller, account) with { Account = "" }, EncryptionKeyActions.Create,
                    new Dictionary<string, string> { [EncryptionKeyActions.Name] = kms.Name },
                    EncryptionKeyActions.All[EncryptionKeyActions.Create], cancel);
            }

            return [];
        }
        catch (IamError error) when (error.Status < 500)
        {
            return error.Status == 409 ? [] : [new ImportResult("KMS key", kms.Name, ImportOutcome.Lost, error.Message)];
        }
    }

    // An administrator removes an identity of the same name precisely to let that of the volume in.
    private Task<List<ImportResult>> PlanIdentitiesAsync(MinioImport import, CancellationToken cancel)
        => new IdentityAdmin(gate, account) { RestoresRemoved = true }.ImportAllAsync(
            new() { Items = [.. import.Items.Where(item => item is not ImportedBucket)], DryRun = true }, Caller, cancel);

    private async Task<List<ImportResult>> CreateBucketAsync(ImportedBucket bucket, CancellationToken cancel)
    {
        // Versioning and Object Lock are a step of their own, so that no other setting that is refused takes them along.
        Dictionary<string, string> state = bucket.Settings.Where(one => one.Key is "versioning" or "object-lock").ToDictionary();
        ImportedBucket others = bucket with { Settings = bucket.Settings.Except(state).ToDictionary() };
        var import = new BucketImport(gate, account, dryRun: false, replace: true);
        List<ImportResult> results = [.. await import.RunAsync(others, cancel)];
        BucketRow local = await _records.BucketAsync(bucket.Name, cancel) ?? throw Refusal(results[0]);
        if (await BucketAlignment.ApplyAsync(gate, local, state, replace: true, cancel) is [var loss, ..])
            throw Refusal(loss);
        await _records.SetSlashesAsync(bucket.Name, drops: true, cancel);
        return results;

        static MinioVolumeException Refusal(ImportResult result)
            => new($"cannot import the bucket {result.Name}: {result.Reason?.TrimEnd('.')}");
    }
}
