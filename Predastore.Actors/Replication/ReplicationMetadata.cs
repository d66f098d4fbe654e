using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>Reads and changes the rows of one link. Thread-safe.</summary>
internal sealed class ReplicationMetadata(ReplicationSender sender, ulong id)
{
    // Leaves room in an entry of the log for the rest of the command.
    private const int ChunkBytesMax = 200 << 10;

    public ulong Id => id;

    /// <summary>Cuts a list so that each piece fits into one command.</summary>
    public static IEnumerable<List<T>> Chunks<T>(IEnumerable<T> items, Func<T, IMessage> message)
    {
        (List<T> chunk, int bytes) = ([], 0);
        foreach (T item in items)
        {
            int size = CodedOutputStream.ComputeMessageSize(message(item)) + 1;
            if (bytes + size > ChunkBytesMax && chunk.Count > 0)
            {
                yield return chunk;
                (chunk, bytes) = ([], 0);
            }

            chunk.Add(item);
            bytes += size;
        }

        if (chunk.Count > 0)
            yield return chunk;
    }

    /// <summary>Null if the link has ended, or must not send now.</summary>
    /// <exception cref="ReplicationException">The link is no longer allowed.</exception>
    public async Task<ReplicationRead?> ReadAsync(Query query, CancellationToken cancel)
    {
        long readMs = sender.NowMs;
        QueryResult page = await sender.Store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (page is not { Code: ResultCode.ResultOk, Links.Links: [{ Paused: false } link] })
            return null;
        ReplicationView view = ReplicationView.Of(page, link, page.Bucket, readMs);
        if (!link.Site && !view.Remote.Permits(link.Owner, link.Target))
        {
            throw new ReplicationException(
                ReplicationFaultKind.NotAllowed,
                $"The account {link.Owner} may no longer replicate to {link.Remote}/{link.Target}. "
                + "Allow it with 's3d admin remote set --allow', or remove the rule.");
        }

        RemoteTarget end = sender.EndOf(view.Remote);
        return new ReplicationRead(view with { PaceAsync = end.PaceAsync }, end, page);
    }

    public Task<CommandResult> ChangeAsync(ChangeLink change, CancellationToken cancel)
    {
        change.Link = id;
        return sender.Store.ExecuteAsync(new Command { ChangeLink = change }, cancel);
    }
}

/// <summary>One read of a link's rows.</summary>
internal sealed record ReplicationRead(ReplicationView View, RemoteTarget End, QueryResult Page);
