using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>Issues, changes, lists and revokes link keys. None of it needs the other cluster.</summary>
internal sealed class AcceptedKeys(Gate gate)
{
    private const string IdAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private const int RandomIdChars = 20, SecretChars = 64;

    private readonly AdminRows _rows = new(gate, Feature.Links, "replication");

    public async Task<AcceptedKey[]> ListAsync(CancellationToken cancel)
    {
        ReplicationPage all = await AllAsync(cancel);
        return [.. all.Keys.OrderBy(key => key.Name, StringComparer.Ordinal).Select(key => ViewOf(key, all))];
    }

    public async Task<Accepted> AcceptAsync(Acceptance asked, CancellationToken cancel)
    {
        IReadOnlyList<string> buckets = asked.Buckets ?? [];
        RemoteRows.RequireName(asked.Name);
        RemoteRows.RequirePatterns(buckets);
        RemoteRows.Require(!asked.Site || buckets.Count == 0, "--site is for all buckets, so leave --bucket out.");
        RemoteRows.Require(asked.AheadUntil?.ToUnixTimeMilliseconds() is not < 0, "--ahead-until must be a time after 1970.");
        ReplicationPage all = await AllAsync(cancel);
        ReplicationKeyRow? before = all.Keys.FirstOrDefault(key => key.Name == asked.Name);
        bool namesUse = asked.Site || buckets.Count > 0;
        RemoteRows.Require(
            namesUse || (before is not null && asked is { AheadUntil: not null, Deletes: false }),
            "Say what the key is for: some buckets with --bucket, or the other site with --site.");
        if (namesUse && before is not null && before.Site != asked.Site)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The key {before.Name} is for {(before.Site ? "a site" : "buckets")}. Revoke it first, or use another name.");
        }

        string? secret = before is null ? RandomNumberGenerator.GetHexString(SecretChars, lowercase: true) : null;
        ReplicationKeyRow row = before?.Clone() ?? new ReplicationKeyRow
        {
            Id = ReplicationKeyRow.IdPrefix + RandomNumberGenerator.GetString(IdAlphabet, RandomIdChars),
            Name = asked.Name,
            Site = asked.Site,
            CreatedMs = gate.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        row.Secret = ByteString.CopyFrom(
            secret is null ? gate.Masters.WrapAnew(row.Secret.Span) : gate.Masters.WrapSecret(Encoding.UTF8.GetBytes(secret)));
        row.AcceptsUntilMs = asked.AheadUntil?.ToUnixTimeMilliseconds() ?? row.AcceptsUntilMs;
        if (namesUse)
        {
            row.Buckets.Clear();
            row.Buckets.AddRange(buckets.Distinct());
            row.Deletes = asked.Deletes || asked.Site;
        }

        string use = row.Site ? "site" : $"buckets {RemoteResponse.QuoteAll([.. row.Buckets])}";
        string target = $"key {row.Name} {row.Id}{(row.Deletes ? " deletes" : "")} {use}";
        await _rows.ChangeAsync(new Command { PutLinkKey = row }, "AcceptRemote", target, cancel);
        return new Accepted(ViewOf(row, all), secret);
    }

    public async Task RevokeAsync(string? name, CancellationToken cancel)
    {
        RemoteRows.RequireName(name);
        ReplicationKeyRow row = (await AllAsync(cancel)).Keys.FirstOrDefault(key => key.Name == name || key.Id == name)
            ?? throw new AdminException(
                AdminFault.NotFound, $"No key was issued for {name}. 's3d admin remote list' shows them.");
        var command = new Command { RemoveLinkKey = new RemoveLinkKey { Id = row.Id } };
        await _rows.ChangeAsync(command, "RevokeRemote", $"key {row.Name} {row.Id}", cancel);
    }

    private static AcceptedKey ViewOf(ReplicationKeyRow key, ReplicationPage all) => new(
        key.Name, key.Id, [.. key.Buckets], key.Deletes, key.Site, TimeOf(key.CreatedMs) ?? default, TimeOf(key.AcceptsUntilMs),
        [
            .. from inlet in all.InboundStreams
               where inlet.KeyId == key.Id
               select new ArrivingBucket(inlet.Bucket, inlet.Source, TimeOf(inlet.UntilMs), TimeOf(inlet.HeardMs)),
        ]);

    private static DateTimeOffset? TimeOf(long ms) => ms > 0 ? ReplicationViews.TimeOf(ms) : null;

    private async Task<ReplicationPage> AllAsync(CancellationToken cancel)
    {
        var all = new ReplicationPage();
        for (var page = new QueryResult { Truncated = true }; page.Truncated;)
        {
            page = await _rows.QueryAsync(new Query { ListLinkKeys = new ListLinkKeys { After = page.NextCursor } }, cancel);
            all.InboundStreams.AddRange(page.Links.InboundStreams);
            all.Keys.Clear();
            all.Keys.AddRange(page.Links.Keys);
        }

        return all;
    }
}
