using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>What an <see cref="ObjectStore"/> is built from.</summary>
internal sealed record ObjectStoreParts(
    IMetadata Metadata, Proposer Proposer, SessionHolder Sessions, ClusterViewHolder Cluster, KeyCache Keys,
    ObjectUploader Uploader, ReadContext Reads)
{
    /// <summary>Feature level as the replica of this process has applied it: it hears of a higher one before the cluster's rows are read again.</summary>
    public Func<uint> ReplicaLevel { get; init; } = static () => 0;

    /// <summary>The largest new object or part that is stored in its metadata row. Reads do not depend on it.</summary>
    public int InlineBytesMax { get; init; } = InlineSealer.BodyBytesMax;
}

/// <summary>The door of this process to buckets and objects. Thread-safe.</summary>
internal sealed class ObjectStore(ObjectStoreParts parts) : IReplicationStore
{
    /// <summary>The most parts whose keys fit into one entry. A copy of an object with more parts to another bucket moves its bytes.</summary>
    public const int CopiedKeysMax = 500;

    // Background work rewrites data now and then. If that happens twice during a copy, the client must try again.
    private const int CopyTriesMax = 3;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public uint FeatureLevel => Math.Max(parts.Cluster.Current?.FeatureLevel ?? 1, parts.ReplicaLevel());

    /// <inheritdoc/>
    public VersionAudit Audit => parts.Proposer.Audit;

    /// <inheritdoc/>
    public Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
    {
        Task<QueryResult> result = parts.Metadata.QueryAsync(query, QueryTimeout, cancel);
        return query.OpCase is Query.OpOneofCase.GetCluster or Query.OpOneofCase.GetSite or Query.OpOneofCase.ListLinks
            or Query.OpOneofCase.ListOutboxes && parts.Cluster.Current is null ? RequireClusterAsync(result) : result;

        // Jobs and admin requests run before a new cluster has its record, which the callers of these queries read.
        static async Task<QueryResult> RequireClusterAsync(Task<QueryResult> result)
            => await result.ConfigureAwait(false) is { Cluster: not null } rows ? rows : throw StoreException.NotCreated();
    }

    /// <inheritdoc/>
    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
    {
        if (command.CreateBucket is { Key: null } create)
            create.Key = parts.Keys.NewBucketKey(1);
        return parts.Proposer.RunAsync(command, cancel);
    }

    /// <inheritdoc/>
    public async Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
    {
        byte[] start = new byte[parts.InlineBytesMax + 1];
        int read = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancel).ConfigureAwait(false);
        if (read <= parts.InlineBytesMax)
            return new StagedInline(bucket, start[..read]);
        return await parts.Uploader.UploadAsync(bucket, new PrefixedStream(start, body), sizeHint, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel)
    {
        put.Version.Size = (ulong)staged.Size;
        return CommitAsync(staged, new Command { PutVersion = put }, cancel, inline => put.Version.Inline = inline, shards =>
        {
            put.Version.DataId = shards.Row.DataId;
            put.Data = shards.Row;
            put.Missing.Clear();
            put.Missing.AddRange(shards.Row.Missing);
            put.Narrow = shards.Narrow;
        });
    }

