using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>
/// Both ends of reading a replica back from another Predastore. A standby allows it. Any other target does only if its
/// administrator has said so for the key, because a stolen key would otherwise reveal all that was ever replicated.
/// </summary>
internal static class ReplicaFetch
{
    private const int ChunkBytes = 4 << 20;

    /// <summary>At the source: the stored bytes of a version or part. It asks for one chunk at a time.</summary>
    public static Stream Open(IReplicationPeer peer, ReplicationView view, VersionRow version, uint part)
        => new Body(peer, new() { Head = view.Head, Version = new(version.Name()) { Etag = version.Etag }, Part = part });

    /// <summary>At the target: one chunk, or none if it has no readable replica of that version.</summary>
    public static async Task<ReplicationResponse> ServeAsync(
        IReplicationStore store, ReplicationKeyRow key, BucketRow bucket, ReplicationFetch fetch, CancellationToken cancel)
    {
        if (fetch is not { Version: { Position: not null } name, Offset: <= long.MaxValue })
            throw ReplicationReceiver.Malformed("it names no version to read");
        await RequirePermissionAsync(store, key, fetch.Head, cancel).ConfigureAwait(false);
        var query = new GetVersion { Bucket = bucket.Name, Key = name.Key, VersionId = VersionId.Format(name) };
        VersionRow? row = (await store.QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false)).Version;
        if (row is not { DeleteMarker: false, Remote: null } || !row.Position.Equals(name.Position) || row.Etag != name.Etag
            || !(row.Replica || key.Site))
            return new ReplicationResponse();
        try
        {
            byte[] bytes = await new StoredVersion(store, bucket, row)
                .UseAsync(fetch.Part, (long)fetch.Offset, ChunkBytes, StoredVersion.ReadAllAsync, cancel).ConfigureAwait(false);
            return new ReplicationResponse { Chunk = UnsafeByteOperations.UnsafeWrap(bytes), ChunkCrc = CrcOf(bytes) };
        }
        catch (Exception error) when (error is VersionGoneException or StoreException { Failure: StoreFailure.Damaged })
        {
            return new ReplicationResponse();
        }
    }

    private static async Task RequirePermissionAsync(
        IReplicationStore store, ReplicationKeyRow key, ReplicationHeader head, CancellationToken cancel)
    {
        Query query = key.Site ? new() { GetSite = new() } : new() { ListLinked = new() { Head = head, Limit = 1 } };
        QueryResult found = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        string? refusal = key switch
        {
            { Site: true } => found.Site?.Row is { Follows: true } ? null : "Only a standby site returns its replicas.",
            { Restores: false } => "The key may not read replicas back. At the target, repeat 's3d admin remote accept --name "
                + $"{ShellText.Word(key.Name)}' with its buckets and options, and add --restores.",
            _ when found.Links.OtherSources => "The target bucket has a second source. Download the object with an S3 client.",
            _ => null,
        };
        if (refusal is not null)
            throw new ReplicationException(ReplicationFaultKind.Denied, refusal);
    }

    private static ulong CrcOf(ReadOnlySpan<byte> bytes)
    {
        Crc crc = Crc.Start(CrcKind.Crc64Nvme);
        crc.Append(bytes);
        return crc.Value;
    }

    private sealed class Body(IReplicationPeer peer, ReplicationFetch fetch) : ForwardStream
    {
        private ReadOnlyMemory<byte> _chunk;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!_chunk.IsEmpty)
                return Take(ref _chunk, buffer);
            ReplicationResponse response = await PeerTarget.CallAsync(
                peer, new ReplicationRequest { Fetch = fetch.Clone() }, null, cancellationToken).ConfigureAwait(false);
            if (response.Chunk.IsEmpty || CrcOf(response.Chunk.Span) != response.ChunkCrc)
            {
                throw new ReplicationException(
                    ReplicationFaultKind.Unreadable,
                    response.Chunk.IsEmpty ? "It has no readable replica of this version." : "Its data was damaged on the way.");
            }

            (_chunk, fetch.Offset) = (response.Chunk.Memory, fetch.Offset + (ulong)response.Chunk.Length);
            return Take(ref _chunk, buffer);
        }
    }
}
