using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>
/// Reads the stored data of one version. Each part is opened separately, because an open read holds up garbage collection in the
/// whole cluster. A member throws <see cref="VersionGoneException"/> if the bucket no longer has the version.
/// </summary>
internal sealed class StoredVersion(IReplicationStore store, BucketRow bucket, VersionRow row)
{
    /// <summary>A deep comparison splits each part into pieces of this size, with one checksum each.</summary>
    public const long PieceBytes = 64 << 20;

    private const uint PartsPage = 1000;

    public async IAsyncEnumerable<PartRow> PartsAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        var query =
            new ListVersionParts { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row), Limit = PartsPage };
        await foreach (QueryResult page in store.PagesAsync(new Query { ListVersionParts = query }, cancel).ConfigureAwait(false))
        {
            foreach (Part part in Require(page).Parts)
                yield return part.Row;
        }
    }

    /// <summary>Reads all data of a small single-part version.</summary>
    public async Task<byte[]> ReadAsync(CancellationToken cancel) => row.Inline is { } inline
        ? store.Open(bucket, inline)
        : await UseAsync(0, 0, long.MaxValue, ReadAllAsync, cancel).ConfigureAwait(false);

    /// <summary>Puts the data of a small single-part version into its offer.</summary>
    public async Task AddBodyAsync(OfferedVersion item, CancellationToken cancel)
    {
        byte[] body = await ReadAsync(cancel).ConfigureAwait(false);
        (item.Body, item.Crc) = (UnsafeByteOperations.UnsafeWrap(body), Checksums.Compute(CrcKind.Crc64Nvme, body));
    }

    /// <summary>Sends a <see cref="ReplicationBytes"/> request, with the data of the version or part as its body.</summary>
    public Task<ReplicationResponse> SendAsync(
        IReplicationPeer peer, ReplicationRequest request, Func<long, CancellationToken, Task> throttle, CancellationToken cancel)
        => UseAsync(
            request.Bytes.Part?.Number ?? 0, 0, long.MaxValue,
            async (data, length, token) =>
            {
                using var body = new ReplicationBody(data, throttle);
                request.BodyBytes = (ulong)length + ReplicationBody.TrailerBytes;
                return await peer.CallAsync(request, body, token).ConfigureAwait(false);
            },
            cancel);

    /// <summary>The checksum of a piece.</summary>
    public Task<ulong> CrcAsync(uint part, uint piece, CancellationToken cancel) => UseAsync(
        part, piece * PieceBytes, PieceBytes,
        async (bytes, length, token) =>
        {
            (Crc crc, byte[] buffer) = (Crc.Start(CrcKind.Crc64Nvme), new byte[Math.Clamp(length, 1, 64 << 10)]);
            for (int read; (read = await bytes.ReadAsync(buffer, token).ConfigureAwait(false)) > 0;)
                crc.Append(buffer.AsSpan(0, read));
            return crc.Value;
        },
        cancel);

    /// <summary>Passes a byte range of a part, and its length, to a callback. Part 0 is a single-part version.</summary>
    public async Task<T> UseAsync<T>(
        uint part, long offset, long lengthMax, Func<Stream, long, CancellationToken, Task<T>> use, CancellationToken cancel)
    {
        var query = new GetVersion { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row), PartNumber = part };
        IObjectReader reader = await store.OpenStoredAsync(query, cancel).ConfigureAwait(false);
        await using (reader.ConfigureAwait(false))
        {
            long length = Math.Min(lengthMax, (long)Require(reader.Version).Version.Size - offset);
            if (length <= 0)
                return await use(Stream.Null, 0, cancel).ConfigureAwait(false);
            await reader.StartAsync(offset, length, cancel).ConfigureAwait(false);
            var bytes = new ObjectBodyStream(reader, cancel);
            await using (bytes.ConfigureAwait(false))
                return await use(bytes, length, cancel).ConfigureAwait(false);
        }
    }

    public static async Task<byte[]> ReadAllAsync(Stream bytes, long length, CancellationToken cancel)
    {
        byte[] all = new byte[length];
        await bytes.ReadExactlyAsync(all, cancel).ConfigureAwait(false);
        return all;
    }

    private QueryResult Require(QueryResult found)
        => found.Code == ResultCode.ResultOk && found.Bucket.Id == bucket.Id && found.Version.Position.Equals(row.Position)
            ? found
            : throw new VersionGoneException();
}

/// <summary>A version was deleted or replaced since its row was read.</summary>
internal sealed class VersionGoneException : Exception;
