using System.Runtime.CompilerServices;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>
/// Reads the stored bytes of one version. Each part has a read of its own, because an open read holds up the collection of
/// garbage in the whole cluster. A member throws <see cref="VersionGoneException"/> if the bucket no longer has the version.
/// </summary>
internal sealed class StoredVersion(IReplicationStore store, BucketRow bucket, VersionRow row)
{
    /// <summary>A deep comparison has a checksum for each so many bytes of a part.</summary>
    public const long PieceBytes = 64 << 20;

    private const uint PartsPage = 1000;

    public async IAsyncEnumerable<PartRow> PartsAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        var query =
            new ListVersionParts { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row), Limit = PartsPage };
        QueryResult page;
        do
        {
            page = Require(await store.QueryAsync(new Query { ListVersionParts = query.Clone() }, cancel).ConfigureAwait(false));
            foreach (Part part in page.Parts)
            {
                query.After = part.Row.Number;
                yield return part.Row;
            }
        }
        while (page.Truncated);
    }

    /// <summary>All bytes of a small version without parts.</summary>
    public async Task<byte[]> ReadAsync(CancellationToken cancel) => row.Inline is { } inline
        ? store.Open(bucket, inline)
        : await UseAsync(0, 0, long.MaxValue, ReadAllAsync, cancel).ConfigureAwait(false);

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

    /// <summary>Hands a range of a part, and its length, to a reader. Part 0 is a version without parts.</summary>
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
            var bytes = new CopyStream(reader, cancel);
            await using (bytes.ConfigureAwait(false))
                return await use(bytes, length, cancel).ConfigureAwait(false);
        }
    }

    private static async Task<byte[]> ReadAllAsync(Stream bytes, long length, CancellationToken cancel)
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
