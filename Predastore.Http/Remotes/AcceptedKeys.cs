using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Iam;
using Predastore.Http.Requests;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Remotes;

/// <summary>
/// Issues, changes, lists and revokes the replication keys with which other clusters send to this one. None of this contacts the
/// other cluster.
/// </summary>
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

    public async Task<Accepted> AcceptAsync(Acceptance request, AdminCaller caller, CancellationToken cancel)
    {
        IReadOnlyList<string> buckets = request.Buckets ?? [];
        RemoteRows.RequireName(request.Name);
        RemoteRows.RequirePatterns(buckets);
        Require(!request.Site || buckets.Count == 0, "--site is for all buckets, so omit --bucket.");
        Require(request.AheadUntil?.ToUnixTimeMilliseconds() is not < 0, "--ahead-until must be a time after 1970.");
        ReplicationPage all = await AllAsync(cancel);
        ReplicationKeyRow? existing = all.Keys.FirstOrDefault(key => key.Name == request.Name);
        bool hasScope = request.Site || buckets.Count > 0;
        Require(
            hasScope || (existing is not null && request is { AheadUntil: not null, Deletes: false, Restores: false }),
            "Specify the scope of the key: --bucket for some buckets, or --site for the other site.");
        if (hasScope && existing is not null && existing.Site != request.Site)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The key {existing.Name} is for {(existing.Site ? "a site" : "buckets")}. "
                + "Revoke it first, or use another name.");
        }

        if (request is { Restores: true, Site: false } && gate.Store.FeatureLevel < Feature.Losses)
            throw new AdminException(AdminFault.Refused, "--restores needs a finished upgrade. Run 's3d admin upgrade finish'.");
        string? secret = existing is null ? RandomNumberGenerator.GetHexString(SecretChars, lowercase: true) : null;
        ReplicationKeyRow row = existing?.Clone() ?? new ReplicationKeyRow
        {
            Id = ReplicationKeyRow.IdPrefix + RandomNumberGenerator.GetString(IdAlphabet, RandomIdChars),
            Name = request.Name,
            Site = request.Site,
            CreatedMs = gate.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Creators = { await Creators.OfAsync(gate, caller.Key, cancel) },
        };
        row.Secret = secret is null
            ? ByteString.CopyFrom(gate.Masters.WrapAnew(row.Secret.Span))
            : gate.Masters.WrapSecret(Encoding.UTF8.GetBytes(secret));
        row.AcceptsUntilMs = request.AheadUntil?.ToUnixTimeMilliseconds() ?? row.AcceptsUntilMs;
        if (hasScope)
        {
            row.Buckets.Clear();
            row.Buckets.AddRange(buckets.Distinct());
            row.Deletes = request.Deletes || request.Site;
            row.Restores = request is { Restores: true, Site: false };
        }

        string scope = row.Site ? "site" : $"buckets {RemoteResponse.QuoteAll([.. row.Buckets])}";
        string target = $"key {row.Name} {row.Id}{(row.Deletes ? " deletes" : "")}{(row.Restores ? " restores" : "")} {scope}";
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
            .. from inbound in all.InboundStreams
               where inbound.KeyId == key.Id
               select new ArrivingBucket(inbound.Bucket, inbound.Source, TimeOf(inbound.UntilMs), TimeOf(inbound.HeardMs)),
        ])
    { Restores = key.Restores || key.Site };

    private static DateTimeOffset? TimeOf(long ms) => ms > 0 ? ReplicationText.TimeOf(ms) : null;

    private async Task<ReplicationPage> AllAsync(CancellationToken cancel)
    {
        var all = new ReplicationPage();
        var query = new Query { ListLinkKeys = new ListLinkKeys() };
        await foreach (QueryResult page in query.PagesAsync(next => _rows.QueryAsync(next, cancel)))
        {
            all.InboundStreams.AddRange(page.Links.InboundStreams);
            all.Keys.Clear();
            all.Keys.AddRange(page.Links.Keys);
        }

        return all;
    }
}
