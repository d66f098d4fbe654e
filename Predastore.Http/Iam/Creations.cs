using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Iam;

/// <summary>The access keys, remotes and replication keys of some <see cref="Creators"/> that still give access.</summary>
/// <param name="Keys">Of all accounts.</param>
/// <param name="Remotes">Those to which buckets may replicate.</param>
/// <param name="ReplicationKeys">Those that may write into buckets.</param>
/// <param name="HasSite">True if they have paired the store with another site, which only 'site leave' ends.</param>
internal sealed record Creations(
    List<IdentityRow> Keys, List<RemoteRow> Remotes, List<ReplicationKeyRow> ReplicationKeys, bool HasSite)
{
    private const int NamedMax = 20;

    /// <summary>The remotes of running migrations. Only an administrator can tell whether those may continue.</summary>
    public IReadOnlyList<string> Sources { get; init; } = [];

    /// <summary>The number of those that <see cref="Revocation"/> can revoke.</summary>
    public int Count => Keys.Count + Remotes.Count + ReplicationKeys.Count;

    /// <param name="isTheirs">Gets the creators of a row.</param>
    public static async Task<Creations> FindAsync(Gate gate, Func<IEnumerable<string>, bool> isTheirs, CancellationToken cancel)
    {
        long nowMs = gate.Time.GetUtcNow().ToUnixTimeMilliseconds();
        List<IdentityRow> keys = await AllKeys(gate, cancel)
            .Where(key => !key.Inactive && (key.ExpiresMs == 0 || key.ExpiresMs > nowMs) && isTheirs(key.Creators))
            .ToListAsync(cancel);
        RemoteRow[] remotes =
            [.. (await AskAsync(new() { ListMoves = new() })).Moves.Remotes.Where(one => isTheirs(one.Creators))];
        ReplicationKeyRow[] issued =
            [.. (await AskAsync(new() { ListLinkKeys = new() })).Links.Keys.Where(one => isTheirs(one.Creators))];
        string? site = remotes.Length == 0 ? null : (await AskAsync(new() { GetSite = new() })).Site?.Row?.Remote;
        HashSet<string> sources = [];
        if (remotes.Length > 0)
        {
            await foreach (QueryResult page in new Query { ListMoves = new() }.PagesAsync(AskAsync))
            {
                sources.UnionWith(
                    page.Moves.Moves.Where(one => one.Move.Phase <= MigrationPhase.CutOver).Select(one => one.Move.Remote));
            }
        }

        return new(
            keys, [.. remotes.Where(one => one.Allows.Count > 0)], [.. issued.Where(one => one.Buckets.Count > 0)],
            Array.Exists(issued, one => one.Site) || Array.Exists(remotes, one => one.Name == site))
        {
            Sources = [.. remotes.Select(one => one.Name).Where(sources.Contains)],
        };

        Task<QueryResult> AskAsync(Query query) => gate.Store.QueryAsync(query, cancel);
    }

    /// <summary>The stored access keys of all accounts.</summary>
    public static IAsyncEnumerable<IdentityRow> AllKeys(Gate gate, CancellationToken cancel)
        => gate.Store.ListIdentitiesAsync(new ListIdentities { Kind = IdentityType.IdentityKey, AllAccounts = true }, cancel);

    /// <summary>The commands that leave the remotes and replication keys in place, but without any bucket.</summary>
    /// <returns>Each with a sentence that says how to undo it.</returns>
    public IEnumerable<(Command Command, string Name, string Remark)> Closings(Gate gate)
    {
        foreach (RemoteRow remote in Remotes)
        {
            RemoteRow closed = remote.Clone();
            closed.Allows.Clear();
            closed.Rewrap(WrapAgain);
            yield return (new() { PutRemote = closed }, $"remote {remote.Name}",
                $"Nothing is replicated to {remote.Address} any more. To resume, run: s3d admin remote set --name {remote.Name}"
                + Flags("--allow", remote.Allows.Select(one => $"{one.Account}:{one.Pattern}")));
        }

        foreach (ReplicationKeyRow key in ReplicationKeys)
        {
            var closed = new ReplicationKeyRow(key) { Secret = WrapAgain(key.Secret) };
            closed.Buckets.Clear();
            yield return (new() { PutLinkKey = closed }, $"key {key.Name} {key.Id}",
                $"The replication key {key.Name} opens no bucket any more. To resume, run: s3d admin remote accept --name "
                + $"{key.Name}{Flags("--bucket", key.Buckets)}{(key.Deletes ? " --deletes" : "")}"
                + (key.Restores ? " --restores" : ""));
        }

        // The master key may be changing, so no secret is written back as it was read.
        ByteString WrapAgain(ByteString blob) => ByteString.CopyFrom(gate.Masters.WrapAnew(blob.Span));

        static string Flags(string flag, IEnumerable<string> values)
            => string.Concat(values.Select(value => $" {flag} {ShellText.Word(value)}"));
    }

    /// <summary>A list for people, which names the first keys and all the rest.</summary>
    public async Task<string> DescribeAsync(IamCall call)
    {
        IdentityRow[] named = [.. Keys.OrderBy(key => key.Owner != key.Account).Take(NamedMax)];
        List<IdentityRow> users = await call.In("").FindAsync(IdentityType.IdentityUser, named.Select(key => key.Owner));
        return string.Join(", ", (IEnumerable<string>)
        [
            .. named.Select(key => $"the key {key.Id} of "
                + (users.Find(user => user.Id == key.Owner)?.Name ?? "the root")
                + (key.Account == call.Account ? "" : $" in account {key.Account}")),
            .. Keys.Count > NamedMax ? [$"{Keys.Count - NamedMax} more keys"] : (string[])[],
            .. Remotes.Select(remote => $"the remote {remote.Name} at {remote.Address}"),
            .. ReplicationKeys.Select(key => $"the replication key {key.Name}"),
            .. Sources.Select(name => $"the migration source {name}"),
            .. HasSite ? ["the connection to another site"] : (string[])[],
        ]);
    }
}
