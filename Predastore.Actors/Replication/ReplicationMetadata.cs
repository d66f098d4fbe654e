using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>Reads and changes the metadata of one replication stream. Thread-safe.</summary>
internal sealed class ReplicationMetadata(ReplicationSender sender, ulong id)
{
    public ulong Id => id;

    /// <summary>Returns null if the stream is paused or no longer exists.</summary>
    /// <exception cref="ReplicationException">The bucket owner is no longer allowed to use the target.</exception>
    public async Task<ReplicationRead?> ReadAsync(Query query, CancellationToken cancel)
    {
        long readMs = sender.NowMs;
        QueryResult page = await sender.Store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (page is not { Code: ResultCode.ResultOk, Links.Links: [{ Paused: false } stream] })
            return null;
        ReplicationView view = ReplicationView.Of(page, stream, page.Bucket, readMs);
        if (!stream.Site && !view.Remote.Permits(stream.Owner, stream.Target))
        {
            throw new ReplicationException(
                ReplicationFaultKind.NotAllowed,
                $"The account {stream.Owner} may no longer replicate to {stream.Remote}/{stream.Target}. "
                + "Allow it with 's3d admin remote set --allow', or remove the rule.");
        }

        RemoteTarget remote = sender.RemoteOf(view.Remote);
        view = view with { ThrottleAsync = remote.ThrottleAsync, Transfers = remote.Transfers };
        return new ReplicationRead(view, remote, page);
    }

    public Task<CommandResult> ChangeAsync(ChangeLink change, CancellationToken cancel)
    {
        change.Link = id;
        return sender.Store.ExecuteAsync(new Command { ChangeLink = change }, cancel);
    }
}

/// <summary>One consistent read of a stream's metadata.</summary>
internal sealed record ReplicationRead(ReplicationView View, RemoteTarget Remote, QueryResult Page);
