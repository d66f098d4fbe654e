using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A range of the plain bytes of a version here. An open read stops garbage collection, so each part has a read of its own. It
/// throws <see cref="S3TargetRefusalException"/> if the bytes are damaged or their key is missing.
/// </summary>
internal sealed class PlainBytes(S3TargetPair link, bool isPaced) : ForwardStream
{
    private Stream _from = Null;
    private IObjectReader? _reader;
    private InnerKey? _key;

    public static async Task<Stream> OpenAsync(S3TargetPair link, VersionRow version, ulong offset, ulong length, bool isPaced)
    {
        var bytes = new PlainBytes(link, isPaced);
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
        S3TargetPair link, VersionRow version, ulong offset, ulong length, HashAlgorithmName hash)
    {
        await using Stream bytes = await OpenAsync(link, version, offset, length, isPaced: false).ConfigureAwait(false);
        return await CryptographicOperations.HashDataAsync(hash, bytes, link.Cancel).ConfigureAwait(false);
    }

    /// <summary>Throws unless an answer is about this version.</summary>
    public static void RequireSame(VersionRow version, QueryResult found)
    {
        if (found.Code != ResultCode.ResultOk || !version.Position.Equals(found.Version?.Position))
            throw new S3TargetRefusalException(ReplicationFaultKind.Unreadable, "It has changed while it was read.") { IsStale = true };
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            int count = await _from.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (isPaced && count > 0)
                await link.View.PaceAsync(count, cancellationToken).ConfigureAwait(false);
            return count;
        }
        catch (StoreException error) when (RefusalOf(error) is { } refusal)
        {
            throw refusal;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _from.DisposeAsync().ConfigureAwait(false);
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
        if (version is { Inline: not null, InnerSeal: null } && link.View.Bucket is { } bucket
            && bucket.Keys.Any(one => one.KeyVersion == version.Inline.Key.KeyVersion))
        {
            _from = new MemoryStream(link.Store.Open(bucket, version.Inline), (int)offset, (int)length);
            return;
        }

        if (version.InnerSeal is { } seal)
            _key = await link.Keys.OpenAsync(seal, link.Cancel).ConfigureAwait(false);
        var query = new GetVersion
        {
            Bucket = link.View.Link.Bucket,
            Key = version.Key,
            VersionId = VersionId.Format(version),
            Offset = offset,
        };
        _reader = await link.Store.OpenAsync(query, link.Cancel).ConfigureAwait(false);
        RequireSame(version, _reader.Version);
        _reader.Key = _key;
        await _reader.StartAsync((long)offset, (long)length, link.Cancel).ConfigureAwait(false);
        _from = new CopyStream(_reader, link.Cancel);
    }
}
