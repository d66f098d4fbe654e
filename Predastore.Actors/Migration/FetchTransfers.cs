using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Migration;

/// <summary>
/// Spreads the copying of data, and the check of the copies, over the storage nodes. Two fetches may work on one version, so the
/// leader simply repeats what a worker has not completed. Only its own attempt decides whether the version or the source counts
/// as failing. Thread-safe.
/// </summary>
internal sealed class FetchTransfers(
    MigrationMetadata metadata, VersionFetcher fetcher, CopyCheck? check, ITransferNodes? nodes, TimeProvider time)
{
    public const int AtOnceMax = 16;

    private const int LargeBytesMin = 16 << 20, LargePerCore = 2;

    private readonly ConcurrentDictionary<string, TransferDispatcher> _dispatchers = [];

    /// <summary>How many fetches may run, including that of this version.</summary>
    /// <remarks>
    /// Drives have no latency that more copies would hide. Large objects beyond what the cores can work on would only all end
    /// together, and take space for longer, while their read-back and deletion have nothing to do.
    /// </remarks>
    public int AtOnce(BucketSource source, VersionRow row)
        => source.Client.IsOnDrives && row is { Remote: not null, Size: >= LargeBytesMin }
            ? Math.Min(AtOnceMax, LargePerCore * Environment.ProcessorCount * Math.Max(1, nodes?.Workers().Count ?? 0))
            : AtOnceMax;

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

    /// <summary>As <see cref="CopyCheck.RunAsync"/>, on the node whose turn it is.</summary>
    public async Task<string?> CheckCopyAsync(BucketSource source, ListedVersion listed, bool compares, CancellationToken cancel)
    {
        if (DispatcherOf(source.Migration.Move.Remote)
            ?.Assign((long)listed.Size, (_, _) => Task.CompletedTask, 0) is { } transfer)
        {
            var task = new FetchTransfer
            {
                Bucket = source.Bucket.Name,
                BucketId = source.Bucket.Id,
                Version = listed,
                Compares = compares,
            };
            try
            {
                ByteString result = await transfer.RunAsync(TransferKind.Check, task, cancel).ConfigureAwait(false);
                if (CopyCheckResult.Parser.ParseFrom(result).IsIntact)
                    return null;
            }
            catch (TransferException)
            {
                // The worker may lack a connection that this node has.
            }
        }

        return await check!.RunAsync(source, listed, compares, cancel).ConfigureAwait(false);
    }

    /// <summary>Lets this node copy and check for the leader.</summary>
    public void Serve()
    {
        nodes?.Serve(TransferKind.Fetch, (task, throttle, cancel) => RunAsync(task, async (source, fetch) =>
        {
            await fetcher.FetchDataAsync(source, fetch.Version, size => throttle(size, cancel), cancel).ConfigureAwait(false);
            return ByteString.Empty;
        }, cancel));
        nodes?.Serve(TransferKind.Check, (task, _, cancel) => RunAsync(task, async (source, fetch) => new CopyCheckResult
        {
            IsIntact = check is not null
                && await check.RunAsync(source, fetch.Version, fetch.Compares, cancel).ConfigureAwait(false) is null,
        }.ToByteString(), cancel));
    }

    // The worker reads the migration itself, and so obeys a pause.
    private async Task<ByteString> RunAsync(
        ByteString bytes, Func<BucketSource, FetchTransfer, Task<ByteString>> run, CancellationToken cancel)
    {
        FetchTransfer task = FetchTransfer.Parser.ParseFrom(bytes);
        try
        {
            BucketSource? source = await metadata.FindAsync(task.Bucket, cancel).ConfigureAwait(false);
            return source is { Phase: <= MigrationPhase.CutOver } && source.Bucket.Id == task.BucketId
                ? await run(source, task).ConfigureAwait(false)
                : ByteString.Empty;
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
