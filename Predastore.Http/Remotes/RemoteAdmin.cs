using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Sites;
using Predastore.Http.Iam;
using Predastore.Http.Requests;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Remotes;

/// <summary>The <c>remote</c> admin actions. Only cluster administrators decide which addresses the nodes connect to.</summary>
/// <param name="gate">The node's services.</param>
/// <param name="testReplicationKey">Throws <see cref="ReplicationException"/> unless the remote accepts its key.</param>
public sealed class RemoteAdmin(Gate gate, Func<RemoteRow, CancellationToken, Task> testReplicationKey)
{
    private const string SkipTestHint = "--skip-test stores the remote untested.";
    private const int CreatorsMax = 200;

    private readonly RemoteMetadataRows _metadata = new(gate);
    private readonly AcceptedKeys _keys = new(gate);

    // The most far-reaching thing that a request changes. All but Policy need a connection test.
    private enum Change
    {
        Policy,
        ConnectionOptions,
        Key,
        Address,
    }

    /// <summary>The admin actions.</summary>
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

    /// <exception cref="AdminException">The options of the request do not go together.</exception>
    private static Change ChangeOf(RemoteChange request)
    {
        RemoteRows.RequireName(request.Name);
        Change change = request switch
        {
            not { Address: null, Ca: null, Region: null, PlainHttp: false } => Change.Address,
            not { KeyId: null, Secret: null, SessionToken: null } => Change.Key,
            not { VirtualHost: null, RequesterPays: null, Proxy: null } => Change.ConnectionOptions,
            _ => Change.Policy,
        };
        bool hasKey = request is { KeyId: not null, Secret: not null };
        Require(
            change switch { Change.Address => hasKey && request.Address is not null, Change.Key => hasKey, _ => true },
            "Give --address, --key-id and --secret-file together. To replace only the key, give --key-id and --secret-file.");
        Require(
            change != Change.Policy || request is { Bucket: null, SkipTest: false },
            "--bucket and --skip-test are for the test of a new address or key.");
        Require(
            request is not ({ SkipTest: true, Bucket: not null } or { Bucket: "" }),
            "--bucket needs a name, and cannot be combined with --skip-test.");
        return change;
    }

    private static string AuditTextOf(RemoteRow row)
    {
        string allowed = RemoteResponse.QuoteAll([.. row.Allows.Select(one => $"{one.Account}:{one.Pattern}")]);
        return $"remote {row.Name} {row.Address}"
            + (row.Deletes ? " deletes" : "")
            + (allowed.Length > 0 ? $" allow {allowed}" : "")
            + (row.Proxy is null ? "" : $" proxy {row.Proxy.Address}");
    }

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
        => new([.. (await _metadata.AllAsync(cancel)).Remotes.Select(ViewOf)], await _keys.ListAsync(cancel));

    private async Task<RemoteList> SetAsync(RemoteChange request, AdminCaller caller, CancellationToken cancel)
    {
        Change change = ChangeOf(request);
        RemoteRow? parsed = change == Change.Address ? RemoteRows.Read(request, gate.Masters) : null;
        MigrationPage all = await _metadata.AllAsync(cancel);
        RemoteRow? existing = all.Remotes.FirstOrDefault(one => one.Name == request.Name);

        // The standby receives all access keys, and the source of a migration supplies objects and policies.
        QueryResult site = await gate.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel);
        if (site.Site?.Row?.Remote == request.Name)
            caller.Require(SiteActions.Join.Name);
        if (all.Moves.Any(migration => migration.Move.Remote == request.Name))
            caller.Require(MigrationActions.Start.Name);
        RemoteRow row = parsed ?? existing?.Clone() ?? throw new AdminException(
            AdminFault.NotFound, $"There is no remote {request.Name}. A new one needs --address, --key-id and --secret-file.");
        Require(!VolumeRemote.Is(existing ?? row), $"{VolumeRemote.OnlyAtStart} It has no key and no options.");
        if (change == Change.Key)
            RemoteRows.SetKey(row, request, gate.Masters);
        RemoteRows.SetOptions(row, request, existing ?? row, gate.Masters);
        await RequireLevelAsync(gate, row, cancel);
        if (change != Change.Policy)
        {
            bool isWhole = change == Change.Address && (request.Proxy is not null || existing?.Proxy is null);
            RestrictUses(row, isWhole ? null : existing, caller);

            // Whoever has chosen the address stays responsible for it when somebody else replaces the key.
            string[] creators =
                [.. (isWhole ? null : existing)?.Creators ?? [], .. await Creators.OfAsync(gate, caller.Key, cancel)];
            row.Creators.Clear();
            row.Creators.AddRange(creators.Distinct());
            Require(row.Creators.Count <= CreatorsMax, "Too many keys have changed this remote. Set it again with its address.");
        }

