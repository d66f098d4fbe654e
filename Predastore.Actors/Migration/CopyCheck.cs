using System.Buffers;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// Checks the copy of one version just before the source's is deleted. All shards are read back, parity included. A copy that no
/// ETag or checksum has proved is also compared with a second read of the source. Thread-safe.
/// </summary>
internal sealed class CopyCheck(MigrationMetadata metadata, IMigrationCluster cluster)
{
    private const int StepBytes = 256 << 10;

    /// <summary>Null if the copy can replace the source's, and else a clause that says why not.</summary>
    public async Task<string?> RunAsync(BucketSource source, ListedVersion listed, bool compares, CancellationToken cancel)
    {
        var query = new GetVersion { Bucket = source.Bucket.Name, Key = listed.Key, VersionId = listed.Id, WithData = true };
        QueryResult page = await ReadAsync(query, cancel).ConfigureAwait(false);
        if (page.Version is not { Remote: null } row || !Stamp.IsImported(row.Position))
            return "it has just been changed";
        for (ulong checkedBytes = 0; ;)
        {
            foreach (DataRow data in page.Parts.Select(part => part.Data).Append(page.Data).OfType<DataRow>())
            {
                if (await cluster.ReadBackAsync(data, source.Bucket, cancel).ConfigureAwait(false) is { } problem)
                    return problem;
            }

            ulong end = row.UploadId.IsEmpty ? row.Size : page.Parts is [.., { Row: var last }] ? last.Offset + last.Size : 0;
            if (end == row.Size)
                return compares ? await CompareAsync(source, query, row, cancel).ConfigureAwait(false) : null;
            page = await ReadAsync(new GetVersion(query) { Offset = end }, cancel).ConfigureAwait(false);
            if (end <= checkedBytes || !row.Position.Equals(page.Version?.Position))
                return "it has just been changed";
            checkedBytes = end;
        }
    }

    private Task<QueryResult> ReadAsync(GetVersion query, CancellationToken cancel)
        => metadata.QueryLocalAsync(new Query { GetVersion = query }, cancel);

    private async Task<string?> CompareAsync(BucketSource source, GetVersion query, VersionRow row, CancellationToken cancel)
    {
        if (row.InnerSeal is not null)
            return "it cannot be compared with the source without its SSE-C key";
        await using IObjectReader reader = await metadata.Store.OpenAsync(new GetVersion(query) { Known = true }, cancel)
            .ConfigureAwait(false);
        if (!row.Position.Equals(reader.Version.Version?.Position))
            return "it has just been changed";
        byte[] buffer = ArrayPool<byte>.Shared.Rent(2 * StepBytes);
        try
        {
            await reader.StartAsync(0, (long)row.Size, cancel).ConfigureAwait(false);
            await using var ours = new ObjectBodyStream(reader, cancel);
            Stream body = await ((IReclaimableSource)source.Client)
                .ReadConfirmedAsync(source.VersionOf(ListedVersion.Of(row)), cancel).ConfigureAwait(false);
            await using var theirs = new CheckedBody(body, (long)row.Size, ChecksumAlgorithm.ChecksumNone, hashes: false);
            for (long left = (long)row.Size; left > 0; left -= StepBytes)
            {
                int count = (int)Math.Min(left, StepBytes);
                await ours.ReadExactlyAsync(buffer.AsMemory(0, count), cancel).ConfigureAwait(false);
                await theirs.ReadExactlyAsync(buffer.AsMemory(StepBytes, count), cancel).ConfigureAwait(false);
                if (!buffer.AsSpan(0, count).SequenceEqual(buffer.AsSpan(StepBytes, count)))
                    return "its copy differs from a second read of the source";
            }

            return null;
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            return $"it has no ETag that proves its copy, and the source cannot confirm it. {error.Message.TrimEnd('.')}";
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Damaged)
        {
            return "its copy cannot be read";
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
        }
    }
}
