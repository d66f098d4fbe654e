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
        if (asked is not { } algorithm || (has?.Algorithm == algorithm && has.Type == ChecksumType.ChecksumFullObject))
            return has;
        using var hash = new ChecksumHash(algorithm);
        if (version.Size > 0)
            await ReadAsync(request, source, key, hash);
        return new Checksum { Algorithm = algorithm, Type = ChecksumType.ChecksumFullObject, Value = ByteString.CopyFrom(hash.Finish()) };
    }

    private static async Task ReadAsync(S3Request request, QueryResult source, InnerKey? key, ChecksumHash hash)
    {
        VersionRow version = source.Version;
        await using IObjectReader reader = await request.Store.OpenAsync(
            new GetVersion { Bucket = source.Bucket.Name, Key = version.Key, VersionId = VersionId.Format(version) }, request.Cancel);

        // The null version may be another one by now.
        if (reader.Version.Code != ResultCode.ResultOk || !version.Position.Equals(reader.Version.Version.Position))
            throw CopySources.Changed();
        reader.Key = key;
        await reader.StartAsync(0, (long)version.Size, request.Cancel);
        await using var body = new CopyStream(reader, request.Cancel);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await body.ReadAsync(buffer, request.Cancel) is > 0 and int count)
                hash.Append(buffer.AsSpan(0, count));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
