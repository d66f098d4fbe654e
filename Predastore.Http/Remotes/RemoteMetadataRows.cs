using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Requests;

namespace Predastore.Http.Remotes;

/// <summary>The rows of remotes and moves, as admin actions read and change them.</summary>
internal sealed class RemoteMetadataRows(Gate gate)
{
    /// <summary>The key of a note about a bucket's own settings. Other notes of settings are about users.</summary>
    public const string OfBucket = "settings";

    private const int NotesAtOnce = 20, NoteCharsMax = 2000, NameCharsMax = 200;

    public AdminRows Rows { get; } = new(gate, Feature.Moves, "moves and no remotes");

    public static bool IsRunning(MigrationRow move) => move.Move.Phase <= MigrationPhase.CutOver;

    /// <summary>Asks another store, and turns its fault into a refusal.</summary>
    public static async Task<T> AskAsync<T>(Func<Task<T>> ask, string advice)
    {
        try
        {
            return await ask();
        }
        catch (RemoteStoreException error)
        {
            throw new AdminException(AdminFault.Refused, $"{error.Message} {advice}");
        }
    }

    /// <summary>All remotes, and all moves.</summary>
    public async Task<MigrationPage> AllAsync(CancellationToken cancel)
    {
        var all = new MigrationPage();
        for (var page = new QueryResult { Truncated = true }; page.Truncated;)
        {
            page = await Rows.QueryAsync(new Query { ListMoves = new ListMoves { After = page.NextCursor } }, cancel);
            all.Moves.AddRange(page.Moves.Moves);
            all.Remotes.Clear();
            all.Remotes.AddRange(page.Moves.Remotes);
        }

        return all;
    }

    /// <summary>The moves that a request names, by the names of their buckets.</summary>
    public async Task<MigrationRow[]> ChosenAsync(string? remote, IReadOnlyList<string>? buckets, CancellationToken cancel)
    {
        MigrationPage all = await AllAsync(cancel);
        MigrationRow[] moves = [.. all.Moves.Where(move => remote is null || move.Move.Remote == remote)];
        if (remote is not null && moves.Length == 0 && all.Remotes.All(row => row.Name != remote))
            throw NoRemote(remote);
        if (buckets?.Except(moves.Select(move => move.Bucket)).ToArray() is [var other, ..])
        {
            string from = remote is null ? "" : $" from {remote}";
            throw new AdminException(
                AdminFault.NotFound, $"The bucket {other} is in no move{from}. 's3d admin move status' shows them.");
        }

        HashSet<string>? wanted = buckets is { Count: > 0 } ? [.. buckets] : null;
        return [.. moves.Where(move => wanted?.Contains(move.Bucket) != false)
            .OrderBy(move => move.Bucket, StringComparer.Ordinal)];
    }

    /// <summary>The caller disposes it.</summary>
    public async Task<RemoteStore> OpenAsync(string? remote, CancellationToken cancel)
    {
        RemoteRow row = (await AllAsync(cancel)).Remotes.FirstOrDefault(one => one.Name == remote) ?? throw NoRemote(remote);
        if (row.Merges)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The remote {remote} has a key for replication, which cannot read. Enter a remote with an S3 key for the move.");
        }

        return await AskAsync(() => Task.FromResult(RemoteStore.Open(row, gate.Masters, gate.Time)), "Nothing was changed.");
    }

    /// <exception cref="AdminException">The metadata group refuses it.</exception>
    public async Task ChangeAsync(ChangeMove change, string action, CancellationToken cancel)
    {
        Command command = AdminAudit.Named(new Command { ChangeMove = change }, action, $"bucket {change.Bucket}");
        CommandResult result = await gate.Store.ExecuteAsync(command, cancel);
        if (result.Code != ResultCode.ResultOk)
        {
            throw new AdminException(
                AdminFault.Refused, result.Message.Length > 0 ? result.Message : $"There is no bucket {change.Bucket} any more.");
        }
    }

    public Task SetSlashesAsync(string bucket, bool drops, CancellationToken cancel)
        => new AdminRows(gate, Feature.LeadingSlashes, "buckets that drop leading slashes").ChangeAsync(
            LeadingSlashes.Change(bucket, drops), drops ? "DropLeadingSlashes" : "KeepLeadingSlashes",
            $"bucket {bucket}", cancel);

    /// <summary>Adds what does not carry over to the report of a bucket. The same text is noted only once.</summary>
    public async Task NoteAsync(string bucket, IEnumerable<ImportResult> results, CancellationToken cancel)
    {
        IEnumerable<MigrationNote> notes =
            from result in results
            where result.Outcome is ImportOutcome.Lost or ImportOutcome.Differs
            let outcome = result.Outcome == ImportOutcome.Differs ? "It stays as it was here. " : ""
            let text = Cut(outcome + result.Reason, NoteCharsMax)
            select new MigrationNote
            {
                Kind = NoteKind.NoteSetting,
                Key = result.Kind == "bucket" ? OfBucket : Cut($"{result.Kind} {result.Name}", NameCharsMax),
                VersionId = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))[..8]),
                Text = text,
            };
        foreach (MigrationNote[] some in notes.Chunk(NotesAtOnce))
            await ChangeAsync(new ChangeMove { Bucket = bucket, Notes = { some } }, "NoteMove", cancel);
    }

    public Task<QueryResult> NotesAsync(string bucket, ByteString after, int limit, CancellationToken cancel) => Rows.QueryAsync(
        new Query { ListMoveNotes = new ListMoveNotes { Bucket = bucket, After = after, Limit = (uint)limit } }, cancel);

    public async Task<BucketRow?> BucketAsync(string name, CancellationToken cancel)
        => (await Rows.QueryAsync(new Query { GetBucket = new GetBucket { Name = name } }, cancel)).Bucket;

    private static string Cut(string text, int charsMax)
        => string.Concat(text.Replace('\0', ' ').EnumerateRunes().Take(charsMax));

    private static AdminException NoRemote(string? name) => name is null
        ? new(AdminFault.Invalid, "The name of the remote is missing.")
        : new(AdminFault.NotFound, $"There is no remote {name}. Enter it with 's3d admin remote set'.");
}
