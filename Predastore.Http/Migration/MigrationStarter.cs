using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>One run of <c>move/start</c>. Each step can be repeated, so a run that broke off is simply run again.</summary>
internal sealed class MigrationStarter(Gate gate, MigrationStart asked, string account, RemoteStore store)
{
    private const int ItemsAtOnce = 100;
    private const string KeepsSlashes = "MinIO drops the leading slashes of keys, so a program that asks for '/a' finds nothing "
        + "here. Finish the upgrade of this cluster, and run 's3d admin move slashes --bucket NAME --leading drop'.";

    private readonly RemoteMetadataRows _moves = new(gate);
    private readonly RemoteBuckets _old = new(store.Line);
    private readonly List<string> _started = [], _known = [];
    private readonly List<RefusedBucket> _refused = [];
    private readonly List<ImportResult> _imported = [];
    private string[] _warnings = [];
    private bool _isMinio;

    private IMigrationSource Source => asked.CurrentOnly ? store.CurrentOnly() : store;

    /// <exception cref="RemoteStoreException">The old store cannot be used, and no bucket was made.</exception>
    public async Task<MigrationStarted> RunAsync(AdminCaller caller, CancellationToken cancel)
    {
        SortedDictionary<string, long> buckets = asked.Buckets is { Count: > 0 } named
            ? new(named.Distinct().ToDictionary(name => name, _ => 0L), StringComparer.Ordinal)
            : await _old.ListAsync(cancel);
        _isMinio = await _old.IsMinioAsync(buckets.Keys.FirstOrDefault(ResourceName.IsValidBucket), cancel);
        if (!_isMinio && asked.RootUser is not null)
            throw new AdminException(AdminFault.Invalid, $"--root-user is for a MinIO, and the remote {asked.Remote} is none.");
        MigrationRow[] before = await _moves.ChosenAsync(asked.Remote, null, cancel);

        // A key that was revoked here after a cut must not come back with the next bucket.
        bool keepsUsers = !asked.NoUsers && !asked.Replace && before.Any(move => move is { CutMs: > 0, Cancelled: false });
        List<ImportResult> users = asked.NoUsers || keepsUsers || await NamesNoBucketAsync(cancel)
            ? []
            : await UsersAsync(caller, compareKeys: before.Length > 0, cancel);
        _imported.AddRange(users);
        ulong limit = (ulong?)asked.BytesPerSecond ?? before.FirstOrDefault(RemoteMetadataRows.IsRunning)?.BytesPerSecond ?? 0;
        Dictionary<string, MigrationRow> known = before
            .Where(move => move is not { Cancelled: true, Move.Phase: MigrationPhase.Done })
            .ToDictionary(move => move.Bucket);
        foreach ((string name, long madeMs) in buckets)
        {
            try
            {
                await BeginAsync(name, madeMs, known.GetValueOrDefault(name), limit, cancel);
            }
            catch (Exception error) when (error is RemoteStoreException or AdminException { Fault: AdminFault.Refused })
            {
                _refused.Add(new RefusedBucket(name, error.Message));

                // Otherwise each further bucket would wait for its own timeout.
                await RemoteMetadataRows.AskAsync(
                    () => _old.IsMinioAsync(null, cancel), "Run the command again: it goes on with the rest.");
            }
        }

        MigrationRow[] running = [.. (await _moves.ChosenAsync(asked.Remote, null, cancel)).Where(RemoteMetadataRows.IsRunning)];
        foreach (MigrationRow move in running.Where(move => move.BytesPerSecond != limit))
            await _moves.ChangeAsync(new ChangeMove { Bucket = move.Bucket, BytesPerSecond = limit }, "LimitMove", cancel);

        // Only buckets have reports, so the oldest move keeps the notes about users.
        if (running.MinBy(move => move.Move.Id) is { } oldest)
            await _moves.NoteAsync(oldest.Bucket, users, cancel);
        string[] warnings = keepsUsers && _isMinio
            ? ["Clients already work here, so no user was taken. --replace makes the users as the old store has them."]
            : _warnings;
        return new MigrationStarted(_started, _known, _refused, _imported, warnings);
    }

    private static AdminException Refusal(string why) => new(AdminFault.Refused, why);

    // A mistyped name begins no move, so it must not bring the users either.
    private async Task<bool> NamesNoBucketAsync(CancellationToken cancel)
    {
        foreach (string name in (asked.Buckets ?? []).Where(ResourceName.IsValidBucket))
        {
            try
            {
                await Source.ListAsync(name, "", "", null, 1, cancel);
                return false;
            }
            catch (RemoteStoreException)
            {
                // The bucket is refused later, with the reason. If the whole store is away, stop now.
                await _old.IsMinioAsync(null, cancel);
            }
        }

        return asked.Buckets is { Count: > 0 };
    }

    private async Task<List<ImportResult>> UsersAsync(AdminCaller caller, bool compareKeys, CancellationToken cancel)
    {
        try
        {
            if (!_isMinio)
                return [Lost("Only those of a MinIO can be read. Make them with 's3d admin user add'.")];
            MinioImport import = await _old.UsersOfMinioAsync(asked.RootUser, cancel);
            var identities = new IdentityAdmin(gate, account);
            List<ImportResult> results = [];
            foreach (ImportedItem[] items in import.Items.Chunk(ItemsAtOnce))
            {
                var request = new ImportRequest { Replace = asked.Replace, Items = items };
                results.AddRange((await identities.ImportAsync(request, caller, cancel)).Results);
            }

            if (compareKeys)
                _warnings = await StaleKeys.WarningsAsync(gate.Store, account, import, cancel);
            return [.. results, .. import.Losses];
        }
        catch (MinioArchiveException error)
        {
            return [Lost(error.Message)];
        }

        ImportResult Lost(string why) => new("users", $"of {asked.Remote}", ImportOutcome.Lost, why);
    }