    /// <inheritdoc/>
    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel)
    {
        put.Part.Size = (ulong)staged.Size;
        return CommitAsync(staged, new Command { PutPart = put }, cancel, inline => put.Part.Inline = inline, shards =>
        {
            put.Part.DataId = shards.Row.DataId;
            put.Data = shards.Row;
            put.Missing.Clear();
            put.Missing.AddRange(shards.Row.Missing);
            put.Narrow = shards.Narrow;
        });
    }

    /// <inheritdoc/>
    public async Task<CommandResult> CopyAsync(
        IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
    {
        VersionRow from = source.Version.Version;
        QueryResult version = source.Version;
        for (int tries = 1; ; tries++)
        {
            List<RewrappedKey>? keys = version.Bucket.Id == target.Id
                ? []
                : await RewrapAsync(version, target, cancel).ConfigureAwait(false);
            if (from.DataCase == VersionRow.DataOneofCase.Inline || keys is null)
                return await CopyBytesAsync(source, target, put, cancel).ConfigureAwait(false);
            put.Version.Size = from.Size;
            put.Version.Parts = from.Parts;
            put.Source = new CopySource { BucketId = from.BucketId, Key = from.Key, Position = from.Position };
            put.Source.Until = version.Rewind?.Until ?? 0;
            put.Source.Keys.AddRange(keys);
            CommandResult result = await ExecuteAsync(new Command { PutVersion = put }, cancel).ConfigureAwait(false);
            if (result.Code != ResultCode.ResultRewritten || tries == CopyTriesMax)
                return result;

            // Each enumeration reads the parts again.
            if (version.Data is null)
                continue;
            version = version.Clone();
            version.Data = (await QueryAsync(new Query { GetData = new GetData { DataId = version.Data.DataId } }, cancel).ConfigureAwait(false)).Data;
            if (version.Data is null)
                return result;
        }
    }

    /// <inheritdoc/>
    public Task<CommandResult> SharePartAsync(SharablePart source, BucketRow target, PutPart put, CancellationToken cancel)
    {
        put.Part.Size = source.Data.Size;
        put.Shared = Rewrap(source.Bucket, target, source.Data);
        return ExecuteAsync(new Command { PutPart = put }, cancel);
    }

    private async Task<CommandResult> CopyBytesAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
    {
        long size = (long)source.Version.Version.Size;
        await source.StartAsync(0, size, cancel).ConfigureAwait(false);
        await using var body = new ObjectBodyStream(source, cancel);
        await using IStagedObject staged = await this.StageAsync(target, put.Version, body, size, cancel)
            .ConfigureAwait(false);
        put.Source = null;
        put.Version.Parts = 0;

        // The copy has no parts, so clients could not verify a checksum made of those of parts.
        if (put.Version.Checksum is not { Type: ChecksumType.ChecksumFullObject, Value.IsEmpty: false }) put.Version.Checksum = body.Checksum;
        return await PutAsync(staged, put, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel) => OpenAsync(query, isStored: false, cancel);

    /// <inheritdoc/>
    public Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel) => OpenAsync(query, isStored: true, cancel);

    /// <inheritdoc/>
    public async Task<bool> IsReadableAsync(BucketRow bucket, DataRow data, CancellationToken cancel)
    {
        await using var reader = ObjectReader.OfData(parts.Reads, bucket, data, parts.Sessions.Require());
        try
        {
            await reader.StartAsync(0, (long)data.Size, cancel).ConfigureAwait(false);
            await using var bytes = new ObjectBodyStream(reader, cancel);
            await bytes.CopyToAsync(Stream.Null, cancel).ConfigureAwait(false);
            return true;
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Damaged)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public async Task<CommandResult> ReplaceDataAsync(
        BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel)
    {
        // Uncompressed data stays so, because it may be SSE-KMS or shared with a bucket that has compression off.
        bool compress = damaged.IsCompressed && parts.Cluster.Require().Compresses(bucket);
        await using StagedShards staged = await parts.Uploader
            .UploadAsync(bucket, storedBytes, new UploadSource((long)damaged.Size), compress, cancel).ConfigureAwait(false);
        return await new DataReplacement(parts.Proposer, parts.Keys, QueryAsync, FeatureLevel)
            .CommitAsync(damaged, staged, bucket, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public byte[] Open(BucketRow bucket, InlineData inline) => PieceList.OpenInline(parts.Reads, bucket, inline);

    /// <inheritdoc/>
    public InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body)
    {
        if (body.Length > parts.InlineBytesMax)
            return null;

        // No shard bears this id, so it is decided at once.
        WriteSession session = parts.Sessions.Require();
        ulong writeId = session.Allocate();
        session.Decide(writeId);
        return Seal(new StagedInline(bucket, body.ToArray()), writeId);
    }

    private async Task<IObjectReader> OpenAsync(GetVersion query, bool isStored, CancellationToken cancel)
    {
        WriteSession session = parts.Sessions.Require();

        // Register the read before the query, so that the data it finds cannot be deleted between the answer and the registration.
        OpenRead token = session.BeginRead();
        try
        {
            query.WithData = true;
            QueryResult version = await QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false);
            return new ObjectReader(parts.Reads, isStored ? StoredBytes.Of(version) : version, session, token);
        }
        catch
        {
            session.EndRead(token);
            throw;
        }
    }

    private async Task<CommandResult> CommitAsync(
        IStagedObject staged, Command command, CancellationToken cancel, Action<InlineData> setInline, Action<StagedShards> setShards)
    {
        switch (staged)
        {
            case StagedInline inline:
                WriteSession session = parts.Sessions.Require();
                ulong writeId = session.Allocate();
                try
                {
                    if (inline.Size > 0)
                        setInline(Seal(inline, writeId));
                }
                catch
                {
                    session.Decide(writeId);
                    throw;
                }

                return await parts.Proposer.RunAsync(command, session, writeId, cancel).ConfigureAwait(false);

            case StagedShards shards:
                return await CommitAsync(shards, command, setShards, mayRestage: true, cancel).ConfigureAwait(false);

            default:
                throw new ArgumentException("Not staged here.", nameof(staged));
        }
    }

    private async Task<CommandResult> CommitAsync(
        StagedShards shards, Command command, Action<StagedShards> setShards, bool mayRestage, CancellationToken cancel)
    {
        setShards(shards);
        shards.HandOver();
        CommandResult result = await parts.Proposer.RunAsync(command, shards.Session, shards.Row.WriteId, cancel)
            .ConfigureAwait(false);
        if (result.Code == ResultCode.ResultOk)
            return result;
        try
        {
            if (result.Code != ResultCode.ResultStalePlacement || !mayRestage)
                return result;
            await using StagedShards again = await parts.Uploader.RestageAsync(shards, cancel).ConfigureAwait(false);
            return await CommitAsync(again, command, setShards, mayRestage: false, cancel).ConfigureAwait(false);
        }
        finally
        {
            await shards.AbortAsync().ConfigureAwait(false);
        }
    }

    private InlineData Seal(StagedInline staged, ulong writeId)
    {
        using DataKey key = DataKey.Generate();
        ObjectHash hash = ObjectHash.Compute(parts.Cluster.Require().ClusterId, writeId);
        return new InlineData
        {
            WriteId = writeId,
            Size = (ulong)staged.Size,
            Sealed = UnsafeByteOperations.UnsafeWrap(InlineSealer.Seal(key, hash, writeId, staged.Body)),
            Key = parts.Keys.Wrap(staged.Bucket, key),
        };
    }

    private RewrappedKey Rewrap(BucketRow from, BucketRow to, DataRow row)
    {
        using DataKey key = parts.Keys.Unwrap(from, row.Keys);
        return new RewrappedKey { DataId = row.DataId, ObjectHash = row.ObjectHash, Key = parts.Keys.Wrap(to, key) };
    }

    // Returns the keys of all data of a version, wrapped for another bucket. Returns null if the bytes have to move: because one entry cannot hold so
    // many keys, because too many buckets share the data, or because the data is inline and its key bound to the first bucket.
    private async Task<List<RewrappedKey>?> RewrapAsync(
        QueryResult version, BucketRow target, CancellationToken cancel)
    {
        if (version.Version.Parts > CopiedKeysMax || !IsSharable(version.Data))
            return null;
        List<RewrappedKey> keys = [];
        if (version.Data is { } own)
            keys.Add(Rewrap(version.Bucket, target, own));
        await foreach (Part part in PartsAsync(version, cancel).ConfigureAwait(false))
        {
            if (part.Row.DataCase == PartRow.DataOneofCase.Inline || !IsSharable(part.Data))
                return null;
            if (part.Data is { } row)
                keys.Add(Rewrap(version.Bucket, target, row));
        }

        return keys;

        bool IsSharable(DataRow? row)
            => row is null || row.HasRoomForKey(FeatureLevel) || row.Keys.Any(key => key.BucketId == target.Id);
    }

    // All parts of a version, page by page.
    private async IAsyncEnumerable<Part> PartsAsync(QueryResult version, [EnumeratorCancellation] CancellationToken cancel)
    {
        if (version.Version.DataCase != VersionRow.DataOneofCase.UploadId)
            yield break;
        ulong offset = 0;
        while (offset < version.Version.Size)
        {
            QueryResult page = await QueryAsync(
                new Query { ReadParts = new ReadParts { UploadId = version.Version.UploadId, Offset = offset, Limit = 64 } },
                cancel).ConfigureAwait(false);
            if (page.Parts.Count == 0)
                throw new StoreException(StoreFailure.Damaged, $"No part holds byte {offset} of the source.");
            foreach (Part part in page.Parts)
            {
                yield return part;
                offset = part.Row.Offset + part.Row.Size;
            }
        }
    }
}
