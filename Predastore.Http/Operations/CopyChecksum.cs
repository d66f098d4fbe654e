using System.Buffers;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Requests;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Operations;

/// <summary>The checksum of a copy: its source's, or one of the algorithm that the client names, for which the bytes are read.</summary>
internal static class CopyChecksum
{
    private const string Header = "x-amz-checksum-algorithm";
    private const int BufferBytes = 256 << 10;

    /// <summary>The algorithm that the client names; null if the source's checksum is to stay.</summary>
    /// <exception cref="Protocol.S3Exception">InvalidRequest.</exception>
    public static ChecksumAlgorithm? Asked(S3Request request)
        => request.Header(Header) is { } name ? ChecksumChoice.Parse(request, name) : null;

    /// <summary>Makes it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="source">The version that is copied; its own reader stays unread.</param>
    /// <param name="key">Key of a source with an inner seal.</param>
    /// <param name="asked">As <see cref="Asked"/> says.</param>
    /// <exception cref="Protocol.S3Exception">SlowDown if the source changes meanwhile.</exception>
    public static async Task<Checksum?> MakeAsync(S3Request request, QueryResult source, InnerKey? key, ChecksumAlgorithm? asked)
    {
        VersionRow version = source.Version;
        Checksum? has = version.Checksum;
        if (asked is not { } algorithm || Fits(has, algorithm))
            return has;
        return await ComputeAsync(request, source, key, 0, (long)version.Size, algorithm) ?? throw CopySources.Changed();
    }

    /// <summary>The checksum of the part at an offset of the source. Null if the source has changed meanwhile.</summary>
    public static async Task<Checksum?> OfPartAsync(
        S3Request request, QueryResult source, SharablePart part, long offset, ChecksumAlgorithm algorithm)
        => Fits(part.Checksum, algorithm) && part.Checksum!.Value.Length == ChecksumHash.BytesOf(algorithm)
            ? part.Checksum
            : await ComputeAsync(request, source, null, offset, (long)part.Data.Size, algorithm);

    private static bool Fits(Checksum? stored, ChecksumAlgorithm algorithm)
        => stored?.Algorithm == algorithm && stored.Type == ChecksumType.ChecksumFullObject;

    private static async Task<Checksum?> ComputeAsync(
        S3Request request, QueryResult source, InnerKey? key, long offset, long length, ChecksumAlgorithm algorithm)
    {
        using var hash = new ChecksumHash(algorithm);
        if (length > 0 && !await TryReadAsync(request, source, key, offset, length, hash))
            return null;
        return new Checksum { Algorithm = algorithm, Type = ChecksumType.ChecksumFullObject, Value = ByteString.CopyFrom(hash.Finish()) };
    }

    private static async Task<bool> TryReadAsync(
        S3Request request, QueryResult source, InnerKey? key, long offset, long length, ChecksumHash hash)
    {
        VersionRow version = source.Version;
        await using IObjectReader reader = await request.Store.OpenAsync(
            new GetVersion { Bucket = source.Bucket.Name, Key = version.Key, VersionId = VersionId.Format(version) }, request.Cancel);

        // The null version may be another one by now.
        if (reader.Version.Code != ResultCode.ResultOk || !version.Position.Equals(reader.Version.Version.Position))
            return false;
        reader.Key = key;
        await reader.StartAsync(offset, length, request.Cancel);
        await using var body = new ObjectBodyStream(reader, request.Cancel);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await body.ReadAsync(buffer, request.Cancel) is > 0 and int count)
                hash.Append(buffer.AsSpan(0, count));
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