    private async Task BeginAsync(string name, long madeMs, MigrationRow? move, ulong limit, CancellationToken cancel)
    {
        if (move is { Cancelled: true })
            throw Refusal("Its move was cancelled, and has not ended yet. Run the command again in a moment.");

        if (asked.CurrentOnly && move is { CurrentOnly: false, Move.Phase: <= MigrationPhase.CutOver })
            throw Refusal("Its migration takes all versions. For --current-only, cancel it, empty the bucket, and start again.");

        // After the cut, the settings here are the ones that count.
        if (move is { Move.Phase: not MigrationPhase.Copying })
        {
            _known.Add(name);
            return;
        }

        if (!ResourceName.IsValidBucket(name) || ReservedBuckets.Has(name))
            throw Refusal("No bucket here can have this name. Copy its objects to another bucket with a program such as rclone.");
        BucketRow? here = await _moves.BucketAsync(name, cancel);
        if (here is not null && move is null)
            await RequireFreeAsync(here, madeMs, cancel);
        await (move is { CurrentOnly: true } ? store.CurrentOnly() : Source).ListAsync(name, "", "", null, 1, cancel);
        Dictionary<string, string> state = await _old.StateAsync(name, cancel);
        List<ImportResult> results = [];
        ImportedBucket item = await SettingsAsync(name, results, cancel) with { IgnoresPublicAcls = _isMinio };

        // A bucket without any setting may be that of a run which broke off.
        bool replace = asked.Replace || (move is null && here is { Documents: { Count: 0 }, Tags: [], Quota: null });
        var import = new BucketImport(gate, move is null ? account : here!.Owner, dryRun: false, replace);
        results.InsertRange(0, await import.RunAsync(item, cancel));
        here = await _moves.BucketAsync(name, cancel) ?? throw Refusal(results[0].Reason ?? "Somebody has deleted the bucket.");
        if (move is null && here.Owner != account)
            throw Refusal(results[0].Reason!);
        results.AddRange(await BucketAlignment.ApplyAsync(gate, here, state, asked.Replace, cancel));
        if (state.ContainsKey("object-lock") && await _moves.BucketAsync(name, cancel) is not { ObjectLock: true })
            throw Refusal($"The bucket here does not take object lock, so its locks would be lost. {results[^1].Reason}");

        if (move is null)
        {
            if (_isMinio && gate.Store.FeatureLevel >= Feature.LeadingSlashes)
                await _moves.SetSlashesAsync(name, drops: true, cancel);
            else if (_isMinio)
                results.Add(ImportResult.Of(item, ImportOutcome.Lost, KeepsSlashes));
            var start =
                new ChangeMove { Bucket = name, Start = asked.Remote, BytesPerSecond = limit, CurrentOnly = asked.CurrentOnly };
            await _moves.ChangeAsync(start, "StartMove", cancel);
            if (asked.CurrentOnly)
            {
                results.Add(ImportResult.Of(item, ImportOutcome.Lost,
                    "Only its current objects migrate. Older versions, delete markers and version ids stay behind."));
            }
        }

        (move is null ? _started : _known).Add(name);
        _imported.AddRange(results);
        await _moves.NoteAsync(name, results, cancel);
    }

    // Before any setting is changed.
    private async Task RequireFreeAsync(BucketRow here, long madeMs, CancellationToken cancel)
    {
        if (here.Move is not null)
            throw Refusal($"The bucket is being moved in from {here.Move.Remote}.");
        if (here.Owner != account)
            throw Refusal(
                $"Account {here.Owner} has a bucket of this name. Name that account with --account, or delete the bucket.");
        if (!_isMinio && here.DropsLeadingSlashes)
            throw Refusal($"The bucket drops leading slashes. Run 's3d admin move slashes --bucket {here.Name} --leading keep'.");
        if (!_isMinio && madeMs == here.CreatedMs / 1000 * 1000)
            throw Refusal(
                "The remote seems to be this cluster: the bucket was made at the same time in both. Check its address.");
        var query = new Query { ListVersions = new ListVersions { Bucket = here.Name, AllVersions = true, Limit = 1 } };
        if ((await _moves.Rows.QueryAsync(query, cancel)).Entries.Count > 0)
            throw Refusal("The bucket has objects here already. A move needs an empty bucket, so move them to another one.");
    }

    // Without versioning and object lock.
    private async Task<ImportedBucket> SettingsAsync(string name, List<ImportResult> losses, CancellationToken cancel)
    {
        try
        {
            if (_isMinio && await _old.SettingsOfMinioAsync(name, cancel) is { Items: [ImportedBucket item] } import
                && item.Name == name)
            {
                losses.AddRange(import.Losses);
                var others = item.Settings.Where(one => one.Key is not ("versioning" or "object-lock")).ToDictionary();
                return item with { Settings = others };
            }
        }
        catch (MinioArchiveException error)
        {
            Lose($"Its quota, if it has one, stays behind. {error.Message}");
        }

        return await _old.SettingsAsync(name, Lose, cancel);

        void Lose(string why) => losses.Add(new ImportResult("bucket", name, ImportOutcome.Lost, why));
    }
}
