using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Migration;

/// <summary>
/// Spreads the copying of data over the storage nodes. Two fetches may work on one version, so the leader simply repeats a fetch
/// that a worker has not completed. Only its own attempt decides whether the version or the source counts as failing.
/// Thread-safe.
/// </summary>
internal sealed class FetchTransfers(MigrationMetadata metadata, VersionFetcher fetcher, ITransferNodes? nodes, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, TransferDispatcher> _dispatchers = [];

    /// <summary>As <see cref="VersionFetcher.FetchDataAsync"/>, on the node whose turn it is.</summary>
    public async Task FetchDataAsync(
        BucketSource source, ListedVersion listed, Func<long, CancellationToken, Task> throttle, CancellationToken cancel)
    {
        if (DispatcherOf(source.Migration.Move.Remote)?.Assign((long)listed.Size, throttle, aheadBytes: 0) is { } transfer)
        {
            var task = new FetchTransfer { Bucket = source.Bucket.Name, BucketId = source.Bucket.Id, Version = listed };
            if (await transfer.TryRunAsync(TransferKind.Fetch, task, cancel).ConfigureAwait(false))
                return;
        }

        await fetcher.FetchDataAsync(source, listed, bytes => throttle(bytes, cancel), cancel).ConfigureAwait(false);
    }

    /// <summary>The <see cref="TransferHandler"/>. It reads the migration itself, and so obeys a pause.</summary>
    public async Task<ByteString> RunAsync(
        ByteString bytes, Func<long, CancellationToken, Task> throttle, CancellationToken cancel)
    {
        FetchTransfer task = FetchTransfer.Parser.ParseFrom(bytes);
        try
        {
            BucketSource? source = await metadata.FindAsync(task.Bucket, cancel).ConfigureAwait(false);
            if (source is { Phase: <= MigrationPhase.CutOver } && source.Bucket.Id == task.BucketId)
                await fetcher.FetchDataAsync(source, task.Version, size => throttle(size, cancel), cancel).ConfigureAwait(false);
            return ByteString.Empty;
        }
        catch (Exception error) when (error is RemoteStoreException or StoreException)
        {
            bool isVersionAtFault = error is RemoteStoreException { Fault: not RemoteStoreFault.Unusable };
            throw new TransferException(error, blamesNode: !isVersionAtFault);
        }
    }

    private TransferDispatcher? DispatcherOf(string remote)
        => nodes is null ? null : _dispatchers.GetOrAdd(remote, name => new TransferDispatcher(nodes, name, time));
}
