using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Moves;
using Predastore.Http.Requests;

namespace Predastore.Http.Moving;

/// <summary>
/// The actions of the area <c>remote</c>. Only administrators of the cluster say which addresses the nodes connect to.
/// </summary>
public sealed class RemoteAdmin(Gate gate)
{
    private readonly StoredMoves _moves = new(gate);

    /// <summary>Its actions.</summary>
    public IEnumerable<AdminAction> Actions()
        => [RemoteActions.Set.By(SetAsync), RemoteActions.List.By(ListAsync), RemoteActions.Remove.By(RemoveAsync)];

    private async Task<RemoteList> ListAsync(CancellationToken cancel) => new(
    [
        .. (await _moves.AllAsync(cancel)).Remotes
            .Select(row => new KnownRemote(row.Name, row.Address, row.Region, row.KeyId, row.Ca.Length > 0)),
    ]);

    private async Task<RemoteList> SetAsync(RemoteChange asked, CancellationToken cancel)
    {
        RemoteRow row = RemoteRows.Read(asked, gate.Masters);
        if (asked is { SkipTest: true, Bucket: not null } or { Bucket: "" })
            throw new AdminException(
                AdminFault.Invalid, "--bucket needs a name, and is for the test that --skip-test leaves out.");
        MovePage all = await _moves.AllAsync(cancel);
        if (!asked.SkipTest)
        {
            // A move follows the listings of its remote, so another store at the new address would empty the bucket.
            string? bucket = asked.Bucket
                ?? all.Moves.FirstOrDefault(move => move.Move.Remote == row.Name && StoredMoves.IsRunning(move))?.Bucket;
            using var store = RemoteStore.Open(row, gate.Masters, gate.Time);
            await StoredMoves.AskAsync<object>(
                async () => bucket is null
                    ? await new RemoteBuckets(store.Line).ListAsync(cancel)
                    : await store.ListAsync(bucket, "", "", null, 1, cancel),
                "Nothing was changed. --bucket tests with one bucket, and --skip-test stores the remote untested.");
        }

        await _moves.Rows.ChangeAsync(new Command { PutRemote = row }, "SetRemote", $"remote {row.Name} {row.Address}", cancel);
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
