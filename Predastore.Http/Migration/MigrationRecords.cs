using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Migration;

/// <summary>Reads and changes migrations and their reports for admin actions.</summary>
internal sealed class MigrationRecords(Gate gate)
{
    /// <summary>The key of the report entries about a bucket's settings. Other setting entries are about users.</summary>
    public const string BucketSettingsKey = "settings";

    private const int NotesPerCommand = 20, NoteCharsMax = 2000, NameCharsMax = 200;

    private readonly RemoteMetadataRows _remotes = new(gate);

    public AdminRows Rows => _remotes.Rows;

    /// <summary>The migrations that a request selects, sorted by bucket name.</summary>
    public async Task<MigrationRow[]> SelectAsync(string? remote, IReadOnlyList<string>? buckets, CancellationToken cancel)
    {
        MigrationPage all = await _remotes.AllAsync(cancel);
        MigrationRow[] migrations = [.. all.Moves.Where(migration => remote is null || migration.Move.Remote == remote)];
        if (remote is not null && migrations.Length == 0 && all.Remotes.All(row => row.Name != remote))
            throw NoRemote(remote);
        if (buckets?.Except(migrations.Select(migration => migration.Bucket)).ToArray() is [var unknown, ..])
        {
            string from = remote is null ? "" : $" from {remote}";
            throw new AdminException(
                AdminFault.NotFound,
                $"The bucket {unknown} has no migration{from}. 's3d admin migrate status' lists the migrations.");
        }

        HashSet<string>? selected = buckets is { Count: > 0 } ? [.. buckets] : null;
        return [.. migrations.Where(migration => selected?.Contains(migration.Bucket) != false)
            .OrderBy(migration => migration.Bucket, StringComparer.Ordinal)];
    }

    /// <summary>Refuses an action if one of its migrations is paused.</summary>
    public static void RequireNotPaused(IEnumerable<MigrationRow> migrations)
    {
        if (migrations.Where(migration => migration.IsPaused).ToArray() is [var first, ..] paused)
        {
            string buckets = RemoteResponse.QuoteAll([.. paused.Select(migration => migration.Bucket)]);
            throw new AdminException(AdminFault.Refused, $"Nothing was changed, because of the buckets {buckets}. {first.Error}");
        }
    }

    /// <summary>The same, after asking the source of the migrations whether it is the one that they began with.</summary>
    /// <returns>The error of the source for each bucket that could not be checked.</returns>
    public async Task<IReadOnlyDictionary<string, string>> RequireSameSourceAsync(
        MigrationService service, MigrationRow[] migrations, CancellationToken cancel)
    {
        IReadOnlyDictionary<string, string> errors = await service.CheckSourcesAsync(migrations, cancel);
        HashSet<ulong> ids = [.. migrations.Select(migration => migration.BucketId)];
        RequireNotPaused((await SelectAsync(null, null, cancel)).Where(migration => ids.Contains(migration.BucketId)));
        return errors;
    }

    /// <summary>Opens a client for the source of a migration. The caller disposes it.</summary>
    public async Task<RemoteStore> OpenSourceAsync(string? remote, CancellationToken cancel)
    {
        RemoteRow row = (await _remotes.AllAsync(cancel)).Remotes.FirstOrDefault(one => one.Name == remote)
            ?? throw NoRemote(remote);
        if (row.Merges)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The remote {remote} has a replication key, which cannot read objects. For a migration, register a remote with "
                + "an S3 access key.");
        }

        if (row.RefusalAsSource is { } untrusted)
            throw new AdminException(AdminFault.Refused, untrusted);
        return await RemoteMetadataRows.CallRemoteAsync(
            () => Task.FromResult(RemoteStore.Open(row, gate.Masters, gate.Time)), "Nothing was changed.");
    }

    /// <exception cref="AdminException">The state machine refuses the change.</exception>
    public async Task ChangeAsync(ChangeMove change, string action, CancellationToken cancel)
    {
        Command command = AdminAudit.Named(new Command { ChangeMove = change }, action, $"bucket {change.Bucket}");
        CommandResult result = await gate.Store.ExecuteAsync(command, cancel);
        if (result.Code != ResultCode.ResultOk)
        {
            throw new AdminException(
                AdminFault.Refused, result.Message.Length > 0 ? result.Message : $"The bucket {change.Bucket} no longer exists.");
        }
    }

    public Task SetSlashesAsync(string bucket, bool drops, CancellationToken cancel)
        => new AdminRows(gate, Feature.LeadingSlashes, "buckets that drop leading slashes").ChangeAsync(
            LeadingSlashes.Change(bucket, drops), drops ? "DropLeadingSlashes" : "KeepLeadingSlashes",
            $"bucket {bucket}", cancel);

    /// <summary>Adds what could not be migrated to the report of a bucket. A repeated text is recorded only once.</summary>
    public async Task ReportLossesAsync(string bucket, IEnumerable<ImportResult> results, CancellationToken cancel)
    {
        IEnumerable<MigrationNote> notes =
            from result in results
            where result.Outcome is ImportOutcome.Lost or ImportOutcome.Differs || result.Note is not null
            let outcome = result.Outcome == ImportOutcome.Differs ? "It was left unchanged on this cluster. " : ""
            let text = Truncate($"{outcome}{result.Reason} {result.Note}".Trim(), NoteCharsMax)
            select new MigrationNote
            {
                Kind = NoteKind.NoteSetting,
                Key = result.Kind == "bucket" ? BucketSettingsKey : Truncate($"{result.Kind} {result.Name}", NameCharsMax),
                VersionId = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))[..8]),
                Text = text,
            };
        foreach (MigrationNote[] batch in notes.Chunk(NotesPerCommand))
            await ChangeAsync(new ChangeMove { Bucket = bucket, Notes = { batch } }, "NoteMove", cancel);
    }

    public Task<QueryResult> ReadReportAsync(string bucket, ByteString after, int limit, CancellationToken cancel)
        => Rows.QueryAsync(
            new Query { ListMoveNotes = new ListMoveNotes { Bucket = bucket, After = after, Limit = (uint)limit } }, cancel);

    public async Task<BucketRow?> BucketAsync(string name, CancellationToken cancel)
        => (await Rows.QueryAsync(new Query { GetBucket = new GetBucket { Name = name } }, cancel)).Bucket;

    private static string Truncate(string text, int charsMax) => ShortText.Cut(text.Replace('\0', ' '), charsMax);

    private static AdminException NoRemote(string? name) => name is null
        ? new(AdminFault.Invalid, "The name of the remote is missing.")
        : new(AdminFault.NotFound, $"There is no remote {name}. Register it with 's3d admin remote set'.");
}
