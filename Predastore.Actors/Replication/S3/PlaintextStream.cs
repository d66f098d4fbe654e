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
internal sealed class PlaintextStream(S3TargetContext context, bool isThrottled) : ForwardStream
{
    private Stream _source = Null;
    private IObjectReader? _reader;
    private InnerKey? _key;

    public static async Task<Stream> OpenAsync(
        S3TargetContext context, VersionRow version, ulong offset, ulong length, bool isThrottled)
    {
        var bytes = new PlaintextStream(context, isThrottled);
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
        S3TargetContext context, VersionRow version, ulong offset, ulong length, HashAlgorithmName hash)
    {
        await using Stream bytes = await OpenAsync(context, version, offset, length, isThrottled: false).ConfigureAwait(false);
        return await CryptographicOperations.HashDataAsync(hash, bytes, context.Cancel).ConfigureAwait(false);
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
            int count = await _source.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (isThrottled && count > 0)
                await context.View.ThrottleAsync(count, cancellationToken).ConfigureAwait(false);
            return count;
        }
        catch (StoreException error) when (RefusalOf(error) is { } refusal)
        {
            throw refusal;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync().ConfigureAwait(false);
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
        if (version is { Inline: not null, InnerSeal: null } && context.View.Bucket is { } bucket
            && bucket.Keys.Any(one => one.KeyVersion == version.Inline.Key.KeyVersion))
        {
            _source = new MemoryStream(context.Store.Open(bucket, version.Inline), (int)offset, (int)length);
            return;
        }

        if (version.InnerSeal is { } seal)
            _key = await context.Keys.OpenAsync(seal, context.Cancel).ConfigureAwait(false);
        var query = new GetVersion
        {
            Bucket = context.View.Stream.Bucket,
            Key = version.Key,
            VersionId = VersionId.Format(version),
            Offset = offset,
        };
        _reader = await context.Store.OpenAsync(query, context.Cancel).ConfigureAwait(false);
        RequireSame(version, _reader.Version);
        _reader.Key = _key;
        await _reader.StartAsync((long)offset, (long)length, context.Cancel).ConfigureAwait(false);
        _source = new ObjectBodyStream(_reader, context.Cancel);
    }
}
