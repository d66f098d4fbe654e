using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A byte range of the plaintext of a version at the source. An open read holds up garbage collection, so each part is opened
/// separately. Throws <see cref="S3TargetRefusalException"/> if the data is corrupt or its key is missing.
/// </summary>
internal sealed class PlaintextStream(PlaintextSource source, bool isThrottled) : ForwardStream
{
    private Stream _bytes = Null;
    private IObjectReader? _reader;
    private InnerKey? _key;

    public static async Task<Stream> OpenAsync(
        PlaintextSource source, VersionRow version, ulong offset, ulong length, bool isThrottled)
    {
        var bytes = new PlaintextStream(source, isThrottled);
        try
        {
            if (length > 0)
                await bytes.StartAsync(version, offset, length).ConfigureAwait(false);
            return bytes;
        }
        catch (Exception error)
        {
            await bytes.DisposeAsync().ConfigureAwait(false);
            if (RefusalOf(error) is { } refusal)
                throw refusal;
            throw;
        }
    }

    public static async Task<byte[]> HashAsync(
        PlaintextSource source, VersionRow version, ulong offset, ulong length, HashAlgorithmName hash)
    {
        await using Stream bytes = await OpenAsync(source, version, offset, length, isThrottled: false).ConfigureAwait(false);
        return await CryptographicOperations.HashDataAsync(hash, bytes, source.Cancel).ConfigureAwait(false);
    }

    /// <summary>Throws unless a query result refers to this version.</summary>
    public static void RequireSame(VersionRow version, QueryResult found)
    {
        if (found.Code != ResultCode.ResultOk || !version.Position.Equals(found.Version?.Position))
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Unreadable, "The version changed while it was being read.")
            { IsStale = true };
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            int count = await _bytes.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (isThrottled && count > 0)
                await source.ThrottleAsync(count, cancellationToken).ConfigureAwait(false);
            return count;
        }
        catch (StoreException error) when (RefusalOf(error) is { } refusal)
        {
            throw refusal;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _bytes.DisposeAsync().ConfigureAwait(false);
        if (_reader is not null)
            await _reader.DisposeAsync().ConfigureAwait(false);
        _key?.Dispose();
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private static S3TargetRefusalException? RefusalOf(Exception error) => error switch
    {
        StoreException { Failure: StoreFailure.Damaged } => new(ReplicationFaultKind.Unreadable, error.Message, error),
        ReplicationException { Error.Fault: ReplicationFaultKind.Key } => new(ReplicationFaultKind.Key, error.Message, error),
        _ => null,
    };

    private async Task StartAsync(VersionRow version, ulong offset, ulong length)
    {
        if (version is { Inline: not null, InnerSeal: null } && source.Bucket is { } bucket
            && bucket.Keys.Any(one => one.KeyVersion == version.Inline.Key.KeyVersion))
        {
            _bytes = new MemoryStream(source.Store.Open(bucket, version.Inline), (int)offset, (int)length);
            return;
        }

        if (version.InnerSeal is { } seal)
            _key = await source.Keys.OpenAsync(seal, source.Cancel).ConfigureAwait(false);
        var query = new GetVersion
        {
            Bucket = source.BucketName,
            Key = version.Key,
            VersionId = VersionId.Format(version),
            Offset = offset,
        };
        _reader = await source.Store.OpenAsync(query, source.Cancel).ConfigureAwait(false);
        RequireSame(version, _reader.Version);
        _reader.Key = _key;
        await _reader.StartAsync((long)offset, (long)length, source.Cancel).ConfigureAwait(false);
        _bytes = new ObjectBodyStream(_reader, source.Cancel);
    }
}

/// <summary>What a <see cref="PlaintextStream"/> needs of the source. A bucket that was deleted has no row.</summary>
internal sealed record PlaintextSource(
    IReplicationStore Store, IReplicationKeyring Keys, string BucketName, BucketRow? Bucket,
    Func<long, CancellationToken, Task> ThrottleAsync, CancellationToken Cancel);
