using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>
/// The actions of the area <c>remote</c>. Only administrators of the cluster say which addresses the nodes connect to.
/// </summary>
public sealed class RemoteAdmin(Gate gate)
{
    private const string Untested = "--skip-test stores the remote untested.";

    private readonly RemoteMetadataRows _moves = new(gate);
    private readonly AcceptedKeys _keys = new(gate);
    private readonly ReplicationPeers _peers = new(gate.Masters, gate.Time);

    /// <summary>Its actions.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        RemoteActions.Set.By(SetAsync),
        RemoteActions.List.By(ListAsync),
        RemoteActions.Remove.By(RemoveAsync),
        RemoteActions.Accept.By(_keys.AcceptAsync),
        RemoteActions.Revoke.By(RevokeAsync),
    ];

    /// <exception cref="AdminException">The cluster cannot store this remote yet.</exception>
    internal static Task RequireLevelAsync(Gate gate, RemoteRow row, CancellationToken cancel) => row.HasOptions
        ? new AdminRows(gate, Feature.RemoteOptions, "remotes with a session token, --virtual-host, --requester-pays or --proxy")
            .QueryAsync(new Query { GetCluster = new GetCluster() }, cancel)
        : Task.CompletedTask;

    private static KnownRemote ViewOf(RemoteRow row) => new(
        row.Name, row.Address, row.Region, row.KeyId, row.Ca.Length > 0,
        [.. row.Allows.Select(one => new Allowance(one.Account, one.Pattern))], row.Deletes, (long)row.BytesPerSecond)
    {
        HasSessionToken = row.SessionToken.Count > 0,
        VirtualHost = row.VirtualHost,
        RequesterPays = row.RequesterPays,
        Proxy = row.Proxy?.Address,
        HasProxyCredentials = row.Proxy is { Credentials.IsEmpty: false },
    };

    private async Task<RemoteList> ListAsync(CancellationToken cancel)
        => new([.. (await _moves.AllAsync(cancel)).Remotes.Select(ViewOf)], await _keys.ListAsync(cancel));

    private async Task<RemoteList> SetAsync(RemoteChange asked, CancellationToken cancel)
    {
        RemoteRows.RequireName(asked.Name);
        bool keepsAddress = asked is { Address: null, Ca: null, Region: null, PlainHttp: false };
        bool keepsKey = keepsAddress && asked is { KeyId: null, Secret: null, SessionToken: null };
        bool keepsLine = keepsKey && asked is { VirtualHost: null, RequesterPays: null, Proxy: null };
        RemoteRows.Require(
            keepsKey || (asked is { KeyId: not null, Secret: not null } && (keepsAddress || asked.Address is not null)),
            "Give --address, --key-id and --secret-file together. To replace only the key, give --key-id and --secret-file.");
        RemoteRows.Require(
            !keepsLine || asked is { Bucket: null, SkipTest: false },
            "--bucket and --skip-test are for the test of a new address or key.");
        RemoteRows.Require(
            asked is not ({ SkipTest: true, Bucket: not null } or { Bucket: "" }),
            "--bucket needs a name, and is for the test that --skip-test leaves out.");
        RemoteRow? entered = keepsAddress ? null : RemoteRows.Read(asked, gate.Masters);
        MigrationPage all = await _moves.AllAsync(cancel);
        RemoteRow? before = all.Remotes.FirstOrDefault(one => one.Name == asked.Name);
        RemoteRow row = entered ?? before?.Clone() ?? throw new AdminException(
            AdminFault.NotFound, $"There is no remote {asked.Name}. A new one needs --address, --key-id and --secret-file.");
        if (keepsAddress && !keepsKey)
            RemoteRows.SetKey(row, asked, gate.Masters);
        RemoteRows.SetOptions(row, asked, before ?? row, gate.Masters);
        await RequireLevelAsync(gate, row, cancel);

        // The master key may be changing, so no secret is written back as it was read.
        row.Rewrap(blob => ByteString.CopyFrom(gate.Masters.WrapAnew(blob.Span)));
        RemoteRows.SetUse(row, asked, before ?? row);
        foreach (string account in (asked.Allow ?? []).Select(one => one.Account!).Distinct())
            await _moves.Rows.RequireAccountAsync(account, cancel);
        string? moving = all.Moves.FirstOrDefault(move => move.Move.Remote == row.Name && RemoteMetadataRows.IsRunning(move))?.Bucket;
        if (row.Merges && moving is not null)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The bucket {moving} is being moved in from {row.Name}, and a key for replication cannot "
                + "read. Use another name.");
        }

        if (before is not null && before.Merges != row.Merges)
            await RequireUnusedAsync(row.Name, cancel);

        // A move follows the listings of its remote, so another store at the new address would empty the bucket.
        if (!keepsLine && !asked.SkipTest)
            await (row.Merges ? TestLinkAsync(row, asked.Bucket, cancel) : TestStoreAsync(row, asked.Bucket ?? moving, cancel));
        string allowed = RemoteResponse.QuoteAll([.. row.Allows.Select(one => $"{one.Account}:{one.Pattern}")]);
        string use = (row.Deletes ? " deletes" : "") + (allowed.Length > 0 ? $" allow {allowed}" : "");
        use += row.Proxy is null ? "" : $" proxy {row.Proxy.Address}";
        var command = new Command { PutRemote = row };
        await _moves.Rows.ChangeAsync(command, "SetRemote", $"remote {row.Name} {row.Address}{use}", cancel);
        return await ListAsync(cancel);
    }

    // The two kinds of key name versions in different ways, so what was sent with one would be sent again with the other.
    private async Task RequireUnusedAsync(string name, CancellationToken cancel)
    {
        for (var page = new QueryResult { Truncated = true }; page.Truncated;)
        {
            page = await _moves.Rows.QueryAsync(new Query { ListLinks = new ListLinks { After = page.NextCursor } }, cancel);
            if (page.Links.Links.FirstOrDefault(one => one.Remote == name) is { } link)
            {
                throw new AdminException(
                    AdminFault.Refused,
                    $"The bucket {link.Bucket} replicates to {name} with another kind of key. End that, or use another name.");
            }
        }
    }

    private async Task TestStoreAsync(RemoteRow row, string? bucket, CancellationToken cancel)
    {
        using var store = RemoteStore.Open(row, gate.Masters, gate.Time);
        await RemoteMetadataRows.AskAsync<object>(
            async () => bucket is null
                ? await new RemoteBuckets(store.Line).ListAsync(cancel)
                : await store.ListAsync(bucket, "", "", null, 1, cancel),
            $"Nothing was changed. --bucket tests with one bucket, and {Untested}");
    }

    private async Task TestLinkAsync(RemoteRow row, string? bucket, CancellationToken cancel)
    {
        RemoteRows.Require(bucket is null, "--bucket is for an S3 key. With this key a bucket is tested when its rule is set.");
        try
        {
            if (await _peers.Of(row).CallAsync(new ReplicationRequest { Test = new ReplicationHeader() }, null, cancel) is { Error: { } error })
                throw new ReplicationException(error);
        }
        catch (ReplicationException error)
        {
            throw new AdminException(AdminFault.Refused, $"{error.Message} Nothing was changed. {Untested}");
        }
    }

    private async Task<RemoteList> RevokeAsync(RemoteName asked, CancellationToken cancel)
    {
        await _keys.RevokeAsync(asked.Name, cancel);
        return await ListAsync(cancel);
    }

    private async Task<RemoteList> RemoveAsync(RemoteName asked, CancellationToken cancel)
    {
        string name = asked.Name ?? throw new AdminException(AdminFault.Invalid, "The name of the remote is missing.");
        var command = new Command { RemoveRemote = new RemoveRemote { Name = name } };
        await _moves.Rows.ChangeAsync(command, "RemoveRemote", $"remote {name}", cancel);
        return await ListAsync(cancel);
    }
}