        // The master key may be changing, so no secret is written back as it was read.
        row.Rewrap(blob => ByteString.CopyFrom(gate.Masters.WrapAnew(blob.Span)));
        RemoteRows.SetUse(row, request, existing ?? row);
        row.MinioSettings.Clear();
        row.MinioSettings.Add(MinioOriginals.Checked(gate, request.MinioSettings ?? existing?.MinioSettings));
        foreach (string account in (request.Allow ?? []).Select(one => one.Account!).Distinct())
            await _metadata.Rows.RequireAccountAsync(account, cancel);
        string? migrating = all.Moves.FirstOrDefault(
            migration => migration.Move.Remote == row.Name && RemoteMetadataRows.IsRunning(migration))?.Bucket;
        if (row.Merges && migrating is not null)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The bucket {migrating} is being migrated from {row.Name}, and a replication key cannot "
                + "read objects. Use another remote name.");
        }

        if (existing is not null && existing.Merges != row.Merges)
            await RequireUnusedAsync(row.Name, cancel);

        // A migration follows the listings of its source, so a different store at the new address would empty the bucket.
        if (change != Change.Policy && !request.SkipTest)
        {
            if (row.Merges)
                await TestReplicationKeyAsync(row, request.Bucket, cancel);
            else
                await TestS3KeyAsync(row, request.Bucket ?? migrating, cancel);
        }

        await _metadata.Rows.ChangeAsync(new Command { PutRemote = row }, "SetRemote", AuditTextOf(row), cancel);
        return await ListAsync(cancel);
    }

    // A join or a migration trusts the remote of its name, so the row records who had no permission to choose it. `kept` is the
    // row from which a part of the connection remains.
    private void RestrictUses(RemoteRow row, RemoteRow? kept, AdminCaller caller)
    {
        row.NotForSite = kept?.NotForSite == true || !caller.MayCall(SiteActions.Join.Name);
        row.NotForMigration = kept?.NotForMigration == true || !caller.MayCall(MigrationActions.Start.Name);
        if (gate.Store.FeatureLevel >= Feature.RemoteUses)
            return;
        if (row.Merges ? row.NotForSite : row.NotForMigration)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"During an upgrade, only someone who may {(row.Merges ? "join sites" : "start migrations")} can set the "
                + "address, key or options of this remote. Run 's3d admin upgrade finish'.");
        }

        (row.NotForSite, row.NotForMigration) = (false, false);
    }

    // S3 keys and replication keys identify versions differently, so everything sent with one kind would be sent again with the
    // other.
    private async Task RequireUnusedAsync(string name, CancellationToken cancel)
    {
        var query = new Query { ListLinks = new ListLinks() };
        await foreach (QueryResult page in query.PagesAsync(next => _metadata.Rows.QueryAsync(next, cancel)))
        {
            if (page.Links.Links.FirstOrDefault(one => one.Remote == name) is { } stream)
            {
                throw new AdminException(
                    AdminFault.Refused,
                    $"The bucket {stream.Bucket} replicates to {name} with another kind of key. "
                    + "Remove that replication, or use another remote name.");
            }
        }
    }

    private async Task TestS3KeyAsync(RemoteRow row, string? bucket, CancellationToken cancel)
    {
        using var store = RemoteStore.Open(row, gate.Masters, gate.Time);
        await RemoteMetadataRows.CallRemoteAsync<object>(
            async () => bucket is null
                ? await new RemoteBuckets(store.Connection).ListAsync(cancel)
                : await store.ListAsync(bucket, "", "", null, 1, cancel),
            $"Nothing was changed. --bucket tests with one bucket, and {SkipTestHint}");
    }

    private async Task TestReplicationKeyAsync(RemoteRow row, string? bucket, CancellationToken cancel)
    {
        Require(bucket is null, "--bucket is for an S3 key. With this key a bucket is tested when its rule is set.");
        try
        {
            await testReplicationKey(row, cancel);
        }
        catch (ReplicationException error)
        {
            throw new AdminException(AdminFault.Refused, $"{error.Message} Nothing was changed. {SkipTestHint}");
        }
    }

    private async Task<RemoteList> RevokeAsync(RemoteName request, CancellationToken cancel)
    {
        await _keys.RevokeAsync(request.Name, cancel);
        return await ListAsync(cancel);
    }

    private async Task<RemoteList> RemoveAsync(RemoteName request, CancellationToken cancel)
    {
        string name = request.Name ?? throw new AdminException(AdminFault.Invalid, "The name of the remote is missing.");
        var command = new Command { RemoveRemote = new RemoveRemote { Name = name } };
        await _metadata.Rows.ChangeAsync(command, "RemoveRemote", $"remote {name}", cancel);
        return await ListAsync(cancel);
    }
}
